/** Loads the kubeconfig as kubectl does, for the operator and for tools. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { KubeConfig, loadYaml } from '@kubernetes/client-node';
import { WalrusError, messageOf } from '../../base/errors.ts';
import { fileProblem } from '../../client/io/userFile.ts';
import { readUserTextSync } from '../../client/io/userText.ts';
import { loadUsable } from './config.ts';
import { identityOf } from './identity.ts';
import type { DeclaredUser, Identity, UserFields } from './identity.ts';

/** kubectl's flags of these names. */
export interface KubeChoice {
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
}

interface Content {
  readonly users?: readonly { readonly name: string; readonly user?: UserFields | null }[] | null;
}

interface Loaded {
  /** Without users. */
  readonly config: KubeConfig;
  readonly users: readonly DeclaredUser[];
}

/** @throws {WalrusError} INVALID_CONFIG */
export function loadKubeconfig(choice: KubeChoice): KubeConfig {
  const files = kubeconfigFiles(choice);
  const config = merged(files.map(load), choice.context);
  loadUsable({
    loadFromDefault: () => (files.length === 0 ? config.loadFromDefault() : undefined),
    getCurrentCluster: () => config.getCurrentCluster(),
  });
  return config;
}

/** None in a pod. */
export function kubeconfigFiles({ kubeconfig }: KubeChoice): readonly string[] {
  if (kubeconfig !== undefined) return [kubeconfig];
  const listed = process.env['KUBECONFIG'] || path.join(os.homedir(), '.kube', 'config');
  return listed.split(path.delimiter).filter((file) => fs.existsSync(file));
}

/** In kubectl, the first file wins. The client library would take the last one's context. */
function merged(loaded: readonly Loaded[], context: string | undefined): KubeConfig {
  const all = loaded.map(({ config }) => config);
  const config = new KubeConfig();
  config.loadFromOptions({
    clusters: all.flatMap(({ clusters }) => clusters),
    users: [],
    contexts: all.flatMap(({ contexts }) => contexts),
    currentContext: context ?? all.map(({ currentContext }) => currentContext).find(Boolean) ?? '',
  });
  const current = config.getContextObject(config.getCurrentContext());
  if (context !== undefined && current === null) {
    const message = `The kubeconfig has no context "${context}": see kubectl config get-contexts`;
    throw new WalrusError('INVALID_CONFIG', message);
  }
  // The users of other contexts may be unusable.
  const user = loaded.flatMap(({ users }) => users).find(({ name }) => name === current?.user);
  if (user !== undefined) config.addUser(checked(user, config.getCurrentCluster()?.server ?? ''));
  return config;
}

function checked(user: DeclaredUser, server: string): Identity {
  try {
    return identityOf(user, server);
  } catch (cause) {
    const message = `Cannot use the user "${user.name}" of the kubeconfig: ${messageOf(cause)}`;
    throw new WalrusError('INVALID_CONFIG', message, { cause });
  }
}

function load(file: string): Loaded {
  const config = new KubeConfig();
  const directory = path.resolve(path.dirname(file));
  try {
    const text = readUserTextSync(file);
    const { users, ...rest } = text.trim() === '' ? {} : loadYaml<Content>(text);
    config.loadFromString(JSON.stringify(rest));
    config.makePathsAbsolute(directory);
    const declared = users?.map(({ name, user }) => ({ name, fields: user ?? {}, directory }));
    return { config, users: declared ?? [] };
  } catch (cause) {
    const message = `Cannot read the kubeconfig ${file}: ${fileProblem(cause)}`;
    throw new WalrusError('INVALID_CONFIG', message, { cause });
  }
}
