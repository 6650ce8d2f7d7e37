/** Generates random commands from the current state. */
import { ANY } from '../../../base/access/access.ts';
import type { Acl } from '../../../base/access/access.ts';
import { between, chance, pick, randomHex } from '../../../base/system/random.ts';
import type { Random } from '../../../base/system/random.ts';
import type { LogIndex } from '../../../base/units.ts';
import { logIndex, nodeId, offset, segmentId } from '../../../base/units.ts';
import type { Command, CommandOf, CommandType, OpenPlan, StandaloneCommit } from '../commands.ts';
import type { IndexedMetadata } from '../mutableMetadata.ts';
import type { TieringCommand } from '../tiering/fields.ts';
import type { ReplicaPlace, SegmentRecord } from '../types.ts';
import { CONFIG, SESSION_TIMEOUT_MS, nodeRecord, userRecord } from './fixture.ts';
import { REWRITE_MAKERS } from './rewriteCommands.ts';
import { makeRestore } from './restoreGenerator.ts';
import { SHARE_MAKERS } from './shareCommands.ts';
import { makeSteps } from './transactionCommands.ts';
import { drawAlteration } from './schemaCommands.ts';

const NODES = 6;
const TOPICS = ['a', 'b', 'c'];
const GROUPS = ['g', 'h'];
const USERS = ['alice', 'bob'];
/** Few ends and digests, so that equal seals come up by chance, too. */
const DIGESTS = ['1'.repeat(16), '2'.repeat(16)];

type Make = (generator: CommandGenerator) => Command | null;

export class CommandGenerator {
  readonly random: Random;
  readonly state: IndexedMetadata;

  /** @param state - Read at each call: the newest state, which the next command is made from. */
  constructor(random: Random, state: IndexedMetadata) {
    this.random = random;
    this.state = state;
  }

  generate(): Command {
    for (;;) {
      const command = pick(this.random, WEIGHTED)(this);
      if (command !== null) return command;
    }
  }

  /** A random segment, most often one in a given state. */
  segment(...states: SegmentRecord['state'][]): SegmentRecord | null {
    const all = [...this.state.segments.values()];
    const wanted = all.filter((segment) => states.includes(segment.state));
    const from = chance(this.random, 0.9) ? wanted : all;
    return from.length === 0 ? null : pick(this.random, from);
  }

  /** Random disks on distinct nodes, nearly always registered ones. */
  places(count: number): ReplicaPlace[] {
    const places: ReplicaPlace[] = [];
    for (const disk of this.state.disks.values()) {
      if (disk.state === 'REGISTERED' || chance(this.random, 0.02)) {
        places.push({ nodeId: disk.nodeId, diskId: disk.diskId });
      }
    }
    const chosen: ReplicaPlace[] = [];
    while (chosen.length < count && places.length > 0) {
      chosen.push(...places.splice(between(this.random, 0, places.length - 1), 1));
    }
    return chosen;
  }

  plan(): OpenPlan | null {
    const ensemble = this.places(pick(this.random, [1, 2, 3, 3, 3, 4, 5]));
    if (ensemble.length === 0) return null;
    const others = chance(this.random, 0.97) ? [] : this.places(6);
    const leader = pick(this.random, others.length === 0 ? ensemble : others);
    const used = [...this.state.segmentByToken.keys()];
    const isStolen = used.length > 0 && chance(this.random, 0.03);
    return {
      token: isStolen ? pick(this.random, used) : randomHex(this.random, 16),
      leader,
      leaderBootEpoch: this.state.disks.get(leader.diskId)?.bootEpoch ?? 0,
      ensemble,
    };
  }
}

