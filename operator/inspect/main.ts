/** `walrus kube ...`: looks at clusters with the user's own access to Kubernetes. */
import fs from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import zlib from 'node:zlib';
import { messageOf } from '../../base/errors.ts';
import { tar } from '../../base/binary/tar.ts';
import { RealClock } from '../../node/io/process/realClock.ts';
import { type Connected, connect } from '../kube/connect.ts';
import type { KubeChoice } from '../kube/kubeconfig.ts';
import type { KubeTextApi } from '../kube/api.ts';
import { backupTarget } from './backupTarget.ts';
import { bundle } from './bundle.ts';
import { findCluster, isChoice } from './findCluster.ts';
import type { Question } from './findCluster.ts';
import { findingsOf } from './findings.ts';
import type { Findings } from './findings.ts';
import { readFirstLogin } from './firstLogin.ts';
import type { Login } from './firstLogin.ts';
import { statusText } from './statusText.ts';
import { consoleTarget } from './consoleTarget.ts';
import type { ConsoleTarget } from './consoleTarget.ts';
import { proxyTarget } from './proxy/proxyTarget.ts';
import type { ProxyTarget } from './proxy/proxyTarget.ts';

export { clientProperties } from '../desired/clientProperties.ts';
export { openSession } from './consoleSession.ts';
export { KafkaProxy } from './proxy/kafkaProxy.ts';

const FILE_MODE = 0o600;
const CLOCK = new RealClock();

/** What the user gave; null: left out. */
export interface Asked extends KubeChoice {
  readonly name: string | null;
  readonly namespace: string | null;
}

type Pinned = Pick<Connected, 'kubectlFlags'>;
type Reached = Pinned & { readonly login: Login | null };

export interface KubeStatus {
  /** For programs. */
  readonly value: unknown;
  readonly lines: readonly string[];
}

/** @throws {WalrusError} INVALID_CONFIG; {Error} with what to do. */
export async function kubeStatus(asked: Asked): Promise<KubeStatus> {
  return await withApi(asked, async (api, question) => {
    const findings = await findingsFor(api, question);
    const { cluster, pods, events, leftOut } = findings;
    const { namespace, name } = cluster.metadata;
    const value = { namespace, name, status: cluster.status ?? null, pods, events, leftOut };
    return { value, lines: statusText(findings) };
  });
}

/** Returns the arguments with which kubectl runs a backup. @throws {Error} with what to do. */
export async function kubeBackup(asked: Asked): Promise<readonly string[]> {
  return await withApi(asked, async (api, question, { kubectlFlags }) => [
    ...kubectlFlags,
    ...backupTarget(await findingsFor(api, question)),
  ]);
}

/**
 * @param word - The archive, or a folder for it, or which of several clusters is meant; null: the
 *   present folder.
 * @returns the path of the archive, and how many files are in it.
 */
export async function kubeBundle(
  asked: Asked,
  word: string | null,
): Promise<{ readonly file: string; readonly fileCount: number }> {
  return await withApi(asked, async (api, { name, namespace }) => {
    const isName = name === null && word !== null && (await isChoice(api, word, namespace));
    const target = isName ? null : word;
    const findings = await findingsFor(api, { name: isName ? word : name, namespace });
    const time = new Date(findings.nowMs).toISOString().slice(0, 19).replaceAll(':', '-');
    const folder = `walrus-${findings.cluster.metadata.name}-${time}`;
    const file = await fileFor(target, `${folder}.tar.gz`);
    await checkNew(file);
    const entries = await bundle(api, findings, folder);
    const archive = await promisify(zlib.gzip)(await tar(entries));
    // At once, so that an interrupted command leaves nothing.
    await fs.writeFile(file, archive, { mode: FILE_MODE, flag: 'wx' }).catch((error: unknown) => {
      throw unwritable(file, messageOf(error), error);
    });
    return { file, fileCount: entries.length };
  });
}

/** Finds a pod that serves the console. @throws {Error} with what to do. */
export async function kubeConsole(asked: Asked): Promise<ConsoleTarget & Reached> {
  return await withApi(asked, async (api, question, pinned) => {
    const findings = await findingsFor(api, question);
    const target = consoleTarget(findings);
    return { ...target, ...pinned, login: await readFirstLogin(api, findings.cluster) };
  });
}

/** @param ca - null: from the nodes' Secret. @throws {Error} with what to do. */
export async function kubeProxy(asked: Asked, ca: string | null): Promise<ProxyTarget & Reached> {
  return await withApi(asked, async (api, question, pinned) => {
    const findings = await findingsFor(api, question);
    const target = await proxyTarget(api, findings, ca);
    return { ...target, ...pinned, login: await readFirstLogin(api, findings.cluster) };
  });
}

/** Gathering takes a while, so mistakes are reported before it. */
async function checkNew(file: string): Promise<void> {
  const isThere = await fs.access(file).then(
    () => true,
    () => false,
  );
  if (isThere) throw unwritable(file, 'it already exists. Choose another name');
  await fs.access(path.dirname(file), fs.constants.W_OK).catch((error: unknown) => {
    throw unwritable(file, messageOf(error), error);
  });
}

async function withApi<T>(
  { name, namespace, ...choice }: Asked,
  use: (api: KubeTextApi, question: Question, pinned: Pinned) => Promise<T>,
): Promise<T> {
  const { api, namespace: present, kubectlFlags } = connect(CLOCK, choice);
  try {
    return await use(api, { name, namespace: namespace ?? present }, { kubectlFlags });
  } finally {
    api.close();
  }
}

async function findingsFor(api: KubeTextApi, question: Question): Promise<Findings> {
  return await findingsOf(api, await findCluster(api, question), CLOCK.wallMs());
}

async function fileFor(target: string | null, name: string): Promise<string> {
  if (target === null) return name;
  const isFolder = await fs.stat(target).then(
    (found) => found.isDirectory(),
    () => false,
  );
  return isFolder ? path.join(target, name) : target;
}

function unwritable(file: string, why: string, cause?: unknown): Error {
  return new Error(`Cannot write ${file}: ${why}`, { cause });
}
