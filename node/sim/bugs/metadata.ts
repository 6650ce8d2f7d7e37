/** Planted bugs of the metadata: the Raft log, and the decisions that nodes base on it. */
import { LOSS } from './barriers.ts';
import type { PlantedBug } from './types.ts';

/** Otherwise, U1 also removes a node whose syncs hang. */
const NOBODY_DEGRADED = {
  file: 'node/peers/health/health.ts',
  find: 'this.#sample(dueMs);',
  replace: 'void dueMs;',
};

export const METADATA_BUGS: readonly PlantedBug[] = [
  {
    name: 'VoteNotPersisted',
    focus: 'forgottenVote',
    rule: 'Raft, Figure 2',
    what: 'a restarted server has forgotten its vote',
    foundBy: ['ElectionSafety', 'StateMachineSafety'],
    seeds: 100,
    knownSeed: 1,
    changes: [
      {
        file: 'node/raft/log/recovery.ts',
        find: "votedFor: votedFor === '' ? null : (votedFor as ServerId),",
        replace: 'votedFor: null,',
      },
      {
        file: 'node/raft/log/recovery.ts',
        find: 'state.hardState = { currentTerm, votedFor };',
        replace: 'state.hardState = { currentTerm, votedFor: null };',
      },
    ],
  },
  {
    name: 'LivingVoterDemoted',
    focus: 'changeVoters',
    rule: 'thesis, 4.1',
    what: 'with too many voters, a live one may be demoted while others are dead',
    foundBy: ['Progress'],
    seeds: 30,
    changes: [
      {
        file: 'node/controller/membership.ts',
        find: 'const chosen = doubtful[0] ?? others.find(isLeaving) ?? others.at(-1);',
        replace: 'const chosen = others.at(-1);',
      },
      {
        file: 'node/controller/membership.ts',
        find: "return upCount < majority(others.length) ? null : { type: 'DemoteVoter', id: chosen.id };",
        replace: "return { type: 'DemoteVoter', id: chosen.id };",
      },
    ],
  },
  {
    name: 'StuckNodeLeads',
    focus: 'hangingSyncs',
    rule: 'progress',
    what: 'a node that is alive but applies nothing keeps leading, and gets more to lead',
    foundBy: ['Progress'],
    seeds: 10,
    changes: [
      {
        file: 'node/controller/liveness/sessions.ts',
        find: 'session.atMs - session.dueMs >= stuckMs;',
        replace: 'session.atMs - session.dueMs >= 1000 * stuckMs;',
      },
      NOBODY_DEGRADED,
    ],
  },
  {
    name: 'FullDiskLeads',
    focus: 'fullLeader',
    rule: 'progress',
    what: 'a node with a full disk keeps leading while others have free space',
    foundBy: ['Progress'],
    seeds: 10,
    knownSeed: 1,
    changes: [
      {
        file: 'node/controller/placement/placement.ts',
        find: 'isHealthy && !isDraining && diskRank < rank,',
        replace: 'isHealthy && !isDraining && diskRank < rank - 2,',
      },
      {
        file: 'node/controller/placement/placement.ts',
        find: 'total(best, penalty) < total(present, penalty);',
        replace:
          'best.filter((one) => one.isHealthy).length > present.filter((one) => one.isHealthy).length;',
      },
    ],
  },
  {
    name: 'StuckLeaderStays',
    focus: 'hangingSyncs',
    rule: 'progress',
    what: 'a metadata leader that applies nothing keeps leading',
    foundBy: ['Progress'],
    seeds: 20,
    changes: [
      {
        file: 'node/controller/liveness/stuckLeader.ts',
        find: 'this.#stuckPasses = isMoving ? 0 : this.#stuckPasses + 1;',
        replace: 'this.#stuckPasses = isMoving ? 0 : 0;',
      },
      NOBODY_DEGRADED,
    ],
  },
  {
    name: 'UnknownDeleted',
    focus: 'restartStorm',
    rule: 'S3',
    what: 'a node deletes replicas that its metadata does not know',
    foundBy: LOSS,
    seeds: 40,
    changes: [
      {
        file: 'node/segments/deletion.ts',
        find: 'if (!this.#isStarted || this.#isRunning || this.#isStopped) return;',
        replace:
          'const known = this.#options.metadata.state.segments;\n' +
          'const unknown = this.#options.host.segmentIds().filter((id) => !known.has(id));\n' +
          'for (const id of unknown) this.#options.host.delete(id);\n' +
          '    if (!this.#isStarted || this.#isRunning || this.#isStopped) return;',
      },
    ],
  },
];
