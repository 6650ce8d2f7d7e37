/** Histories of one writer whose payloads are the numbers 0, 1, 2 and so on. */
import { UNKNOWN_RECORD } from './history.ts';
import type { History, Outcome, ReadRecord, Reader } from './history.ts';

/** @param sentCount - How many numbers had been sent when this one arrived. */
export function parseNumber(text: string, sentCount = Infinity): ReadRecord {
  const isSent = /^(0|[1-9]\d*)$/.test(text) && Number(text) < sentCount;
  return isSent
    ? { type: 'record', writer: 0, sequence: Number(text) }
    : { type: 'record', ...UNKNOWN_RECORD, text };
}

/** Builds a history in which every reader must receive all of `count` numbers. */
export function buildHistory(topic: string, count: number, readers: readonly Reader[]): History {
  const outcomes = new Array<Outcome>(count).fill('acknowledged');
  return { topic, writers: [{ id: 0, outcomes }], readers };
}
