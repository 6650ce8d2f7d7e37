/** Compares what one reader received with what the writers were told. Pure. */
import type { Findings } from './findings.ts';
import { isAcknowledged } from './history.ts';
import type { History, Outcome, ReadEvent, ReadRecord, RecordId, Writer } from './history.ts';

class Partition {
  readonly byOffset: (RecordId | undefined)[] = [];
  /** By writer, the highest sequence number among the records that must be in order. */
  readonly highestSequences = new Map<number, number>();
  /** By member, the offset after its last record. */
  readonly memberOffsets = new Map<number | undefined, number>();
  nextOffset = 0;
  committedOffset = 0;
}

interface TrackedWriter extends Writer {
  /** By sequence number, 1 if the record has arrived. */
  readonly arrived: Uint8Array;
}

export function describeRecord(record: Omit<ReadRecord, 'type'>): string {
  const { writer, sequence, text, partition = 0, offset } = record;
  const what = writer < 0 ? `payload "${text ?? '?'}"` : `record ${sequence} of writer ${writer}`;
  return offset === undefined ? what : `${what} at ${partition}/${offset}`;
}

export class ReaderCheck {
  readonly #writers = new Map<number, TrackedWriter>();
  readonly #partitions: Partition[] = [];
  readonly #deleted: { readonly from: number; readonly to: number }[] = [];
  readonly #isOffsetSequence: boolean;
  readonly #findings: Findings;

  constructor({ writers, isOffsetSequence = false }: History, findings: Findings) {
    for (const writer of writers)
      this.#writers.set(writer.id, { ...writer, arrived: new Uint8Array(writer.outcomes.length) });
    this.#isOffsetSequence = isOffsetSequence;
    this.#findings = findings;
  }

  run(events: readonly ReadEvent[]): void {
    for (const event of events) {
      switch (event.type) {
        case 'record':
          if (this.#checkOffset(event)) this.#checkRecord(event);
          break;
        case 'deleted':
          this.#skipDeleted(event.from, event.to);
          break;
        case 'committed':
          this.#partition(event.partition).committedOffset = event.offset;
          break;
        case 'allow':
          this.#findings.allowed = event.allowed;
          break;
        case 'unanswered': // excuses only a cursor
          break;
      }
    }
    for (const writer of this.#writers.values()) this.#findMissing(writer);
  }

  #partition(index = 0): Partition {
    return (this.#partitions[index] ??= new Partition());
  }

  #skipDeleted(from: number, to: number): void {
    const partition = this.#partition();
    if (from !== partition.nextOffset || to <= from)
      this.#findings.add('gap', `${from}..${to} reported as deleted at ${partition.nextOffset}`);
    partition.nextOffset = to;
    this.#deleted.push({ from, to });
  }

  /** @returns false if the record's offset has arrived before. */
  #checkOffset(record: ReadRecord): boolean {
    const { offset, member } = record;
    if (offset === undefined) return true;
    const partition = this.#partition(record.partition);
    const { byOffset, nextOffset, committedOffset, memberOffsets } = partition;
    const isContinued = memberOffsets.get(member) === offset;
    memberOffsets.set(member, offset + 1);
    const earlier = byOffset[offset];
    if (earlier === undefined) {
      if (offset !== nextOffset) {
        const anomaly = offset > nextOffset ? 'gap' : 'reordered';
        this.#findings.add(anomaly, `${describeRecord(record)}, expected offset ${nextOffset}`);
      }
      byOffset[offset] = record;
      partition.nextOffset = Math.max(nextOffset, offset + 1);
      return true;
    }
    if (earlier.writer !== record.writer || earlier.sequence !== record.sequence) {
      this.#findings.add('diverged', `${describeRecord(record)}, and ${describeRecord(earlier)}`);
    } else if (offset < committedOffset && !isContinued) {
      // A member whose session has expired continues until it learns that. None may start here.
      this.#findings.add('rewound', `${describeRecord(record)}, committed ${committedOffset}`);
    } else {
      this.#findings.add('redelivered', describeRecord(record));
    }
    return false;
  }

  #checkRecord(record: ReadRecord): void {
    const writer = this.#writers.get(record.writer);
    const outcome = writer?.outcomes[record.sequence];
    if (writer === undefined || outcome === undefined) {
      this.#findings.add('corrupt', describeRecord(record));
    } else if (outcome === 'aborted') {
      this.#findings.add('aborted', describeRecord(record));
    } else if (writer.arrived[record.sequence] === 1) {
      this.#findings.add('duplicate', describeRecord(record));
    } else {
      writer.arrived[record.sequence] = 1;
      if (writer.isIdempotent === true || isAcknowledged(outcome)) this.#checkOrder(record);
      this.#expectOffset(record, outcome);
      if (this.#isOffsetSequence) this.#expectOffset(record, record.sequence);
    }
  }

  #checkOrder(record: ReadRecord): void {
    const { highestSequences } = this.#partition(record.partition);
    const highest = highestSequences.get(record.writer) ?? -1;
    if (record.sequence > highest) highestSequences.set(record.writer, record.sequence);
    else this.#findings.add('reordered', `${describeRecord(record)} follows record ${highest}`);
  }

  #expectOffset(record: ReadRecord, expected: Outcome): void {
    if (typeof expected === 'number' && expected !== (record.offset ?? expected))
      this.#findings.add('moved', `${describeRecord(record)}, expected offset ${expected}`);
  }

  #findMissing({ id, outcomes, arrived, isIdempotent = false }: TrackedWriter): void {
    const first = arrived.indexOf(1);
    const last = arrived.lastIndexOf(1);
    const range = last < 0 ? 'none arrived' : `arrivals span ${first}..${last}`;
    for (const [sequence, outcome] of outcomes.entries()) {
      if (arrived[sequence] === 1 || outcome === 'aborted' || this.#isDeleted(outcome)) continue;
      const example = `${describeRecord({ writer: id, sequence })} (${range})`;
      if (isAcknowledged(outcome)) this.#findings.add('lost', example);
      else if (isIdempotent && sequence < last) this.#findings.add('skipped', example);
    }
  }

  #isDeleted(outcome: Outcome): boolean {
    if (typeof outcome !== 'number') return false;
    return this.#deleted.some(({ from, to }) => from <= outcome && outcome < to);
  }
}
