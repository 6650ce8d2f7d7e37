/**
 * The specification sends a probe for each read, and the code numbers its rounds of heartbeats. A
 * round stands for the probe of the last read that had begun when the round was first sent.
 */
import type { PendingRead } from '../../../node/raft/raft.ts';
import { shifted, type Part } from './state.ts';
import { headerOf, type Call } from './transitions.ts';

type Read = Omit<PendingRead, 'round'>;

function answersOf({ event, output }: Call): Read[] {
  // That is another leader's answer, which this server only passes on.
  if (event.type === 'Receive' && event.message.type === 'ReadIndexResponse') return [];
  return [
    ...output.readStates.map((read) => ({ ...read, from: null })),
    ...output.messages.flatMap(({ to, message }) =>
      message.type === 'ReadIndexResponse' ? [{ ...message, from: to }] : [],
    ),
  ];
}

/** The reads of one term. */
export class TermReads {
  readonly #nextId: () => number;
  /** The ids of reads that have begun and are not answered, oldest first. */
  readonly #open = new Map<Read, number>();
  readonly #probeOfRound = new Map<number, number | undefined>();
  #lastId: number | undefined;

  constructor(nextId: () => number) {
    this.#nextId = nextId;
  }

  atLeader(call: Call): Part[] {
    const parts: Part[] = [];
    const start = (index: number): number => {
      const id = this.#nextId();
      this.#lastId = id;
      parts.push({ step: { action: 'StartRead', sent: { id, index: shifted(index) } } });
      return id;
    };
    for (const read of call.raft.reads)
      if (read.index !== null && !this.#open.has(read)) this.#open.set(read, start(read.index));
    for (const answer of answersOf(call)) {
      if (answer.index === null) continue;
      const id = this.#close(answer) ?? start(answer.index);
      parts.push({ step: { action: 'ServeRead', read: { id, index: shifted(answer.index) } } });
    }
    for (const { message } of call.output.messages)
      if (message.type === 'AppendEntries' && !this.#probeOfRound.has(message.round))
        this.#probeOfRound.set(message.round, this.#lastId);
    return parts;
  }

  /** The response may wait for a sync, which to the specification is a delay in the network. */
  atFollower({ event, raft }: Call): Part[] {
    if (event.type !== 'Receive' || event.message.type !== 'AppendEntries') return [];
    const id = this.#probeOfRound.get(event.message.round);
    if (id === undefined || event.message.term !== raft.currentTerm) return [];
    const got = { ...headerOf(event.from, event.message), id };
    return [{ step: { action: 'HandleReadProbe', got } }];
  }

  #close({ from, context }: Read): number | undefined {
    for (const [read, id] of this.#open) {
      if (read.from !== from || read.context !== context) continue;
      this.#open.delete(read);
      return id;
    }
    return undefined;
  }
}
