/**
 * Steers a cluster into Figure 8 of the Raft paper: entries of an old term reach a majority, and
 * the next leader still overwrites them. Random faults need about a hundred seeds to get there.
 * The seed picks the cluster size, the roles, the number of entries and the order of messages.
 */
import { assertDefined } from '../../../base/assert.ts';
import { between, pick, SeededRandom } from '../../../base/system/random.ts';
import { decodeMessage } from '../messageCodec.ts';
import type { Raft } from '../raft.ts';
import type { ServerId } from '../types.ts';
import { allCheckers } from './checkers/all.ts';
import { idOf, SimCluster, Violation } from './simCluster.ts';
import type { Packet } from './simCluster.ts';

const PHASE_STEPS_MAX = 5000;

/**
 * Runs the scenario. Its faults do not depend on what the servers commit.
 * @returns The term of the disputed entry, and the term at its index on each server in the end.
 * @throws {Violation} when a property does not hold.
 */
export function runFigure8(seed: number): { oldTerm: number; finalTerms: (number | null)[] } {
  const random = new SeededRandom(seed);
  const voters = Array.from({ length: pick(random, [3, 5]) }, (_, index) => index + 1);
  const cluster = new SimCluster({
    seed: random.uint32(),
    voters,
    checkers: allCheckers(),
    persistAtOnce: true,
    // One entry per message, so that old entries can arrive without the new leader's no-op.
    raftOptions: { appendBytesMax: 1, heartbeatTicks: 1, electionTicksMin: 4, electionTicksMax: 8 },
  });
  const ids = voters.map(idOf);
  const first = pick(random, ids);
  const rival = pick(
    random,
    ids.filter((id) => id !== first),
  );
  const others = ids.filter((id) => id !== first && id !== rival);
  const lastIndexOf = (id: ServerId): number => raftOf(cluster, id).trail.lastIndex;
  const haveCommitted = (index: number): boolean =>
    ids.every((id) => raftOf(cluster, id).commitIndex >= index);

  // (a) The first leader appends entries that reach nobody.
  elect(cluster, first);
  runUntil(cluster, () => haveCommitted(lastIndexOf(first)));
  cluster.propose(first, between(random, 1, 4));
  const { lastIndex: index, lastTerm: oldTerm } = raftOf(cluster, first).trail;

  // (b) The rival appends its own entries at the same indexes, which also reach nobody.
  replaceLeader(cluster, first, rival);
  cluster.propose(rival, index - lastIndexOf(rival) + 1);

  // (c) The first leader returns and replicates its old entries, but none of its new term.
  replaceLeader(cluster, rival, first);
  const { progress } = raftOf(cluster, first);
  runUntil(
    cluster,
    () => others.every((id) => progress.get(id)?.matchIndex === index),
    ({ bytes }) => {
      const { message } = decodeMessage(bytes);
      if (message.type !== 'AppendEntries') return false;
      return message.entries.some((entry) => entry.term > oldTerm);
    },
  );

  // (d) The rival wins, because its last term is higher, and overwrites them.
  replaceLeader(cluster, first, rival);
  cluster.restart(first);
  runUntil(cluster, () => haveCommitted(index));
  return { oldTerm, finalTerms: ids.map((id) => raftOf(cluster, id).trail.termAt(index)) };
}

function raftOf(cluster: SimCluster, id: ServerId): Raft {
  return assertDefined(cluster.server(id).raft ?? undefined, `${id} is running`);
}

function replaceLeader(cluster: SimCluster, old: ServerId, next: ServerId): void {
  cluster.crash(old);
  cluster.packets = [];
  cluster.restart(next);
  elect(cluster, next);
}

/** The network loses the vote requests of all other servers. */
function elect(cluster: SimCluster, id: ServerId): void {
  runUntil(
    cluster,
    () => cluster.leader()?.id === id,
    ({ from, bytes }) => from !== id && decodeMessage(bytes).message.type === 'RequestVote',
  );
}

/** Delivers messages in random order. Time passes when none is left. */
function runUntil(
  cluster: SimCluster,
  isDone: () => boolean,
  isLost: (packet: Packet) => boolean = () => false,
): void {
  for (let step = 0; step < PHASE_STEPS_MAX; step += 1) {
    if (isDone()) return;
    if (cluster.packets.length === 0) {
      for (const id of cluster.servers.keys()) cluster.run(id, { type: 'Tick' });
      continue;
    }
    const packet = pick(cluster.random, cluster.packets);
    cluster.packets = cluster.packets.filter((other) => other !== packet);
    if (!isLost(packet)) cluster.deliver(packet);
  }
  throw new Violation('Progress', `a phase of Figure 8 took over ${PHASE_STEPS_MAX} steps`);
}
