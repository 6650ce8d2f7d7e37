/** Finds the anomalies in a history. Pure. */
import { assertDefined } from '../../base/assert.ts';
import { Findings } from './findings.ts';
import type { Finding } from './findings.ts';
import { hashPrefix, isAcknowledged, listRecords } from './history.ts';
import type { History, Prefix, ReadRecord, Reader, RecordId, Writer } from './history.ts';
import { ReaderCheck, describeRecord } from './readerCheck.ts';

interface Log {
  readonly records: readonly ReadRecord[];
  readonly writers: ReadonlyMap<number, Writer>;
}

export function checkHistory(history: History): Finding[] {
  const { readers, prefixes = [] } = history;
  const log: Log = {
    records: listRecords(assertDefined(readers[0], 'A history has a reader').events),
    writers: new Map(history.writers.map((writer) => [writer.id, writer])),
  };
  const hashed = readers.find(({ batchesHash }) => batchesHash !== undefined);
  const ofReaders = readers.flatMap((reader) => {
    const findings = new Findings(reader.name, reader.allowed);
    if (reader.isCursor === true) checkCursor(reader, log, findings);
    else new ReaderCheck(history, findings).run(reader.events);
    if (hashed && reader.batchesHash !== undefined && reader.batchesHash !== hashed.batchesHash)
      findings.add('diverged', `its batches differ from those of ${hashed.name}`);
    return findings.all;
  });
  return [...ofReaders, ...prefixes.flatMap((prefix) => checkPrefix(prefix, log))];
}

/**
 * Counts the records that were stored when the last writer ended. A node keeps trying a write that
 * its client has given up, so such records may follow after the consumers have ended.
 */
function countSettled({ records, writers }: Log): number {
  const isSettled = (record: RecordId): boolean => {
    const writer = writers.get(record.writer);
    if (writer === undefined || writer.isIdempotent === true) return true;
    return isAcknowledged(writer.outcomes[record.sequence]);
  };
  return records.findLastIndex(isSettled) + 1;
}

function checkPrefix({ name, count, hash }: Prefix, log: Log): Finding[] {
  const findings = new Findings(name);
  const unreadCount = countSettled(log) - count;
  if (hash !== hashPrefix(name, log.records.slice(0, count)).hash)
    findings.add('diverged', `its ${count} records differ from the log's`);
  else if (unreadCount > 0) findings.add('skipped', `it ended after ${count} records`, unreadCount);
  return findings.all;
}

/** A cursor may skip one record for each response that was lost before. */
function checkCursor({ events }: Reader, log: Log, findings: Findings): void {
  const toKey = ({ writer, sequence }: RecordId): string => `${writer}/${sequence}`;
  const indexes = new Map(log.records.map((record, index) => [toKey(record), index]));
  let next = 0;
  let excusedCount = 0;
  const skipTo = (index: number): void => {
    const count = index - next - excusedCount;
    if (count > 0) findings.add('skipped', `from record ${next} of the log to ${index}`, count);
    excusedCount = Math.max(0, -count);
  };
  for (const event of events) {
    if (event.type === 'unanswered') excusedCount += event.count;
    if (event.type !== 'record') continue;
    const index = indexes.get(toKey(event));
    if (index === undefined) {
      findings.add('diverged', `${describeRecord(event)} is not in the log`);
    } else if (index < next) {
      findings.add('redelivered', describeRecord(event));
    } else {
      skipTo(index);
      next = index + 1;
    }
  }
  skipTo(countSettled(log));
}
