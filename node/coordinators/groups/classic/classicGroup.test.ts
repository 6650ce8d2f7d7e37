/** Rebalances, timeouts and static membership in the classic protocol. */
import { describe, expect, test } from '@jest/globals';
import { SeededRandom, between, chance, pick } from '../../../../base/system/random.ts';
import type { Random } from '../../../../base/system/random.ts';
import { effort } from '../../../../base/testing/effort.ts';
import { ManualClock } from '../../../../base/testing/manualClock.ts';
import { ClassicGroup, NEW_MEMBER_MS_MAX } from './classicGroup.ts';
import { GROUP_INITIAL_DELAY_MS } from '../../../../base/cluster/limits.ts';
import { testSeeds } from '../../../../base/testing/seeds.ts';
import type { JoinRequest, JoinResult, Joined, SyncResult } from './messages.ts';
import { MEMBERS_MAX } from './validation.ts';

const SESSION_MS = 10_000;
const REBALANCE_MS = 60_000;

function protocolOf(name: string, ...bytes: readonly number[]) {
  return { name, metadata: Uint8Array.from(bytes) };
}

const JOIN: JoinRequest = {
  memberId: '',
  instanceId: null,
  clientId: 'app',
  clientAddress: 'somewhere',
  sessionTimeoutMs: SESSION_MS,
  rebalanceTimeoutMs: REBALANCE_MS,
  protocolType: 'consumer',
  protocols: [protocolOf('range', 1)],
  requiresKnownMemberId: false,
  supportsSkipAssignment: true,
};

function stage() {
  const clock = new ManualClock();
  const memory = { usedBytes: 0 };
  let idCount = 0;
  const newMemberId = (prefix: string): string => `${prefix}-${(idCount += 1)}`;
  const group = new ClassicGroup({
    clock,
    initialDelayMs: GROUP_INITIAL_DELAY_MS,
    newMemberId,
    memory,
    onChange: () => undefined,
    isThrottled: () => false,
  });
  const joining = (request: Partial<JoinRequest> = {}): JoinResult[] => {
    const responses: JoinResult[] = [];
    group.join({ ...JOIN, ...request }, (response) => void responses.push(response));
    return responses;
  };
  const syncing = (
    joined: Joined,
    assigned: Readonly<Record<string, number>> = {},
  ): SyncResult[] => {
    const responses: SyncResult[] = [];
    const entries = Object.entries(assigned).map(
      ([id, byte]) => [id, Uint8Array.of(byte)] as const,
    );
    const request = { ...joined, instanceId: null, assignments: new Map(entries) };
    group.sync(request, (response) => void responses.push(response));
    return responses;
  };
  return { clock, memory, group, joining, syncing };
}

function joinedOf([response]: readonly JoinResult[]): Joined {
  if (response?.problem !== null) throw new Error(`It has not joined: ${JSON.stringify(response)}`);
  return response;
}

/** A group of two, in its first generation. */
function pair(second: Partial<JoinRequest> = {}) {
  const at = stage();
  const responses = [at.joining(), at.joining(second)] as const;
  at.clock.advance(2 * GROUP_INITIAL_DELAY_MS);
  const leader = joinedOf(responses[0]);
  const other = joinedOf(responses[1]);
  const assigned = { [leader.memberId]: 1, [other.memberId]: 2 };
  const synced = [at.syncing(other), at.syncing(leader, assigned)] as const;
  return { ...at, leader, other, synced };
}

const claimOf = ({ memberId, generation }: Joined) => ({ memberId, generation, instanceId: null });