const makeRegistration: Make = ({ random, state }) => {
  const id = nodeId(between(random, 1, NODES));
  const disks = [...state.disks.values()].filter((disk) => disk.nodeId === id);
  const isNew = disks.length === 0 || chance(random, 0.15);
  const isOwn = state.disks.size === 0 || chance(random, 0.95);
  const known = isOwn ? disks.at(-1) : pick(random, [...state.disks.values()]);
  const diskId = isNew ? randomHex(random, 16) : (known?.diskId ?? randomHex(random, 16));
  const disk = state.disks.get(diskId);
  const bootEpoch = (disk?.bootEpoch ?? 0) + pick(random, [-1, 0, 0, 1, 1, 1, 2]);
  const isRepeat = disk !== undefined && chance(random, 0.3);
  return {
    type: 'RegisterNode',
    node: nodeRecord({ nodeId: id, diskId }),
    bootEpoch: Math.max(0, bootEpoch),
    bootNonce: isRepeat ? disk.bootNonce : randomHex(random, 16),
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
  };
};

const makeTopic: Make = (generator) => {
  const replication = pick(generator.random, [
    { replicas: 1, ackQuorum: 1 },
    { replicas: 3, ackQuorum: 2 },
    { replicas: 3, ackQuorum: 2 },
    { replicas: 5, ackQuorum: 3 },
    { replicas: 3, ackQuorum: 1 },
  ]);
  const plans: OpenPlan[] = [];
  for (let i = between(generator.random, 1, 3); i > 0; i -= 1) {
    const plan = generator.plan();
    if (plan !== null)
      plans.push({ ...plan, ensemble: plan.ensemble.slice(0, replication.replicas) });
  }
  return {
    type: 'CreateTopic',
    name: pick(generator.random, TOPICS),
    replication,
    plans,
    nowMs: 1,
  };
};

const makeRecovery: Make = (generator) => {
  const segment = generator.segment('OPEN', 'RECOVERING');
  if (segment === null) return null;
  const epoch = Math.max(0, segment.epoch + pick(generator.random, [-1, 0, 1, 1, 1, 2, 5]));
  return { type: 'BeginRecovery', segmentId: segment.segmentId, epoch };
};

function sealOf(
  generator: CommandGenerator,
  segment: SegmentRecord,
  isClose: boolean,
): Command | null {
  const { random } = generator;
  const next = generator.plan();
  if (next === null) return null;
  const end = offset(Math.max(0, segment.baseOffset + pick(random, [-1, 0, 0, 1, 2, 10])));
  const hole = { from: end, to: offset(end + between(random, 0, 5)) };
  const members = chance(random, 0.8) ? segment.ensemble.slice(0, between(random, 1, 3)) : [];
  const recovered = chance(random, 0.3) ? segment.ensemble : [...members, ...generator.places(2)];
  return {
    type: 'SealAndOpen',
    segmentId: segment.segmentId,
    expected: isClose
      ? { state: 'OPEN', token: segment.token }
      : { state: 'RECOVERING', epoch: segment.epoch },
    endOffset: end,
    digest: pick(random, DIGESTS),
    replicas: isClose && chance(random, 0.95) ? segment.ensemble : recovered,
    lossy: chance(random, 0.08) ? hole : null,
    next,
    nowMs: 2,
  };
}

const makeClose: Make = (generator) => {
  const segment = generator.segment('OPEN');
  return segment === null ? null : sealOf(generator, segment, true);
};

const makeRecoveredSeal: Make = (generator) => {
  const segment = generator.segment('RECOVERING');
  return segment === null ? null : sealOf(generator, segment, false);
};

const makeReplacement: Make = (generator) => {
  const segment = generator.segment('SEALED');
  if (segment === null) return null;
  const kept = segment.ensemble.filter(() => chance(generator.random, 0.7));
  const replicas = [...kept, ...generator.places(between(generator.random, 0, 2))];
  const { segmentId: id, ensemble: expected } = segment;
  return { type: 'ReplaceReplicas', segmentId: id, expected, replicas };
};

function copiesOf(type: 'PlanCopies' | 'DropCopies'): Make {
  return (generator) => {
    const segment = generator.segment('SEALED', 'RECOVERING');
    if (segment === null) return null;
    const places = type === 'PlanCopies' ? generator.places(2) : segment.partialPlaces;
    return { type, segmentId: segment.segmentId, places };
  };
}

