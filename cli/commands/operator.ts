/** `walrus operator`: manages the WalrusClusters of a Kubernetes cluster. */
import os from 'node:os';
import process from 'node:process';
import type { CommandBody, Given } from '../command.ts';
import { integerOf, isGiven, textOf } from '../command.ts';
import { UsageError } from '../parsing/usageError.ts';

const DEFAULTS = {
  leaseName: 'walrus-operator',
  host: '::',
  port: 8080,
  /** The longest age of a status. Checking costs requests to nodes, but none to the API server. */
  resyncS: 15,
} as const;
const LEVELS = ['debug', 'info', 'warn', 'error'] as const;

export const operator: CommandBody = {
  endsBySignal: true,
  args: [],
  flags: {
    namespace: {
      kind: 'text',
      value: 'NAMESPACE',
      description: 'Manages only the clusters in this namespace.',
      default: 'all namespaces',
    },
    'team-namespaces': {
      kind: 'text',
      value: 'LIST',
      description: 'With --namespace, also watches the WalrusTopics and WalrusUsers in these.',
      default: 'none',
    },
    'lease-namespace': {
      kind: 'text',
      value: 'NAMESPACE',
      description: 'Namespace of the leader election Lease.',
      default: '$POD_NAMESPACE, or default',
    },
    'lease-name': {
      kind: 'text',
      value: 'NAME',
      description: 'Name of the Lease. Operators that manage the same clusters must share it.',
      default: DEFAULTS.leaseName,
    },
    image: {
      kind: 'text',
      value: 'IMAGE',
      description: 'The image for clusters that set neither an image nor a version.',
      default: "--image-repository, tagged with the operator's version",
    },
    'image-repository': {
      kind: 'text',
      value: 'IMAGE',
      description: 'Required: the image repository for clusters that set no image.',
    },
    'runbook-url': {
      kind: 'text',
      value: 'URL',
      description: 'URL of docs/operations.md, for runbook links in alerts.',
      default: 'no links',
    },
    'platform-user-ids': {
      kind: 'switch',
      description: 'By default, let the platform assign the user ids of nodes, as OpenShift does.',
    },
    host: {
      kind: 'text',
      value: 'HOST',
      description: 'Bind address for /livez, /readyz and /metrics.',
      default: DEFAULTS.host,
    },
    port: {
      kind: 'integer',
      value: 'N',
      description: 'The HTTP port. 0: any free port.',
      default: String(DEFAULTS.port),
    },
    resync: {
      kind: 'integer',
      value: 'SECONDS',
      description: 'Reconcile interval for unchanged clusters.',
      default: String(DEFAULTS.resyncS),
    },
    'log-level': {
      kind: 'text',
      value: 'LEVEL',
      choices: LEVELS,
      description: 'Minimum log level.',
      default: 'info',
    },
  },
  notes: [
    "Finds the API server through KUBECONFIG, ~/.kube/config or the pod's service account. Honors HTTPS_PROXY and NO_PROXY.",
  ],
  async run(context) {
    // Only this command needs the Kubernetes client.
    const { runOperator } = await import('../../operator/main.ts');
    const running = await runOperator(settingsOf(context));
    context.output.note(`walrus operator: http port ${running.port}`);
    await new Promise<void>((resolve) => {
      if (context.signal.aborted) resolve();
      context.signal.addEventListener('abort', () => resolve(), { once: true });
    });
    await running.stop();
    return undefined;
  },
};

function settingsOf(given: Given) {
  const level = LEVELS.find((candidate) => candidate === (textOf(given, 'log-level') ?? 'info'));
  const resyncS = integerOf(given, 'resync') ?? DEFAULTS.resyncS;
  if (level === undefined) throw new UsageError(`--log-level is one of ${LEVELS.join(', ')}`);
  const podNamespace = process.env['POD_NAMESPACE'];
  if (resyncS < 1) throw new UsageError('--resync is at least 1 second');
  return {
    namespace: textOf(given, 'namespace') ?? null,
    teamNamespaces: textOr(given, 'team-namespaces', '')
      .split(/[\s,]+/)
      .filter(Boolean),
    leaseNamespace: textOf(given, 'lease-namespace') ?? podNamespace ?? 'default',
    ...(podNamespace === undefined ? {} : { podNamespace }),
    leaseName: textOr(given, 'lease-name', DEFAULTS.leaseName),
    identity: process.env['POD_NAME'] ?? os.hostname(),
    ...textIfGiven(given, 'image', 'image'),
    ...textIfGiven(given, 'runbook-url', 'runbookUrl'),
    hasPlatformUserIds: isGiven(given, 'platform-user-ids'),
    imageRepository: imageRepositoryOf(given),
    host: textOr(given, 'host', DEFAULTS.host),
    port: integerOf(given, 'port') ?? DEFAULTS.port,
    logLevel: level,
    resyncMs: resyncS * 1000,
  };
}

/** A default would give the clusters' Secrets to whoever controls that name. */
function imageRepositoryOf(given: Given): string {
  const repository = textOr(given, 'image-repository', '');
  if (repository !== '') return repository;
  throw new UsageError('--image-repository is required, as in registry.example.com/walrus');
}

function textOr(given: Given, flag: string, otherwise: string): string {
  return textOf(given, flag) ?? otherwise;
}

function textIfGiven<K extends string>(given: Given, flag: string, as: K): { [P in K]?: string } {
  const text = textOf(given, flag);
  return text === undefined ? {} : ({ [as]: text } as { [P in K]: string });
}