describe('a group', () => {
  test('gathers its first members, and each gets what the leader assigns', () => {
    const { group, leader, other, synced } = pair();
    expect([leader.generation, other.generation]).toEqual([1, 1]);
    expect(leader.members.map(({ memberId }) => memberId)).toEqual(['app-1', 'app-2']);
    expect([leader.leaderId, other.leaderId, other.members]).toEqual(['app-1', 'app-1', []]);
    const assigned = synced.map(
      ([response]) => response?.problem === null && response.assignment[0],
    );
    expect(assigned).toEqual([2, 1]);
    expect(group.describe()).toMatchObject({ state: 'Stable', protocol: 'range' });
    expect(group.heartbeat(claimOf(other))).toBeNull();
  });

  test('gives a new member its id first, and waits for it for a session only', () => {
    const { clock, group, joining } = stage();
    const [response] = joining({ requiresKnownMemberId: true });
    expect(response).toEqual({ problem: 'MEMBER_ID_REQUIRED', memberId: 'app-1' });
    expect(group.isEmpty).toBe(false);
    const again = joining({ requiresKnownMemberId: true, memberId: 'app-1' });
    clock.advance(2 * GROUP_INITIAL_DELAY_MS);
    expect(joinedOf(again).memberId).toBe('app-1');
    joining({ requiresKnownMemberId: true });
    clock.advance(SESSION_MS);
    expect(joining({ memberId: 'app-2' })).toEqual([
      { problem: 'UNKNOWN_MEMBER', memberId: 'app-2' },
    ]);
  });

  test('rebalances when a member joins, and rejects the old generation', () => {
    const { group, leader, other, joining, syncing } = pair();
    const third = joining();
    expect(group.heartbeat(claimOf(leader))).toBe('REBALANCING');
    expect(group.validateOffsetCommit(claimOf(leader))).toBeNull();
    const again = [joining({ memberId: leader.memberId }), joining({ memberId: other.memberId })];
    expect(again.map((responses) => joinedOf(responses).generation)).toEqual([2, 2]);
    expect(joinedOf(third).generation).toBe(2);
    expect(group.heartbeat(claimOf(other))).toBe('ILLEGAL_GENERATION');
    expect(group.validateOffsetCommit(claimOf(other))).toBe('ILLEGAL_GENERATION');
    expect(syncing(other)).toEqual([{ problem: 'ILLEGAL_GENERATION' }]);
    expect(group.validateOffsetCommit({ ...claimOf(other), generation: 2 })).toBe('REBALANCING');
  });

  test('removes a member that is silent, and one that leaves', () => {
    const { clock, group, leader, other, joining } = pair();
    clock.advance(SESSION_MS / 2);
    expect(group.heartbeat(claimOf(leader))).toBeNull();
    clock.advance(SESSION_MS / 2);
    expect(group.heartbeat(claimOf(other))).toBe('UNKNOWN_MEMBER');
    expect(group.heartbeat(claimOf(leader))).toBe('REBALANCING');
    expect(joinedOf(joining({ memberId: leader.memberId })).members).toHaveLength(1);
    const claims = [leader, other].map(claimOf);
    expect(group.leave(claims)).toEqual([null, 'UNKNOWN_MEMBER']);
    expect([group.isEmpty, group.describe().state]).toEqual([true, 'Empty']);
  });

  test('removes members that do not rejoin or never sync', () => {
    const { clock, group, other, joining } = pair();
    const rejoined = joining({ memberId: other.memberId, protocols: [protocolOf('range', 7)] });
    for (let ms = 0; ms < REBALANCE_MS; ms += SESSION_MS / 2) {
      group.heartbeat({ memberId: 'app-1', instanceId: null, generation: 1 });
      clock.advance(SESSION_MS / 2);
    }
    const joined = joinedOf(rejoined);
    expect([joined.leaderId, joined.members.length]).toEqual(['app-2', 1]);
    for (let ms = 0; ms < REBALANCE_MS; ms += SESSION_MS / 2) {
      group.heartbeat(claimOf(joined));
      clock.advance(SESSION_MS / 2);
    }
    expect(group.isEmpty).toBe(true);
  });

  test('removes a static member that hangs while it awaits its assignment', () => {
    const { clock, group, joining, syncing } = stage();
    const responses = [joining(), joining({ instanceId: 'one' })] as const;
    clock.advance(2 * GROUP_INITIAL_DELAY_MS);
    syncing(joinedOf(responses[1]));
    clock.advance(SESSION_MS / 2);
    group.heartbeat(claimOf(joinedOf(responses[0]))); // the leader's last sign of life
    clock.advance(3 * REBALANCE_MS);
    expect(group.isEmpty).toBe(true);
  });

  test('keeps the assignment of a restarted static member, and fences its predecessor', () => {
    const { group, other, joining, syncing } = pair({ instanceId: 'one' });
    expect(other.memberId).toBe('one-2');
    const back = joinedOf(joining({ instanceId: 'one' }));
    expect([back.generation, back.memberId, back.isAssigned]).toEqual([1, 'one-3', false]);
    const [share] = syncing(back);
    expect(share).toMatchObject({ problem: null, assignment: Uint8Array.of(2) });
    const old = { ...claimOf(other), instanceId: 'one' };
    expect(group.heartbeat(old)).toBe('FENCED_INSTANCE');
    expect(group.leave([{ memberId: '', instanceId: 'one' }])).toEqual([null]);
  });

  test('selects the most preferred protocol that all members support', () => {
    const { clock, joining } = stage();
    const a = protocolOf('a');
    const b = protocolOf('b');
    const c = protocolOf('c');
    const first = joining({ protocols: [c, a, b] });
    joining({ protocols: [b, a] });
    joining({ protocols: [b, a] });
    const rejection = { problem: 'INCONSISTENT_PROTOCOL', memberId: '' };
    expect(joining({ protocols: [c] })).toEqual([rejection]);
    expect(joining({ protocolType: 'connect' })).toEqual([rejection]);
    expect(joining({ protocols: Array.from({ length: 101 }, () => a) })).toEqual([rejection]);
    clock.advance(2 * GROUP_INITIAL_DELAY_MS);
    expect(joinedOf(first).protocol).toBe('b');
  });

  test('limits members and memory, and releases all memory', () => {
    const { clock, group, memory, joining } = stage();
    const full = [{ problem: 'FULL', memberId: '' }];
    const large = { name: 'range', metadata: new Uint8Array(65 * 1024 * 1024) };
    expect(joining({ protocols: [large] })).toEqual(full);
    expect(joining({ instanceId: 'x'.repeat(65 * 1024 * 1024) })).toEqual(full);
    for (let count = 0; count < MEMBERS_MAX; count += 1) joining({ requiresKnownMemberId: true });
    expect(joining()).toEqual(full);
    clock.advance(SESSION_MS);
    const waiting = joining();
    group.stop();
    expect(waiting).toEqual([{ problem: 'NOT_COORDINATOR', memberId: expect.any(String) }]);
    expect([memory.usedBytes, clock.timerCount]).toEqual([0, 0]);
  });
});