const makeAdvance: Make = ({ random, state }) => {
  const name = pick(random, TOPICS);
  const topic = state.topics.get(name);
  const partition = between(random, 0, 1);
  const ids = topic?.partitions[partition]?.segments ?? [];
  if (topic === undefined || ids.length === 0) return null;
  const base = state.segments.get(pick(random, ids))?.baseOffset ?? 0;
  return {
    type: 'AdvanceLogStart',
    topic: name,
    topicId: topic.topicId,
    partition,
    logStartOffset: offset(Math.max(0, base + pick(random, [-1, 0, 0, 0, 1]))),
  };
};

const makeConfirmation: Make = ({ random, state }) => {
  if (state.disks.size === 0) return null;
  const { diskId } = pick(random, [...state.disks.values()]);
  const told = [...(state.formerByDisk.get(diskId) ?? [])];
  const stray = between(random, 1, state.nextSegmentId);
  return { type: 'ConfirmDeleted', segmentIds: [...told, segmentId(stray)], diskId };
};

/** What a proposer knew: now, or some time ago. */
function earlierIndex({ random, state }: Pick<CommandGenerator, 'random' | 'state'>): LogIndex {
  return logIndex(Math.max(0, state.lastApplied - between(random, 0, 20)));
}

const makeDeleteGroup: Make = (generator) => ({
  type: 'DeleteGroup',
  group: pick(generator.random, GROUPS),
  unchangedSince: earlierIndex(generator),
});

const makeDeleteTopic: Make = ({ random, state }) => {
  const name = pick(random, TOPICS);
  const topicId = state.topics.get(name)?.topicId ?? 0;
  return { type: 'DeleteTopic', name, topicId: chance(random, 0.9) ? topicId : 1 };
};

const makeCommit = ({ random, state }: CommandGenerator): StandaloneCommit => {
  const group = pick(random, GROUPS);
  const offsets = Array.from({ length: between(random, 1, 3) }, () => {
    const topic = pick(random, TOPICS);
    const partition = between(random, 0, 2);
    return { topic, partition, offset: offset(between(random, 0, 99)) };
  });
  if (chance(random, 0.5)) return { group, offsets };
  return { group, offsets, unchangedSince: earlierIndex({ random, state }) };
};

const makeStandaloneOffsets: Make = (generator) => {
  const count = between(generator.random, 1, 3);
  return {
    type: 'CommitPositions',
    commits: Array.from({ length: count }, () => makeCommit(generator)),
  };
};

const makeCoordinator: Make = ({ random, state }) => {
  const group = pick(random, GROUPS);
  const node = between(random, 1, NODES);
  const { epoch = logIndex(0) } = state.coordinators.get(group) ?? {};
  return {
    type: 'NameCoordinator',
    group,
    nodeId: chance(random, 0.9) ? nodeId(node) : null,
    expectedEpoch: chance(random, 0.9) ? epoch : logIndex(1),
  };
};

/** Of the coordinators that there were when the command was made: it may be applied late. */
const makeMemberOffsets = (generator: CommandGenerator): CommandOf<'CommitAsCoordinator'> => ({
  type: 'CommitAsCoordinator',
  commits: Array.from({ length: between(generator.random, 1, 3) }, () => {
    const { group, offsets, unchangedSince = logIndex(0) } = makeCommit(generator);
    const { epoch = logIndex(between(generator.random, 0, 1)) } =
      generator.state.coordinators.get(group) ?? {};
    const saved = offsets.map((each) => ({
      ...each,
      offset: chance(generator.random, 0.9) ? each.offset : null,
      text: pick(generator.random, ['', 'saved']),
    }));
    return { group, offsets: saved, epoch, unchangedSince };
  }),
});

const makeOffsets: Make = (generator) => ({
  type: 'CommitOffsets',
  commits: makeMemberOffsets(generator).commits.map((commit) => ({
    ...commit,
    offsets: commit.offsets.map((each) => ({
      ...each,
      offset: chance(generator.random, 0.8) ? each.offset : -2,
      leaderEpoch: pick(generator.random, [-1, 7]),
    })),
  })),
});

