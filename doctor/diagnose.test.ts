import { describe, expect, test } from '@jest/globals';
import { NOT_COUNTED } from '../protocol/admin/replication.ts';
import type { DiskStatus, MemberStatus } from '../protocol/admin/types.ts';
import { diagnose } from './diagnose.ts';
import type { Facts, GroupFacts, NodeFacts } from './facts.ts';
import { PRODUCTION_CHECKS } from './findings/production.ts';

const SEGMENTS = {
  full: 0,
  open: 2,
  recovering: 0,
  sealed: 10,
  underReplicated: 0,
  unavailable: 0,
};
const RANGE = { topic: 'orders', partition: 1, from: 5, to: 10 };
const RECORDS = { segments: 1, offsets: 5, rangeCount: 1, ranges: [RANGE] };
const HOUR_MS = 3_600_000;
const DISK: DiskStatus = {
  space: 'Enough',
  freeBytes: 5_000_000,
  secondsUntilFull: null,
  fullReason: '',
  isSlow: false,
  syncMs: 3,
};

/** A node with which all is well; `status`: what differs in the leader's word of it. */
function node(
  nodeId: number,
  differs: Partial<Omit<NodeFacts, 'status'>> = {},
  status: Partial<MemberStatus> = {},
): NodeFacts {
  const addresses = {
    peerAddress: `10.0.0.${nodeId}:6001`,
    clientAddress: `10.0.0.${nodeId}:9091`,
    httpAddress: `10.0.0.${nodeId}:9191`,
  };
  const member: MemberStatus = {
    ...addresses,
    nodeId,
    diskId: String(nodeId).repeat(32),
    zone: '',
    host: `10.0.0.${nodeId}`,
    listeners: {},
    version: '0.10.0',
    isAlive: true,
    isDraining: false,
    isDiskWritable: true,
    role: 'Voter',
    isCaughtUp: true,
    ledSegments: 1,
    replicas: 12,
    incompleteReplicas: 0,
    ...status,
  };
  return {
    ...addresses,
    nodeId,
    version: '0.10.0',
    isAlive: true,
    isVoter: true,
    status: member,
    isReachable: true,
    hasAnswered: true,
    isInOtherCluster: false,
    isDiskReadOnly: false,
    clockAheadMs: 100 * nodeId,
    ...differs,
  };
}

const THROTTLED: Partial<MemberStatus> = {
  disk: { ...DISK, isSlow: true, syncMs: 900 },
  degraded: { symptom: 'Paused', ageMs: 5000, wellMs: 0, probationMs: 10_000 },
};
const DOWN = { isAlive: false, isReachable: false, hasAnswered: false } as const;
/** Without a leader, nobody knows who is up. */
const SILENT = { ...DOWN, isAlive: null, status: null } as const;

/** A group that reads as fast as records come. */
const GROUP: GroupFacts = {
  group: 'billing',
  topic: 'orders',
  partition: 0,
  isBelowStart: false,
  lag: 3,
  unmovedMs: 10,
};

const WELL: Facts = {
  addresses: ['10.0.0.1:9091'],
  clientProblem: null,
  httpProblem: null,
  leaderId: 1,
  wantedVoters: 3,
  nodes: [node(1), node(2), node(3)],
  waiting: [],
  departures: [],
  segments: SEGMENTS,
  upgrade: { featureLevel: 10, featureLevelMax: 10, nodesBehind: [], finalInMs: null },
  groups: [GROUP, { ...GROUP, group: 'idle', lag: 0, unmovedMs: 9 * HOUR_MS }],
};

const NOTHING_KNOWN: Facts = {
  ...WELL,
  clientProblem: 'Connection refused',
  httpProblem: 'Connection refused',
  leaderId: null,
  wantedVoters: null,
  nodes: [],
  segments: null,
  upgrade: null,
  groups: null,
};

const SETUP = {
  clientTls: 'off',
  peerTls: 'off',
  httpTls: 'required',
  accessControl: 'off',
  access: { aclSemantics: 'kafka', listeners: [], settings: {} },
  shared: {},
  hasPeers: true,
  seeds: ['a:1', 'b:1'],
  replaceDisk: false,
  autoCreateTopics: false,
};

