/**
 * Every setting of a node, declared once: its name in the configuration file, from which its flag
 * (`maxFrameBytes` -> `--max-frame-bytes`) and its environment variable (`WALRUS_MAX_FRAME_BYTES`)
 * follow, its range, default and description. docs/configuration.md is generated from this table.
 */
import { CLIENT_PORT } from '../../base/address.ts';
import { GIB, KIB, MIB } from '../../base/units.ts';
import { MAX_SESSION_TIMEOUT_MS } from '../state/limits.ts';
import { ACCESS } from './accessSettings.ts';
import { LIMITS } from './limitSettings.ts';
import { LISTENERS } from './listenerSettings.ts';
import {
  OPTIONAL_FILE,
  addresses,
  bytes,
  choice,
  duration,
  integer,
  port,
  text,
  toggle,
} from './kinds.ts';
import type { Setting } from './kinds.ts';
import { TLS } from './tlsSettings.ts';

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

const HOST = { pattern: /^[^\s:/]+$|^[0-9A-Fa-f:.]+$/, range: 'a host name or an IP address' };
const OPTIONAL_HOST = { pattern: /^$|^[^\s:/]+$|^[0-9A-Fa-f:.]+$/, range: HOST.range };
const FILE = { pattern: /^[^\0]+$/, range: 'a path' };

const IDENTITY = {
  nodeId: integer({
    default: 1,
    min: 1,
    max: 65535,
    description: 'The id of this node in its cluster. It must be unique and never changes.',
  }),
  dataDir: text({
    default: './data',
    ...FILE,
    description:
      'The directory in which the node keeps all its data. It is created if it does not exist. Only one process ' +
      'can use it at a time.',
  }),
  clusterId: text({
    default: '',
    pattern: /^(?:[0-9a-f]{32})?$/,
    range: '32 hex digits, or empty',
    description:
      'The id of the cluster that this node belongs to. If empty, the node takes it from its data directory or ' +
      'from the cluster that it joins; a new cluster gets a random id. Data of another cluster is refused. With ' +
      '`join`, an empty data directory is formatted for this cluster at once (docs/admin-api.md).',
  }),
  zone: text({
    default: '',
    pattern: /^[\w.:/-]{0,128}$/,
    range: 'up to 128 letters, digits and . _ - : /',
    description:
      'The failure domain of this node, such as a rack or an availability zone. Replicas and metadata voters are spread over zones.',
  }),
  host: text({
    default: '',
    pattern: /^[\w.:/-]{0,253}$/,
    range: 'up to 253 letters, digits and . _ - : /',
    description:
      'The name of the machine on which this node runs, as a failure domain within its zone. It is a label, not an ' +
      'address to listen on. Replicas and metadata voters are placed on different hosts. Empty: the variable ' +
      '`K8S_NODE_NAME`, or else the host of the advertised peer address.',
  }),
  join: addresses({
    default: [],
    description:
      'Peer addresses of running nodes. A node with an empty data directory joins their cluster: it tries one ' +
      'address after the other until it succeeds. Without `join`, it creates a cluster. With `clusterId`, all ' +
      'nodes can have the same list, their own address included: they wait until one of them is told to create ' +
      'the cluster (docs/admin-api.md).',
  }),
  initialPeers: addresses({
    default: [],
    flag: 'initial-peer',
    description:
      'Peer addresses of nodes that are started together with the one that creates the cluster. A node with ' +
      '`join` also looks for the cluster at these addresses. The nodes there join by themselves.',
  }),
  replaceDisk: toggle({
    default: false,
    description:
      'Declares that the earlier disk of this node is lost. The node starts with an empty data directory under ' +
      'its old id, and the cluster marks the old disk as lost for good. Without this setting, the cluster ' +
      'refuses such a node. An empty data directory also needs `join`, so that the node finds its cluster. ' +
      'Remove the setting once the node serves.',
  }),
};

