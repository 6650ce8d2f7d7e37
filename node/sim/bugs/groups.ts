/** Planted bugs of groups with members: who has what, and whose commits count. */
import type { PlantedBug } from './types.ts';

const GROUP = 'node/coordinators/groups/classic/classicGroup.ts';

export const GROUP_BUGS: readonly PlantedBug[] = [
  {
    name: 'MovedBeforeGivenUp',
    rule: 'groups',
    what: 'a member gets a partition while another one still reads it',
    focus: 'replacedCoordinator',
    foundBy: ['OneOwner'],
    seeds: 40,
    knownSeed: 10,
    changes: [
      {
        file: 'node/coordinators/groups/assignor.ts',
        find: '(owners.get(keyOf(partition)) ?? memberId) === memberId',
        replace: '(owners.get(keyOf(partition)) ?? memberId) !== undefined',
      },
    ],
  },
  {
    name: 'FencedMemberCommits',
    rule: 'groups',
    what: 'a removed member still commits',
    focus: 'replacedCoordinator',
    foundBy: ['FencedCommits', 'GroupPositions'],
    seeds: 40,
    knownSeed: 7,
    changes: [
      {
        file: GROUP,
        find: 'validateOffsetCommit(claim: GenerationClaim): GroupProblem | null {',
        replace:
          'validateOffsetCommit(claim: GenerationClaim): GroupProblem | null {\n' +
          '    if (claim.generation >= 0) return null;',
      },
    ],
  },
  {
    name: 'DeposedCoordinatorCommits',
    rule: 'groups',
    what: 'a coordinator that was replaced while it was away still commits',
    focus: 'lateCommits',
    foundBy: ['FencedCommits', 'GroupPositions'],
    seeds: 300,
    knownSeed: 1,
    changes: [
      {
        file: 'node/state/handlers/commitOffsets.ts',
        find: 'isCoordinator(state, commit) ? refusalOf',
        replace: 'isCoordinator(state, commit) || commit.epoch > 0 ? refusalOf',
      },
    ],
  },
  {
    name: 'LateMemberCommitCounts',
    rule: 'groups',
    what: 'a commit of a member that is applied late, or again, overwrites a newer one',
    focus: 'lateCommits',
    foundBy: ['GroupPositions'],
    seeds: 150,
    changes: [
      {
        file: 'node/coordinators/groups/groupCoordinator.ts',
        find: 'const { lastApplied: unchangedSince } = this.#metadata;',
        replace: 'const unchangedSince = logIndex(Number.MAX_SAFE_INTEGER);',
      },
    ],
  },
  {
    name: 'RebalanceNeverEnds',
    rule: 'groups',
    what: 'members are told to join again although all of them have',
    focus: 'replacedCoordinator',
    foundBy: ['Progress'],
    seeds: 30,
    knownSeed: 7,
    changes: [
      {
        file: GROUP,
        find: "return this.#state === 'PreparingRebalance' ? 'REBALANCING' : null;",
        replace: "return this.#state !== 'Empty' ? 'REBALANCING' : null;",
      },
    ],
  },
  {
    name: 'MembersNotRestored',
    rule: 'groups',
    what: 'a new coordinator does not know the members',
    focus: 'replacedCoordinator',
    foundBy: ['MembersSurvive'],
    seeds: 40,
    knownSeed: 2,
    changes: [
      {
        file: 'node/coordinators/groups/coordinatedGroup.ts',
        find: 'groupRecordOf(metadata, name), members',
        replace: 'groupRecordOf(metadata, name), members: null',
      },
    ],
  },
  {
    name: 'JoinedBeforeStored',
    rule: 'groups',
    what: 'a member learns of a generation that the next coordinator may not know',
    focus: 'replacedCoordinator',
    foundBy: ['MembersSurvive'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/coordinators/groups/groupCoordinator.ts',
        find: 'if (!loaded.isClosed) await loaded.whenStored;',
        replace: '',
      },
    ],
  },
  {
    name: 'ActiveGroupExpires',
    rule: 'groups',
    what: 'a group that has become active again loses its offsets',
    focus: 'replacedCoordinator',
    foundBy: ['GroupPositions'],
    seeds: 40,
    knownSeed: 8,
    changes: [
      {
        file: 'node/state/handlers/idleGroups.ts',
        find: 'if (!isIdleSince(state, group, unchangedSince)) continue;',
        replace: '',
      },
    ],
  },
];
