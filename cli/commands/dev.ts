/** `walrus dev` (`npm start`): a cluster of real node processes on this machine. */
import type { CommandBody, FlagSpec, Given } from '../command.ts';
import { integerOf, isGiven, textOf } from '../command.ts';
import { NO_CONTEXT, chosenContext } from '../contexts.ts';
import { EXTERNAL_ADDRESS, runContainer } from '../dev/container.ts';
import { DevCluster, type DevClusterOptions } from '../dev/devCluster.ts';
import { checkPorts, choosePorts } from '../dev/ports.ts';
import { runCommand } from '../dev/runCommand.ts';
import { topicOf } from '../dev/topics.ts';
import { UsageError } from '../parsing/usageError.ts';

function text(value: string, description: string): FlagSpec {
  return { kind: 'text', value, description };
}

/** Passed on to every node, which checks them. */
const NODE_FLAGS = {
  'object-store': text(
    'LOCATION',
    'Turns on tiered storage and backups, in a directory, `s3://bucket/prefix` or `az://account/container/prefix`.',
  ),
  'object-store-endpoint': text(
    'URL',
    'An S3-compatible store other than Amazon S3, or a blob endpoint of Azure.',
  ),
  'object-store-region': text('REGION', "The bucket's region."),
  'object-store-addressing': text('STYLE', 'Where URLs have the bucket: auto, path or virtual.'),
  'object-store-credentials': text('KIND', '`keys`, or `ambient` for a role or a profile.'),
  'object-store-keys-dir': text(
    'DIR',
    'Has the keys as files, instead of the AWS_ or AZURE_ variables.',
  ),
  'object-store-ca-file': text('FILE', 'CA certificates (PEM) for the endpoint.'),
  'restore-from': text('LOCATION', 'Begins a new cluster with the backup in this object store.'),
  'restore-cluster': text('ID', 'Whose backup to restore, if the store has several clusters.'),
  'restore-time': text(
    'TIME',
    'Restores the newest backup up to this time, such as 2026-03-01T12:00:00Z.',
  ),
  'restore-backup': text('NAME', 'Restores the backup with this name.'),
  'restore-hold-retention': {
    kind: 'switch',
    description: 'Keeps restored records that have expired.',
  },
  'offset-gap': text('N', 'How many offsets each restored partition skips, instead of 10^13.'),
  'ignore-backups-of': text(
    'ID',
    'Starts beside the backups of this cluster. `--fresh` ignores all.',
  ),
} satisfies Record<string, FlagSpec>;

export const dev: CommandBody = {
  endsBySignal: true,
  args: [
    {
      name: 'COMMAND',
      description: 'a program to run against a throwaway cluster',
      isOptional: true,
      isList: true,
      followsDashes: true,
    },
  ],
  hints: {
    DATA_DIR_LOCKED:
      'is the cluster already running? Use it, or start a second one with --data-dir DIR',
  },
  flags: {
    nodes: { kind: 'integer', value: 'N', description: 'Number of nodes, up to 9.', default: '3' },
    'base-port': {
      kind: 'integer',
      value: 'P',
      description: 'Client ports are P+1.., peer ports P+11.., HTTP ports P+21...',
      default: '9091.., 6001.., 9191.., or the next free ports',
    },
    topic: {
      kind: 'list',
      value: 'NAME[:PARTITIONS]',
      description: 'Creates this topic unless it exists. Repeatable.',
    },
    container: {
      kind: 'switch',
      description:
        'Runs one node on all interfaces, with its data in $WALRUS_DATA_DIR, as a service container.',
    },
    'internal-host': {
      ...text('HOST', 'With --container: advertised on port 9091, for other containers.'),
      default: 'the host name',
    },
    'external-address': {
      ...text('HOST:PORT', 'With --container: advertised on port 9092, for the host.'),
      default: EXTERNAL_ADDRESS,
    },
    ...NODE_FLAGS,
    'data-dir': {
      kind: 'text',
      value: 'DIR',
      description: 'Parent of the data directories node-1, node-2, ...',
      default: '.walrus',
    },
    fresh: { kind: 'switch', description: 'Deletes existing data first.' },
  },
  notes: [
    'Prints `walrus cluster ready: HOST:PORT,...` and the URLs of the web console and the schema registry once the cluster is up, and restarts nodes that exit. Ctrl-C stops it and keeps the data.',
    'If it does not use the default ports, it prints the `export WALRUS_ADDR=...` that other commands need.',
    "The schema registry's ports are 9291.. if the other ports are the default ones. Otherwise it takes free ones, the same at each start if it can. `WALRUS_SCHEMA_REGISTRY_PORT` sets the first.",
    'The nodes take other settings from `WALRUS_...` variables: see docs/reference/configuration.md. Unlike in `walrus node`, `httpApi`, `schemaRegistry` and `autoCreateTopics` are on by default, `groupInitialRebalanceDelay` is 0 and `groupMinSessionTimeout` is 100ms.',
    '`walrus dev --nodes 1 --topic orders:3 -- pytest` uses free ports and a temporary directory, sets `KAFKA_BOOTSTRAP_SERVERS`, `WALRUS_ADDR` and, unless it is set, `SCHEMA_REGISTRY_URL` for the command, cleans up, and returns its exit code. See docs/testing-applications.md.',
  ],
  async run(context) {
    checkCombination(context);
    const count = integerOf(context, 'nodes') ?? 3;
    const basePort = integerOf(context, 'base-port');
    checkPorts(count, basePort);
    const { output, signal, args } = context;
    const topics = (context.flags.get('topic') ?? []).map(topicOf);
    const nodeFlags = nodeFlagsOf(context);
    if (args.length > 0)
      return await runCommand(args, { count, basePort, topics, nodeFlags, signal }, output);
    const options: DevClusterOptions = {
      choosePorts: () => choosePorts(count, basePort, (note) => output.note(note)),
      dataDir: textOf(context, 'data-dir') ?? '.walrus',
      isFresh: isGiven(context, 'fresh'),
      clientOptions: { ...context.auth, tls: context.tls ?? false },
      nodeFlags,
      topics,
      output,
      signal,
    };
    const chosen = await chosenContext(context);
    if (chosen !== NO_CONTEXT)
      output.warn(`other commands use the context ${chosen}, not this cluster`);
    if (isGiven(context, 'container')) await runContainer(context, options);
    else await new DevCluster(options).run();
    return undefined;
  },
};

function checkCombination(given: Given): void {
  const reject = (flags: readonly string[], why: string): void => {
    const flag = flags.find((each) => isGiven(given, each));
    if (flag !== undefined) throw new UsageError(`--${flag} ${why}`);
  };
  if (given.args.length > 0)
    reject(
      ['data-dir', 'fresh', 'container'],
      'does not apply to the throwaway cluster of a command',
    );
  if (!isGiven(given, 'container'))
    reject(['internal-host', 'external-address'], 'needs --container');
  else if ((integerOf(given, 'nodes') ?? 1) === 1)
    reject(['base-port'], 'does not apply to --container, whose ports are fixed');
  else reject(['nodes'], 'must be 1 with --container; docs/hosts.md has a Compose file for three');
}

function nodeFlagsOf(given: Given): string[] {
  const ignoresBackups = isGiven(given, 'fresh') || given.args.length > 0;
  return Object.entries(NODE_FLAGS).flatMap(([flag, { kind }]) => {
    if (kind === 'switch') return isGiven(given, flag) ? [`--${flag}`] : [];
    const value = ignoresBackups && flag === 'ignore-backups-of' ? 'all' : textOf(given, flag);
    return value === undefined ? [] : [`--${flag}`, value];
  });
}