/** What differs from a cluster in which all is well, and what is said of it. */
const CASES: readonly (readonly [string, Partial<Facts>, readonly string[]])[] = [
  ['nothing is wrong', {}, []],
  ['a single node', { nodes: [node(1)], wantedVoters: 3 }, []],
  [
    'only a client port answers',
    {
      httpProblem: 'refused',
      wantedVoters: null,
      upgrade: null,
      nodes: [1, 2, 3].map((id) => node(id, { hasAnswered: false, clockAheadMs: null })),
    },
    [],
  ],
  [
    'nobody answers',
    NOTHING_KNOWN,
    ['critical: No node responds at 10.0.0.1:9091 | walrus doctor --addr HOST:PORT'],
  ],
  [
    'a node rejects the password',
    { ...NOTHING_KNOWN, clientErrorCode: 'AUTHENTICATION_FAILED' },
    ['critical: This command cannot authenticate | walrus doctor --user NAME'],
  ],
  [
    'a node rejects the user, and its HTTP port responds',
    { ...NOTHING_KNOWN, httpProblem: null, clientErrorCode: 'NOT_AUTHORIZED' },
    ['critical: This user may not describe the cluster | walrus doctor --user NAME'],
  ],
  [
    'the nodes are too old for the client, and the admin API describes them',
    { clientProblem: 'Too old', clientErrorCode: 'UNSUPPORTED_VERSION' },
    ['notice: This command does not work with the release of the nodes | walrus doctor'],
  ],
  [
    'the connection fails',
    { ...NOTHING_KNOWN, clientErrorCode: 'CONNECTION_FAILED' },
    ['critical: No node responds at 10.0.0.1:9091 | walrus doctor --addr HOST:PORT'],
  ],
  [
    'a node waits for its cluster',
    {
      ...NOTHING_KNOWN,
      httpProblem: null,
      waiting: [{ nodeId: 7, httpAddress: '10.0.0.7:9191' }],
    },
    [
      'critical: Node 7 is running, but has not joined a cluster | curl http://10.0.0.7:9191/readyz',
    ],
  ],
  [
    'a node with HTTPS waits',
    { waiting: [{ nodeId: 7, httpAddress: 'a:2', setup: SETUP }] },
    ['warning: Node 7 .* | curl --cacert CA_FILE https://a:2/readyz'],
  ],
  [
    'seeds wait for one reason',
    {
      ...NOTHING_KNOWN,
      httpProblem: null,
      waiting: ['a:2', 'b:2'].map((httpAddress) => ({
        nodeId: 1,
        httpAddress,
        waitReason: 'They share an id',
      })),
    },
    ['critical: The nodes at a:2, b:2 cannot join or create a cluster yet | walrus doctor'],
  ],
  [
    'a node of a cluster with seeds is down',
    { nodes: [node(1, { setup: SETUP }), node(2, { ...DOWN, isVoter: false })] },
    ['warning: Node 2 is down | walrus node --node-id 2 --seeds a:1,b:1 '],
  ],
  [
    'only http ports answer',
    {
      clientProblem: 'Refused',
      nodes: [1, 2, 3].map((id) => node(id, { isReachable: false })),
    },
    [
      'critical: Nodes are running, but no client port is reachable from here | walrus doctor --addr',
    ],
  ],
  [
    'the given address is not that of a node which runs',
    { clientProblem: 'Refused', nodes: [node(1, { isReachable: false }), node(2), node(3)] },
    ['notice: No node responds at 10.0.0.1:9091 | walrus doctor --addr 10.0.0.2:9091'],
  ],
  [
    'half of the cluster is gone',
    { leaderId: null, nodes: [node(1, { isAlive: null }), node(2, SILENT), node(3, SILENT)] },
    [
      'critical: No node leads the metadata: .* | walrus node --node-id 2 --join 10.0.0.1:6001,10.0.0.3:6001 ...   # on 10.0.0.2',
    ],
  ],
  [
    'a voter is down',
    { nodes: [node(1), node(2), node(3, DOWN)] },
    [
      'warning: Node 3 is down | walrus node --node-id 3 --join 10.0.0.1:6001,10.0.0.2:6001 ...   # on 10.0.0.3',
      'warning: If one more voter stops, the metadata loses its quorum | walrus node --node-id 3',
    ],
  ],
  [
    'a node has created a cluster of its own',
    {
      nodes: [
        node(1),
        node(2),
        node(3, { isAlive: false, isVoter: false, isInOtherCluster: true }),
      ],
    },
    ['warning: Node 3 runs in another cluster | walrus node --node-id 3 --join 10.0.0.1:6001'],
  ],
  [
    'a pod is down',
    {
      nodes: [
        ...[1, 2, 3].map((id) => node(id)),
        node(4, { ...DOWN, isVoter: false, peerAddress: 'w-4.w-nodes.shop.svc:6001' }),
      ],
    },
    ['warning: Node 4 is down | kubectl -n shop describe pod w-4'],
  ],
  [
    'a node that could vote does not',
    { nodes: [node(1), node(2), node(3, { isVoter: false })] },
    ['warning: Only 2 nodes vote on the metadata, and 3 could | walrus cluster status'],
  ],
  [
    'a disk has failed, as its node says or as the leader hears',
    { nodes: [node(1), node(2, { isDiskReadOnly: true }), node(3, {}, { isDiskWritable: false })] },
    [
      'critical: The disk of node 2 accepts no writes | walrus cluster can-restart 2',
      'critical: The disk of node 3 accepts no writes | walrus cluster can-restart 3',
    ],
  ],
  [
    'disks fill, and one is slow',
    {
      segments: { ...SEGMENTS, full: 2 },
      nodes: [
        node(1, {}, { disk: { ...DISK, space: 'Full', fullReason: 'Topic orders fills it' } }),
        node(2, {}, { disk: { ...DISK, space: 'Low', secondsUntilFull: 7200 } }),
        node(3, {}, { disk: { ...DISK, isSlow: true, syncMs: 300 } }),
      ],
    },
    [
      'critical: 2 partitions reject records, because disks are full | walrus topic list',
      'warning: The disk of node 1 is full | walrus topic alter TOPIC --retention-bytes',
      'warning: The disk of node 2 is nearly full | walrus topic list',
      'warning: The disk of node 3 is slow, so other nodes lead | walrus cluster status',
    ],
  ],
  [
    'a slow disk is fast again',
    { nodes: [node(1), node(2), node(3, {}, { disk: { ...DISK, isSlow: true } })] },
    ['notice: The syncs of node 3 were slow, so other nodes lead | walrus cluster status'],
  ],
  [
    'syncs are slow because the process is throttled',
    { nodes: [node(1), node(2), node(3, {}, THROTTLED)] },
    ['warning: Node 3 is degraded: its process often does not run | vmstat 1'],
  ],
  [
    'all disks hang, so that none is slower than the others',
    { nodes: [1, 2, 3].map((id) => node(id, {}, { disk: { ...DISK, syncMs: 60_000 } })) },
    [1, 2, 3].map((id) => `critical: The disk of node ${id} hangs | walrus cluster status`),
  ],
  [
    'the metadata leader stays, but confirms nothing',
    { isStatusFresh: false },
    [
      "critical: Node 1 leads the metadata, but does not report the cluster's status | walrus doctor",
    ],
  ],
  [
    'nodes leave, one of them without an end',
    {
      departures: [
        { nodeId: 2, copies: 7, problem: '' },
        { nodeId: 3, copies: 1, problem: 'the other nodes lack room' },
      ],
    },
    [
      'warning: Node 3 cannot leave the cluster | walrus node decommission 3 --wait',
      'notice: Node 2 is leaving the cluster | walrus node decommission 2 --wait',
    ],
  ],
  [
    'segments lack nodes',
    { segments: { ...SEGMENTS, recovering: 1, underReplicated: 2, unavailable: 1 } },
    [
      'critical: 1 partition accepts no records | walrus segment list',
      'warning: 1 partition is waiting for a new leader | walrus segment list',
      'warning: 2 segments have fewer live replicas than the replication factor | walrus segment list',
    ],
  ],
  [
    'records are lost, and no repair is promised',
    { replication: { ...NOT_COUNTED, state: 'Lost', underReplicated: 1, lost: RECORDS } },
    ['critical: Records are lost: orders/1 offsets 5-9 | walrus cluster accept-loss'],
  ],
  [
    'records are offline',
    { replication: { ...NOT_COUNTED, state: 'Offline', underReplicated: 3, offline: RECORDS } },
    ['critical: Records are offline: orders/1 offsets 5-9', 'warning: 2 segments have fewer'],
  ],
  [
    'a node has not reported its replicas',
    { replication: { ...NOT_COUNTED, unreportedNodes: [2] } },
    ['warning: It is unknown whether every record has all its replicas'],
  ],
  [
    'a clock is wrong',
    { nodes: [node(1), node(2, { clockAheadMs: -12_000 }), node(3)] },
    ['warning: The clock of node 2 is 12 s behind the others | timedatectl   # on 10.0.0.2'],
  ],
  [
    'a node has reached a bound, and one of a later version',
    { nodes: [node(1), node(2, { reachedBounds: ['RunningJobs', 'Later'] }), node(3)] },
    [
      'notice: Node 2 handed over a partition before its jobs had finished within the last hour | walrus queue list',
    ],
  ],
  [
    'nodes advertise addresses that cannot be reached',
    { nodes: [node(1), node(2, { isReachable: false }), node(3, { isReachable: false })] },
    ['warning: Nodes 2, 3 cannot be reached by clients here | walrus node --print-config   # on'],
  ],
  [
    'a node catches up, and another one drains',
    { nodes: [node(1), node(2, {}, { incompleteReplicas: 4 }), node(3, {}, { isDraining: true })] },
    [
      'notice: Node 2 is still catching up | walrus cluster can-restart 2',
      'notice: Node 3 is draining and takes on no new leadership | walrus drain --undo --http 10.0.0.3:9191',
    ],
  ],
  [
    'replicas only move to a node',
    {
      nodes: [node(1), node(2, {}, { incompleteReplicas: 4 }), node(3)],
      replication: { ...NOT_COUNTED, state: 'Complete' },
    },
    [],
  ],
  [
    'nodes run two versions',
    { nodes: [node(1), node(2), node(3, { version: '0.1.0' })] },
    ['notice: An upgrade is under way | walrus cluster upgrade'],
  ],
  [
    'an upgrade can still be rolled back',
    { upgrade: { featureLevel: 10, featureLevelMax: 11, nodesBehind: [], finalInMs: 9000 } },
    ['notice: The upgrade is not final yet | walrus cluster upgrade'],
  ],
  [
    'a group is too slow, and another one is stuck',
    {
      groups: [
        { ...GROUP, group: '$text', isBelowStart: true, unmovedMs: HOUR_MS },
        { ...GROUP, group: '$text', partition: 1, unmovedMs: HOUR_MS },
        { ...GROUP, unmovedMs: 2 * HOUR_MS },
      ],
    },
    [
      'warning: Group billing has unread records and has not moved for 2h 0m | walrus group describe billing',
      `notice: Group "$text" has missed records | walrus group describe '$text'`,
    ],
  ],
  [
    'more groups are stuck than get a finding each',
    {
      groups: ['a', 'b', 'c', 'd', 'e', 'f', 'g'].map((group) => ({
        ...GROUP,
        group,
        unmovedMs: HOUR_MS,
        behindMs: HOUR_MS,
      })),
    },
    [
      ...['a', 'b', 'c', 'd', 'e'].map(
        (group) =>
          `warning: Group ${group} has unread records and has not moved for 1h 0m | walrus group describe ${group}`,
      ),
      'warning: More groups have unread records and have not moved: f, g | walrus group list',
    ],
  ],
  [
    'a record has just arrived in a quiet topic',
    { groups: [{ ...GROUP, unmovedMs: HOUR_MS, behindMs: 50 }] },
    [],
  ],
  [
    'a group is abandoned',
    {
      groups: [0, 1].map((partition) => ({
        ...GROUP,
        topic: 't',
        partition,
        isBelowStart: partition === 0,
        unmovedMs: 30 * HOUR_MS,
        isAbandoned: true,
      })),
    },
    ['notice: Group billing has abandoned t/0, t/1 | walrus group describe billing'],
  ],
];

