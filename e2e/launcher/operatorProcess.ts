/** The operator as a local process, with only the permissions that the chart gives it. */
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { PLACEHOLDER_REPOSITORY } from '../../scripts/release/artifacts.ts';
import { run } from '../../scripts/tools/commands.ts';
import { LocalCluster } from '../kube/cluster.ts';
import type { KubeCluster } from '../kube/cluster.ts';
import type { KubeObject } from '../kube/manifests.ts';
import { ROOT } from '../kube/root.ts';
import { pathsOf } from '../kube/spec.ts';
import { WALRUS } from './nodeProcess.ts';
import { LOOPBACK, ServerProcess } from './serverProcess.ts';

const START_MS_MAX = 120_000;
const LISTENING = /http port (\d+)/;

export interface Installation {
  readonly cluster: KubeCluster;
  /** Has the release, the ServiceAccount and the lease. */
  readonly namespace: string;
  /** For the kubeconfig and the logs. */
  readonly folder: string;
}

export interface OperatorOptions {
  /** Names its log. */
  readonly name?: string;
  readonly args?: readonly string[];
  readonly nodeFlags?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
}

/** Runs a command of Helm on the chart, as the release `walrus`. */
export function runHelm(
  { cluster, namespace }: Installation,
  command: 'template' | 'upgrade',
  flags: readonly string[],
): Promise<string> {
  const helm =
    cluster instanceof LocalCluster ? path.join(pathsOf(cluster.spec.dir).bin, 'helm') : 'helm';
  const image = `--set=image.repository=${PLACEHOLDER_REPOSITORY}`;
  const where = ['--namespace', namespace, '--kubeconfig', cluster.kubeconfig];
  return run(helm, [
    command,
    'walrus',
    path.join(ROOT, 'helm', 'walrus'),
    image,
    ...flags,
    ...where,
  ]);
}

/** Returns the chart's objects and CRDs, without the Deployment. */
export async function renderChart(
  installation: Installation,
  flags: readonly string[] = [],
): Promise<KubeObject[]> {
  const all = ['--include-crds', '--skip-tests', ...flags];
  return parseAllDocuments(await runHelm(installation, 'template', all))
    .flatMap((document) => (document.toJS() as KubeObject | null) ?? [])
    .filter(({ kind }) => kind !== 'Deployment');
}

/** Writes the kubeconfig of the chart's ServiceAccount, which an `OperatorProcess` needs. */
export async function writeKubeconfig({ cluster, namespace, folder }: Installation): Promise<void> {
  const token = await cluster.kubectl(['create', 'token', 'walrus-operator', '-n', namespace]);
  const config = parse(fs.readFileSync(cluster.kubeconfig, 'utf8')) as {
    users: readonly { name: string }[];
  };
  const users = config.users.map(({ name }) => ({ name, user: { token: token.trim() } }));
  fs.writeFileSync(path.join(folder, 'kubeconfig'), stringify({ ...config, users }));
}

export class OperatorProcess extends ServerProcess {
  readonly name: string;

  constructor({ namespace, folder }: Installation, options: OperatorOptions) {
    const { name = 'operator', args = [], nodeFlags = [], env } = options;
    const command = [
      [process.execPath, ...nodeFlags, WALRUS, 'operator', ...args],
      ['--image-repository', PLACEHOLDER_REPOSITORY],
      ['--lease-namespace', namespace, '--host', LOOPBACK, '--port', '0'],
    ].flat();
    const KUBECONFIG = path.join(folder, 'kubeconfig');
    super(command, path.join(folder, `${name}.log`), { ...process.env, ...env, KUBECONFIG });
    this.name = name;
  }

  /** The HTTP port, once it listens. */
  get port(): number {
    return Number(LISTENING.exec(this.readLog())?.[1]);
  }

  async waitUntilListening(): Promise<void> {
    await this.waitForLog(LISTENING, START_MS_MAX);
  }
}