const NETWORK = {
  clientHost: text({
    default: '127.0.0.1',
    ...HOST,
    description:
      'The interface on which the node listens for clients. 0.0.0.0: all IPv4 interfaces. :: includes IPv6.',
  }),
  clientPort: port({
    default: CLIENT_PORT,
    description: 'The port for clients. 0: any free port.',
  }),
  clientAdvertiseHost: text({
    default: '',
    ...OPTIONAL_HOST,
    description: 'The host that the node tells clients to connect to. Empty: `clientHost`.',
  }),
  clientAdvertisePort: port({
    default: 0,
    description:
      'The port that the node tells clients to connect to. 0: the port on which it listens.',
  }),
  peerHost: text({
    default: '127.0.0.1',
    ...HOST,
    aliases: ['raft-host'],
    description: 'The interface on which the node listens for other nodes.',
  }),
  peerPort: port({
    default: 6001,
    aliases: ['raft-port'],
    description: 'The port for other nodes. 0: any free port.',
  }),
  peerAdvertiseHost: text({
    default: '',
    ...OPTIONAL_HOST,
    aliases: ['raft-advertise-host'],
    description: 'The host that the node tells other nodes to connect to. Empty: `peerHost`.',
  }),
  peerAdvertisePort: port({
    default: 0,
    description:
      'The port that the node tells other nodes to connect to. 0: the port on which it listens.',
  }),
  httpHost: text({
    default: '127.0.0.1',
    ...HOST,
    description: 'The interface on which the node serves health checks, metrics and the admin API.',
  }),
  httpPort: port({
    default: 9191,
    description: 'The port for health checks, metrics and the admin API. 0: any free port.',
  }),
  httpAdvertiseHost: text({
    default: '',
    ...OPTIONAL_HOST,
    description: 'The host that the node advertises for its HTTP port. Empty: `httpHost`.',
  }),
  httpAdvertisePort: port({
    default: 0,
    description: 'The HTTP port that the node advertises. 0: the port on which it listens.',
  }),
};

const LOGGING = {
  logLevel: choice({
    default: 'info',
    values: ['debug', 'info', 'warn', 'error'],
    description: 'The lowest level that is logged.',
  }),
  logFile: text({
    default: '',
    ...OPTIONAL_FILE,
    description: 'The file to which the node appends its log. Empty: standard error.',
  }),
};

const CLUSTER = {
  autoCreateTopics: toggle({
    default: false,
    description:
      'Whether a Kafka client that requests a missing topic creates it, with one partition and the ' +
      "cluster's defaults. The client must allow this, as producers do, and needs the Create ACL. Use the same " +
      'value on all nodes. `walrus dev` turns it on unless the environment variable is set.',
  }),
  metadataVoters: choice({
    default: 3,
    values: [1, 3, 5, 7],
    description:
      'How many nodes vote on metadata; fewer while the cluster has fewer nodes. Only the value of the node ' +
      'that creates the cluster counts; to change it later, use `walrus cluster set-voters`.',
  }),
  maxSegmentEntries: integer({
    default: 1_000_000,
    min: 1,
    max: 1_000_000_000,
    description:
      'A segment with this many records is sealed, and the next one is opened on another node. Only the value ' +
      'of the node that creates the cluster counts.',
  }),
  maxSegmentBytes: bytes({
    default: GIB,
    min: 64 * KIB,
    max: 64 * GIB,
    description:
      'A segment of this size is sealed, and the next one is opened on another node. Only the value of the node ' +
      'that creates the cluster counts.',
  }),
  maxSegmentAge: duration({
    default: DAY,
    min: SECOND,
    max: 365 * DAY,
    description:
      'A segment of this age is sealed unless it is empty, and the next one is opened on another node. Only the ' +
      'value of the node that creates the cluster counts.',
  }),
};

const TIMING = {
  raftTickInterval: duration({
    default: 100,
    min: 5,
    max: SECOND,
    description:
      "The length of a tick, the unit of time of the metadata's Raft group. It must be the same on all nodes.",
  }),
  raftElectionTicks: integer({
    default: 6,
    min: 4,
    max: 1000,
    description:
      'A node stands for election after this many ticks without a message from the metadata leader. Each wait ' +
      'is random, up to twice as long.',
  }),
  raftHeartbeatTicks: integer({
    default: 2,
    min: 1,
    max: 100,
    description:
      'Ticks between two heartbeats of the metadata leader. At most a third of `raftElectionTicks`; the ' +
      'default is lowered to that.',
  }),
  upgradeHold: duration({
    default: 10 * MINUTE,
    min: 0,
    max: 365 * DAY,
    description:
      'After a rolling upgrade, the cluster uses what is new in a version once all nodes have run it for this ' +
      'long. Until then you can take the upgrade back. `walrus cluster upgrade --finish` does not wait.',
  }),
  sessionTimeout: duration({
    default: SECOND,
    min: 100,
    max: MAX_SESSION_TIMEOUT_MS,
    description:
      'A node counts as down when the metadata leader has not heard from it for this long. The segments that it ' +
      'leads are then recovered and get new leaders. Each node sends at least five heartbeats within this ' +
      'time. A node that gets no answer for four ' +
      'fifths of this time stops acknowledging writes. The metadata leader ' +
      'answers only while most voters follow it. A new metadata leader waits four fifths of this time for a ' +
      'node that does not answer at all. Each node is judged by its own value, so the values may differ while ' +
      'you change them node by node.',
  }),
  requestTimeout: duration({
    default: 10 * SECOND,
    min: 100,
    max: 10 * MINUTE,
    description: 'A request that is not answered within this time fails with TIMED_OUT.',
  }),
  shutdownTimeout: duration({
    default: 10 * SECOND,
    min: 0,
    max: 10 * MINUTE,
    description:
      'How long a stopping node may take to finish requests and hand over what it leads.',
  }),
};