describe('diagnose', () => {
  test.each(CASES)('%s', (_name, differs, expected) => {
    const findings = diagnose({ ...WELL, ...differs });
    const said = findings.map(({ severity, what, command }) => `${severity}: ${what} | ${command}`);
    expect(said.map((text, at) => matches(text, expected[at]))).toEqual(expected);
    for (const { why } of findings) expect(why).toMatch(/^[A-Z\d].*[^.]$/);
  });

  test('the cause of a full disk does not repeat the finding', () => {
    const fullReason = 'The disk of node 1 is full (4 MiB left for records; t (9 MiB))';
    const nodes = [node(1, {}, { disk: { ...DISK, space: 'Full', fullReason } })];
    const causes = diagnose({ ...WELL, nodes }).map(({ why }) => why);
    expect(causes).toEqual(['It has 4 MiB left for records; t (9 MiB)']);
  });

  test.each([DOWN, { isAlive: false }])('a node with a lost disk is told to keep it', (differs) => {
    const nodes = [node(1), node(2, differs, { isDiskLost: true }), node(3)];
    expect(diagnose({ ...WELL, nodes })[0]).toMatchObject({
      why: expect.stringContaining('marked as lost'),
      command: expect.stringMatching(
        /^walrus node --node-id 2 --join .* its old or an empty --data-dir/,
      ),
    });
  });

  test('the advice to replace a disk says what that would cost', () => {
    const disks = [{ nodeId: 2, diskId: '', irreplaceable: RECORDS, areOthersComplete: true }];
    const nodes = [node(1), node(2, DOWN), node(3)];
    const [finding] = diagnose({ ...WELL, nodes, replication: { ...NOT_COUNTED, disks } });
    expect(finding?.why).toContain('may give up orders/1 offsets 5-9');
  });

  test('what a loss holds up is not blamed on missing nodes, and an open segment is not overstated', () => {
    const lost = { ...RECORDS, ranges: [{ topic: 'orders', partition: 1, from: 5, to: null }] };
    const replication = { ...NOT_COUNTED, state: 'Lost', underReplicated: 1, lost } as const;
    const segments = { ...SEGMENTS, unavailable: 1, recovering: 1 };
    const [first, ...others] = diagnose({ ...WELL, segments, replication });
    expect(first?.what).toBe('Records are lost: orders/1 at or after offset 5');
    expect(others.map(({ why }) => why.endsWith('the lost records first'))).toEqual([true, true]);
  });

  test('offline records are not blamed on stopped nodes while every node is up', () => {
    const replication = { ...NOT_COUNTED, state: 'Offline', offline: RECORDS } as const;
    const whyWith = (nodes: NodeFacts[]) =>
      diagnose({ ...WELL, nodes, replication }).find(({ what }) => what.includes('offline'))?.why;
    expect(whyWith([node(1), node(2), node(3)])).toContain('see "The last copy is damaged"');
    expect(whyWith([node(1), node(2, DOWN), node(3)])).toContain('(node 2): start those nodes');
  });

  test('a restore onto too few nodes is not told to start any', () => {
    const [finding] = diagnose({ ...WELL, segments: { ...SEGMENTS, unavailable: 1 } });
    expect(finding?.why).toContain('add nodes or lower it');
  });

  test('the most severe comes first', () => {
    const nodes = [node(1, {}, { isDraining: true }), node(2, DOWN), node(3)];
    const segments = { ...SEGMENTS, unavailable: 1 };
    const severities = diagnose({ ...WELL, nodes, segments }).map(({ severity }) => severity);
    expect(severities).toEqual(['critical', 'warning', 'warning', 'notice']);
  });
});

/**
 * The expected text if what was said begins with it (`.*` stands for anything), else what was said.
 */
function matches(said: string, expected: string | undefined): string {
  const pieces = expected?.split('.*') ?? [];
  const isSame =
    pieces.length > 0 &&
    said.startsWith(pieces[0] ?? '') &&
    pieces.every((piece) => said.includes(piece));
  return isSame ? (expected ?? '') : said;
}

test('diagnose() names the older nodes while one of them leads the metadata', () => {
  const nodes = [node(1), node(2, { version: '0.11.0' }), node(3)];
  const [finding] = diagnose({ ...WELL, nodes });
  expect(finding?.why).toContain('waiting for nodes 1, 3');
});

test('the remedy for a topic named --defaults changes only that topic', () => {
  const findings = diagnose({ ...WELL, keptForever: ['--defaults'] }, PRODUCTION_CHECKS);
  expect(findings.map(({ command }) => command)).toContain(
    'walrus topic alter --retention 7d -- --defaults',
  );
});
