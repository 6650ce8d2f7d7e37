/** The API server of the user's kubeconfig, for tools. It is the one that kubectl would use. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { KubeConfig } from '@kubernetes/client-node';
import { WalrusError, messageOf } from '../../base/errors.ts';
import { SILENT } from '../../base/system/log.ts';
import type { Clock } from '../../base/system/clock.ts';
import { loadUsable } from './config.ts';
import { HttpKubeApi } from './httpApi.ts';

/** kubectl's flags of these names. */
export interface KubeChoice {
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
}

export interface Connected {
  readonly api: HttpKubeApi;
  /** The namespace of the context, as kubectl uses it. */
  readonly namespace: string;
  /** They lead kubectl to the same server, also after the kubeconfig has changed. */
  readonly kubectlFlags: readonly string[];
}

/** @throws {WalrusError} INVALID_CONFIG */
export function connect(clock: Clock, choice: KubeChoice): Connected {
  const files = filesOf(choice);
  const config = merged(files, choice.context);
  loadUsable({
    loadFromDefault: () => (files.length === 0 ? config.loadFromDefault() : undefined),
    getCurrentCluster: () => config.getCurrentCluster(),
  });
  const context = config.getCurrentContext();
  const given = config.getContextObject(context)?.namespace ?? '';
  return {
    api: new HttpKubeApi(config, { clock, logger: SILENT }),
    namespace: given === '' ? 'default' : given,
    kubectlFlags: files.length === 0 ? [] : kubectlFlagsOf(config, choice),
  };
}

/** With `--server`, kubectl ignores the kubeconfig's `tls-server-name`. */
function kubectlFlagsOf(config: KubeConfig, { kubeconfig }: KubeChoice): readonly string[] {
  const { server, tlsServerName } = config.getCurrentCluster() ?? {};
  const context = config.getCurrentContext();
  return Object.entries({ kubeconfig, context, server, 'tls-server-name': tlsServerName })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `--${name}=${value}`);
}

/** None in a pod. */
function filesOf({ kubeconfig }: KubeChoice): readonly string[] {
  if (kubeconfig !== undefined) return [kubeconfig];
  const listed = process.env['KUBECONFIG'] || path.join(os.homedir(), '.kube', 'config');
  return listed.split(path.delimiter).filter((file) => fs.existsSync(file));
}

/** In kubectl, the first file wins. The client library would take the last one's context. */
function merged(files: readonly string[], context: string | undefined): KubeConfig {
  const all = files.map(load);
  const config = new KubeConfig();
  config.loadFromOptions({
    clusters: all.flatMap(({ clusters }) => clusters),
    users: all.flatMap(({ users }) => users),
    contexts: all.flatMap(({ contexts }) => contexts),
    currentContext: context ?? all.map(({ currentContext }) => currentContext).find(Boolean) ?? '',
  });
  if (context === undefined || config.getContextObject(context) !== null) return config;
  const message = `The kubeconfig has no context "${context}": see kubectl config get-contexts`;
  throw new WalrusError('INVALID_CONFIG', message);
}

function load(file: string): KubeConfig {
  const config = new KubeConfig();
  try {
    if (fs.statSync(file).size > 0) config.loadFromFile(file);
  } catch (cause) {
    const message = `Cannot read the kubeconfig ${file}: ${messageOf(cause)}`;
    throw new WalrusError('INVALID_CONFIG', message, { cause });
  }
  return config;
}