const UPKEEP = {
  directWrites: toggle({
    default: true,
    description:
      'Whether the node may bypass the page cache (O_DIRECT), on ext4 and XFS. If the page cache is slow, the node bypasses it, unless direct writes are much slower still. ' +
      'This applies only to partitions that get large appends and that nobody reads at the moment.',
  }),
  scrubInterval: duration({
    default: DAY,
    min: SECOND,
    max: 365 * DAY,
    description:
      'The pause between two passes of the scrub, which verifies the copies of sealed segments on this disk. ' +
      'The first pass begins when the node starts.',
  }),
  scrubBytesPerSecond: bytes({
    default: 2 * MIB,
    min: 0,
    max: GIB,
    description: 'How much the scrub reads per second. 0 turns it off.',
  }),
  moveBytesPerSecond: bytes({
    default: 50 * MIB,
    min: 64 * KIB,
    max: 100 * GIB,
    description:
      'How much this node copies per second for copies that move to it: from nodes that leave the cluster, or from fuller ones. ' +
      'Copies that are missing are made without this limit.',
  }),
  groupRetention: duration({
    default: 0,
    min: 0,
    max: 3650 * DAY,
    description:
      'How long a consumer group without members or commits keeps its committed offsets, like ' +
      '`offsets.retention.minutes` in Kafka. 0 keeps them until the cluster reaches its limit of groups. ' +
      'The value of the metadata leader applies, so use the same on all nodes.',
  }),
  groupMetricsMax: integer({
    default: 200,
    min: 0,
    max: 10_000,
    description:
      'How many consumer groups the metrics name: those that are furthest behind. 0 turns these metrics off.',
  }),
};

const SPACE = {
  diskLowBytes: bytes({
    default: 0,
    min: 0,
    max: 1024 * GIB,
    description:
      'With less room than this for records, the disk of this node counts as nearly full: other nodes lead and ' +
      'store new segments, as far as they have room. 0: a tenth of the disk, from 8MiB to 16GiB.',
  }),
  diskReserveBytes: bytes({
    default: 0,
    min: 0,
    max: 1024 * GIB,
    description:
      'With less room than this for records, the node refuses them with DISK_FULL until the room is back at 1.5 ' +
      'times this size. Reads, deletions and metadata still work. 0: a fiftieth of the disk, from 4MiB to 1GiB.',
  }),
};

/** The sections of the documentation, in order. */
export const SECTIONS = {
  'Identity and place': IDENTITY,
  Network: NETWORK,
  'Further listeners': LISTENERS,
  TLS,
  'Access control': ACCESS,
  Log: LOGGING,
  Cluster: CLUSTER,
  Timing: TIMING,
  Limits: LIMITS,
  'Disk space': SPACE,
  Upkeep: UPKEEP,
} as const;

/** All settings by name. */
export const SETTINGS = {
  ...IDENTITY,
  ...NETWORK,
  ...LISTENERS,
  ...TLS,
  ...ACCESS,
  ...LOGGING,
  ...CLUSTER,
  ...TIMING,
  ...LIMITS,
  ...SPACE,
  ...UPKEEP,
} as const;

type Settings = typeof SETTINGS;
export type SettingName = keyof Settings;

/** The values of all settings. Sizes are in bytes, times in milliseconds. */
export type NodeSettings = {
  readonly [Name in SettingName]: Settings[Name] extends Setting<infer Value> ? Value : never;
};

/**
 * Pairs of settings of which the first must be at least as large as the second, so that no single
 * request or connection can use up everything.
 */
export const NO_LESS_THAN = [
  ['maxConnectionInFlightBytes', 'maxFrameBytes'],
  ['maxNodeInFlightBytes', 'maxConnectionInFlightBytes'],
] as const satisfies readonly (readonly [SettingName, SettingName])[];

/** The names of all settings, in the order of the documentation. */
export const SETTING_NAMES = Object.keys(SETTINGS) as SettingName[];

/** A setting without its type, for code that treats all of them alike. */
export function settingOf(name: SettingName): Setting<unknown> {
  return SETTINGS[name];
}

/** The flags of a setting, the main one first, without dashes. */
export function flagsOf(name: SettingName): string[] {
  const { flag, aliases } = settingOf(name);
  return [
    flag ?? name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`),
    ...(aliases ?? []),
  ];
}

/** The environment variables of a setting, the main one first. */
export function variablesOf(name: SettingName): string[] {
  return flagsOf(name).map((flag) => `WALRUS_${flag.replaceAll('-', '_').toUpperCase()}`);
}