const makeMembers: Make = ({ random, state }) => {
  const group = pick(random, GROUPS);
  return {
    type: 'StoreMembers',
    group,
    epoch: state.coordinators.get(group)?.epoch ?? logIndex(0),
    unchangedSince: earlierIndex({ random, state }),
    protocolType: 'consumer',
    generation: between(random, 0, 9),
    members: pick(random, [null, Uint8Array.of(1, 2, 3)]),
  };
};

const makeListeners: Make = ({ random }) => ({
  type: 'SetListenerAddresses',
  nodeId: nodeId(between(random, 1, NODES)),
  addresses: ['tls', 'external']
    .filter(() => chance(random, 0.7))
    .map((listener) => ({ listener, address: `${listener}:${between(random, 0, 9)}` })),
});

const makeHost: Make = ({ random, state }) => {
  const { diskId, bootEpoch } = pick(random, [
    ...state.disks.values(),
    { diskId: 'f'.repeat(32), bootEpoch: 1 },
  ]);
  return { type: 'SetHost', diskId, bootEpoch, host: pick(random, ['', 'left', 'right']) };
};

const makeRaise: Make = ({ random, state }) => ({
  type: 'RaiseFeatureLevel',
  level: chance(random, 0.9) ? state.featureLevel + 1 : between(random, 1, 3),
  boots: [...state.disks.values()].map(({ diskId, bootEpoch }) => ({ diskId, bootEpoch })),
});

const makeConfiguredTopic: Make = (generator) => {
  const topic = makeTopic(generator);
  if (topic?.type !== 'CreateTopic') return null;
  const configs = chance(generator.random, 0.9) ? { retentionMs: 5000 } : { retentionMs: 0 };
  return { ...topic, type: 'CreateConfiguredTopic', configs };
};

function topicOf({ random, state }: CommandGenerator) {
  const name = pick(random, TOPICS);
  const topic = state.topics.get(name);
  const topicId = chance(random, 0.95) ? (topic?.topicId ?? 0) : 1;
  return { identity: { name, topicId }, partitionCount: topic?.partitions.length ?? 0 };
}

const makeAlteration: Make = (generator) => ({
  type: 'AlterSettings',
  topic: chance(generator.random, 0.8) ? topicOf(generator).identity : null,
  changes: pick(generator.random, [
    { retentionMs: null },
    { segmentMs: 5000 },
    { segmentBytes: 1 },
  ]),
});

const makePartitions: Make = (generator) => {
  const { identity: topic, partitionCount } = topicOf(generator);
  const plan = generator.plan();
  if (plan === null || partitionCount > 3) return null;
  return { type: 'AddPartitions', topic, partitionCount, plans: [plan], nowMs: 3 };
};

const makeSizes: Make = (generator) => {
  const segment = generator.segment('SEALED');
  if (segment === null) return null;
  const sizeBytes = between(generator.random, 0, 99);
  return { type: 'NoteSizes', sizes: [{ segmentId: segment.segmentId, sizeBytes }] };
};

const makeLeaving: Make = ({ random }) => ({
  type: 'SetLeaving',
  nodeId: nodeId(between(random, 1, NODES)),
  isLeaving: chance(random, 0.5),
  nowMs: 4,
});

const makeMove: Make = (generator) => {
  const segment = generator.segment('SEALED');
  const [to] = generator.places(1);
  if (segment === null || to === undefined) return null;
  const from = pick(generator.random, segment.ensemble);
  return { type: 'PlanMove', segmentId: segment.segmentId, from, to };
};

const makeOffer: Make = (generator) => {
  const { random } = generator;
  const segment = generator.segment('SEALED');
  const [unplanned] = generator.places(1);
  if (segment === null || unplanned === undefined) return null;
  const planned = segment.partialPlaces;
  const place = planned.length > 0 && chance(random, 0.95) ? pick(random, planned) : unplanned;
  const seenAt = chance(random, 0.8) ? generator.state.lastApplied : earlierIndex(generator);
  return { type: 'OfferCopy', segmentId: segment.segmentId, place, seenAt };
};

const makeUser: Make = (generator) => ({
  type: 'PutUser',
  user: userRecord(pick(generator.random, USERS), between(generator.random, 1, 3)),
  unchangedSince: earlierIndex(generator),
});