const PARTITIONS = [0, 1, 2, 3, 4];

/** A client that keeps to the protocol, but may hang at any time. */
class Client {
  readonly #at: ReturnType<typeof stage>;
  readonly #random: Random;
  readonly #owners: Map<string, Client>;
  #memberId = '';
  #generation = -1;
  #isWaiting = false;
  #attempt = 0;
  /** It hung before it could sync. */
  #late: Joined | null = null;
  share: readonly number[] = [];
  hangsUntilMs = 0;
  isGone = false;

  constructor(at: ReturnType<typeof stage>, random: Random, owners: Map<string, Client>) {
    this.#at = at;
    this.#random = random;
    this.#owners = owners;
  }

  /** What a client does now and then. */
  act(): void {
    const isHanging = this.#at.clock.monotonicMs() < this.hangsUntilMs;
    if (this.isGone || this.#isWaiting || isHanging) return;
    const late = this.#late;
    this.#late = null;
    if (late !== null) this.#sync(late);
    else if (this.#generation < 0) this.#join();
    else this.#heard(this.#at.group.heartbeat(this.claim));
  }

  get claim() {
    return { memberId: this.#memberId, generation: this.#generation, instanceId: null };
  }

  leave(): void {
    this.isGone = true;
    if (chance(this.#random, 0.5)) this.#at.group.leave([this.claim]);
  }

  #heard(problem: string | null): void {
    if (problem === null) return;
    if (problem === 'UNKNOWN_MEMBER') this.#memberId = '';
    this.#generation = -1;
    this.share = [];
  }

  #join(): void {
    this.#isWaiting = true;
    const attempt = (this.#attempt += 1);
    const requiresKnownMemberId = chance(this.#random, 0.5);
    const request = { ...JOIN, memberId: this.#memberId, requiresKnownMemberId };
    this.#at.group.join(request, (response) => {
      if (attempt !== this.#attempt || this.isGone) return;
      this.#isWaiting = false;
      this.#memberId = response.memberId;
      if (response.problem !== null) this.#heard(response.problem);
      else if (this.#at.clock.monotonicMs() < this.hangsUntilMs) this.#late = response;
      else this.#sync(response);
    });
  }

  #sync(joined: Joined): void {
    this.#isWaiting = true;
    const assigned = new Map(joined.members.map(({ memberId }) => [memberId, [] as number[]]));
    for (const partition of joined.members.length === 0 ? [] : PARTITIONS) {
      assigned.get(pick(this.#random, joined.members).memberId)?.push(partition);
    }
    const assignments = new Map([...assigned].map(([id, share]) => [id, Uint8Array.from(share)]));
    this.#at.group.sync({ ...joined, instanceId: null, assignments }, (response) => {
      this.#isWaiting = false;
      if (response.problem !== null) {
        this.#heard(response.problem);
        return;
      }
      this.#generation = joined.generation;
      this.share = [...response.assignment];
      for (const partition of this.share) {
        const key = `${joined.generation}/${partition}`;
        if ((this.#owners.get(key) ?? this) !== this) throw new Error(`${key} has two owners`);
        this.#owners.set(key, this);
      }
    });
  }
}

test('a partition never has two owners in a generation, and in the end each has one', () => {
  for (const seed of testSeeds(effort(20, 1000))) {
    const random = new SeededRandom(seed);
    const at = stage();
    const owners = new Map<string, Client>();
    const clients: Client[] = [];
    const come = (): void => void clients.push(new Client(at, random, owners));
    come();
    for (let step = 0; step < 200; step += 1) {
      const client = pick(random, clients);
      if (chance(random, 0.05)) come();
      if (chance(random, 0.03)) client.leave();
      if (chance(random, 0.05)) {
        client.hangsUntilMs = at.clock.monotonicMs() + between(random, 0, 3 * SESSION_MS);
      }
      client.act();
      at.clock.advance(between(random, 0, 1000));
    }
    come();
    const settleMs = NEW_MEMBER_MS_MAX + 3 * REBALANCE_MS;
    for (let ms = 0; ms < settleMs; ms += 3000) {
      for (const client of clients) client.act();
      at.clock.advance(3000);
    }
    const staying = clients.filter(({ isGone }) => !isGone);
    const shared = staying.flatMap(({ share }) => share).sort((a, b) => a - b);
    expect([seed, at.group.describe().state, shared]).toEqual([seed, 'Stable', PARTITIONS]);
    expect(staying.map(({ claim }) => at.group.heartbeat(claim))).toEqual(staying.map(() => null));
  }
});
