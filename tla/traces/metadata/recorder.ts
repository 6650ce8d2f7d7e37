/** Watches a simulated Raft cluster, and writes down its steps as actions of Metadata.tla. */
import { assertDefined } from '../../../base/assert.ts';
import type { LogWrite } from '../../../node/raft/events.ts';
import type { Checker, StepView } from '../../../node/raft/testing/simCluster.ts';
import type { SimServer } from '../../../node/raft/testing/simServer.ts';
import type { ServerId } from '../../../node/raft/types.ts';
import type { Step } from '../types.ts';
import { TermReads } from './reads.ts';
import { sends } from './sends.ts';
import { changesOf, INITIAL_STATE, nameOf, shifted, stateOf, syncedOf } from './state.ts';
import type { Part, ServerState } from './state.ts';
import { candidacy, hasLed, leadership, membershipOf, receipt, retreat } from './transitions.ts';
import type { Call } from './transitions.ts';

export class Recorder implements Checker {
  readonly name = 'Recorder';
  readonly steps: Step[] = [];
  /** Each server after its last recorded step. */
  readonly #states = new Map<ServerId, ServerState>();
  /** For each element of the specification's disk queue, the id of the write that it is part of. */
  readonly #queues = new Map<ServerId, number[]>();
  /** Steps that only send. The specification's network repeats messages automatically. */
  readonly #sent = new Set<string>();
  readonly #readsByTerm = new Map<number, TermReads>();
  #readCount = 0;

  onStep({ server, raft, event, output }: StepView): void {
    const before = this.#stateOf(server);
    const after = stateOf(server, raft, output.hardState ?? server.durable.hardState);
    const call: Call = { raft, event, output, before, after };
    const reads = this.#readsOf(after.term);
    const parts = [
      ...this.#partsOfEvent(server, call),
      ...candidacy(call),
      ...(hasLed(call) ? [...leadership(call), ...reads.atLeader(call)] : reads.atFollower(call)),
      ...retreat(call),
      ...sends(call),
    ];
    this.#record(server, parts, after);
    for (const write of output.writes) this.#enqueue(server, write, before);
  }

  onCrashed(server: SimServer, surviving: readonly LogWrite[]): void {
    const parts = this.#persist(server, surviving.at(-1)?.writeId ?? 0);
    this.#record(server, parts, { ...this.#stateOf(server), ...syncedOf(server) });
    this.#queues.delete(server.id);
  }

  /** The specification's Crash includes the boot. */
  onRestarted(server: SimServer): void {
    const raft = assertDefined(server.raft, 'The server runs');
    const step = { action: 'Crash', ...membershipOf(raft) };
    this.#record(server, [{ step, sets: {} }], stateOf(server, raft, server.durable.hardState));
  }

  onDiskLost(server: SimServer): void {
    const step = { action: 'LoseDisk' };
    this.#record(server, [{ step, sets: {} }], { ...INITIAL_STATE, role: 'Stopped' });
  }

  #partsOfEvent(server: SimServer, call: Call): Part[] {
    const { event, before, after, raft } = call;
    if (event.type === 'Receive') return receipt(call, event.from, event.message);
    if (event.type === 'Persisted') return this.#persist(server, event.writeId);
    if (event.type === 'SnapshotTaken' && after.snapshot !== before.snapshot)
      return [{ step: { action: 'TakeSnapshot' }, sets: {} }];
    if (event.type !== 'SnapshotPersisted') return [];
    this.#queues.delete(server.id);
    return [{ step: { action: 'PersistSnapshot', ...membershipOf(raft) }, sets: {} }];
  }

  #enqueue({ id }: SimServer, write: LogWrite, before: ServerState): void {
    const kept = shifted(write.prevIndex);
    const truncations = kept < before.lastIndex ? 1 : 0;
    const length = truncations + shifted(write.prevIndex + write.entries.length) - kept;
    const added = Array.from({ length }, () => write.writeId);
    this.#queues.set(id, [...(this.#queues.get(id) ?? []), ...added]);
  }

  #persist(server: SimServer, writeId: number): Part[] {
    const queue = this.#queues.get(server.id) ?? [];
    const count = queue.filter((each) => each <= writeId).length;
    queue.splice(0, count);
    return count === 0 ? [] : [{ step: { action: 'Persist', count }, sets: syncedOf(server) }];
  }

  #record(server: SimServer, parts: readonly Part[], observed: ServerState): void {
    const last = parts.findLast(({ sets }) => sets !== undefined);
    if (last === undefined && changesOf(this.#stateOf(server), observed) !== null)
      this.#push(server, { action: 'Unexplained' }, observed);
    for (const part of parts) {
      if (part.sets === undefined && this.#isRepeated(server, part.step)) continue;
      const state = part === last ? observed : { ...this.#stateOf(server), ...part.sets };
      this.#push(server, part.step, state);
    }
  }

  #isRepeated({ id }: SimServer, step: Step): boolean {
    const key = JSON.stringify([id, step]);
    const isRepeated = this.#sent.has(key);
    this.#sent.add(key);
    return isRepeated;
  }

  #push(server: SimServer, step: Step, state: ServerState): void {
    const sets = changesOf(this.#stateOf(server), state);
    this.steps.push({ server: nameOf(server.id), ...step, ...(sets === null ? {} : { sets }) });
    this.#states.set(server.id, state);
  }

  #stateOf({ id }: SimServer): ServerState {
    return this.#states.get(id) ?? INITIAL_STATE;
  }

  #readsOf(term: number): TermReads {
    return this.#readsByTerm.getOrInsertComputed(
      term,
      () => new TermReads(() => (this.#readCount += 1)),
    );
  }
}