const makeAcls: Make = (generator) => {
  const { random, state } = generator;
  const acl = (): Acl => ({
    principal: pick(random, [...USERS, ANY]),
    resource: pick(random, ['topic', 'group']),
    pattern: pick(random, ['literal', 'prefix']),
    name: pick(random, ['a', 'ab', 'abc']),
    operation: pick(random, ['All', 'Read', 'Write']),
    effect: pick(random, ['allow', 'deny']),
  });
  const known = [...state.acls].filter(() => chance(random, 0.3));
  const add = Array.from({ length: between(random, 0, 2) }, acl);
  return { type: 'AlterRules', remove: known, add, unchangedSince: earlierIndex(generator) };
};

type TestedApart =
  | TieringCommand['type']
  | 'CreateMirror'
  | 'AlterMirrors'
  | 'UpdateMirrors'
  | 'ImportQueue'
  | 'MarkLetters'
  | 'AcceptLoss'
  | 'DeclarePolicies'
  | 'AlterHostRules'
  | 'AlterClientLimits';

const MAKERS: {
  readonly [T in Exclude<CommandType, TestedApart>]: readonly [number, Make];
} = {
  Bootstrap: [
    1,
    ({ random }) => ({ type: 'Bootstrap', clusterId: randomHex(random, 16), config: CONFIG }),
  ],
  RegisterNode: [12, makeRegistration],
  MarkDiskLost: [
    3,
    ({ random, state }) =>
      state.disks.size === 0
        ? null
        : { type: 'MarkDiskLost', diskId: pick(random, [...state.disks.keys()]) },
  ],
  RemoveNode: [
    1,
    ({ random }) => ({ type: 'RemoveNode', nodeId: nodeId(between(random, 1, NODES)) }),
  ],
  CreateTopic: [8, makeTopic],
  DeleteTopic: [1, makeDeleteTopic],
  BeginRecovery: [10, makeRecovery],
  SealAndOpen: [
    20,
    (generator) =>
      chance(generator.random, 0.5) ? makeClose(generator) : makeRecoveredSeal(generator),
  ],
  ReplaceReplicas: [8, makeReplacement],
  PlanCopies: [4, copiesOf('PlanCopies')],
  DropCopies: [3, copiesOf('DropCopies')],
  AdvanceLogStart: [4, makeAdvance],
  ConfirmDeleted: [10, makeConfirmation],
  CommitPositions: [6, makeStandaloneOffsets],
  DeleteGroup: [1, makeDeleteGroup],
  AllocateProducerIds: [
    1,
    ({ random }) => ({ type: 'AllocateProducerIds', count: between(random, 0, 9) }),
  ],
  SetConfig: [
    1,
    ({ random }) => ({
      type: 'SetConfig',
      config: { ...CONFIG, metadataVoters: between(random, 1, 7) },
    }),
  ],
  RaiseFeatureLevel: [1, makeRaise],
  CreateConfiguredTopic: [3, makeConfiguredTopic],
  AlterSettings: [2, makeAlteration],
  AddPartitions: [2, makePartitions],
  NoteSizes: [4, makeSizes],
  SetHost: [1, makeHost],
  RestoreReplicas: [1, makeRestore],
  StopAwaiting: [1, ({ state }) => ({ type: 'StopAwaiting', nodeIds: [...state.nodes.keys()] })],
  SetLeaving: [2, makeLeaving],
  PlanMove: [6, makeMove],
  OfferCopy: [8, makeOffer],
  PutUser: [2, makeUser],
  DeleteUser: [
    1,
    (generator) => ({
      type: 'DeleteUser',
      name: pick(generator.random, USERS),
      unchangedSince: earlierIndex(generator),
    }),
  ],
  EndSession: [
    1,
    ({ random }) => ({
      type: 'EndSession',
      name: pick(random, USERS),
      expiresAtMs: between(random, 1, 100),
    }),
  ],
  SetPasswordOrigin: [
    1,
    ({ random }) => ({
      type: 'SetPasswordOrigin',
      name: pick(random, USERS),
      isGenerated: pick(random, [false, true]),
    }),
  ],
  AlterRules: [3, makeAcls],
  AlterUserLimits: [
    1,
    ({ random }) => ({
      type: 'AlterUserLimits',
      principal: pick(random, [...USERS, ANY]),
      changes: {
        connections: pick(random, [1, 2, null]),
        requestsPerSecond: pick(random, [5, null]),
      },
    }),
  ],
  NameCoordinator: [3, makeCoordinator],
  CommitAsCoordinator: [6, makeMemberOffsets],
  SetListenerAddresses: [1, makeListeners],
  CommitOffsets: [3, makeOffsets],
  StoreMembers: [2, makeMembers],
  MarkIdleGroups: [
    1,
    (generator) => ({ type: 'MarkIdleGroups', unchangedSince: earlierIndex(generator), nowMs: 1 }),
  ],
  ExpireGroups: [
    1,
    (generator) => ({
      type: 'ExpireGroups',
      groups: GROUPS,
      unchangedSince: earlierIndex(generator),
    }),
  ],
  ...REWRITE_MAKERS,
  Transact: [4, makeSteps],
  ...SHARE_MAKERS,
  CreateTopicWithFactor: [
    8,
    (generator) => {
      const topic = makeTopic(generator);
      return topic?.type === 'CreateTopic'
        ? { ...topic, type: 'CreateTopicWithFactor', configs: {}, requestedFactor: 0 }
        : null;
    },
  ],
  SetReplication: [
    1,
    (generator) => ({
      type: 'SetReplication',
      topic: topicOf(generator).identity,
      factor: between(generator.random, 0, 6),
      isAutomatic: chance(generator.random, 0.2),
    }),
  ],
  SetAvailability: [
    1,
    ({ random }) => {
      const some = () => [nodeId(between(random, 1, NODES))].filter(() => chance(random, 0.5));
      return { type: 'SetAvailability', drainingIds: some(), downIds: some() };
    },
  ],
  SetTeams: [
    1,
    ({ random }) => ({
      type: 'SetTeams',
      teams: [{ name: 'shop', prefixes: [pick(random, ['a', 'ab', '*'])] }],
    }),
  ],
  SetStorageQuota: [
    1,
    ({ random }) => ({
      type: 'SetStorageQuota',
      prefix: pick(random, ['a', 'ab', '*']),
      limitBytes: pick(random, [undefined, 2 ** 20, 2 ** 30]),
    }),
  ],
  NoteStorageQuotas: [
    1,
    ({ random }) => {
      const state = pick(random, ['Open', 'Full', 'Exhausted'] as const);
      const quota = { prefix: 'a', limitBytes: 2 ** 20, state, ceilingBytes: 0 };
      return { type: 'NoteStorageQuotas', quotas: [quota] };
    },
  ],
  AlterSubject: [4, ({ random, state }) => drawAlteration(random, state)],
  ReserveSchemaIds: [
    1,
    ({ random }) => ({ type: 'ReserveSchemaIds', nextId: between(random, 1, 9) }),
  ],
  MoveSchemaIds: [
    1,
    ({ random, state }) => ({
      type: 'MoveSchemaIds',
      fromId: state.schemas.nextId + between(random, 0, 1),
      nextId: between(random, 1, 9),
    }),
  ],
  SetZone: [
    1,
    ({ random }) => ({ type: 'SetZone', nodeId: nodeId(between(random, 1, NODES)), zone: 'z' }),
  ],
  SetCapacity: [
    1,
    ({ random }) => ({ type: 'SetCapacity', heapBytes: 2 ** between(random, 28, 33) }),
  ],
  SetLeaseExtension: [
    1,
    ({ random }) => ({ type: 'SetLeaseExtension', extensionMs: between(random, 0, 5000) }),
  ],
};

/** The kinds of command that are generated. */
export const GENERATED_TYPES: readonly string[] = Object.keys(MAKERS);

const WEIGHTED: readonly Make[] = Object.values(MAKERS).flatMap(([weight, make]) =>
  Array.from({ length: weight }, () => make),
);
