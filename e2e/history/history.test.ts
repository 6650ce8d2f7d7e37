/** The checker finds each anomaly in a doctored history, and none in a correct one. */
import { describe, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { checkHistory } from './check.ts';
import { hashPrefix } from './history.ts';
import type { Anomaly, History, ReadEvent, Reader, Writer } from './history.ts';
import { judge, loadHistory } from './judge.ts';
import { buildHistory, parseNumber } from './numbers.ts';

type Counts = Partial<Record<Anomaly, number>>;
type Case = [title: string, events: string, expected: Counts];

/** A record is `NUMBER[@OFFSET[@PARTITION[@MEMBER]]]`, by default at its position in the text. */
function parseEvents(text: string): ReadEvent[] {
  return (text.match(/\S+/g) ?? []).map((word, index) => {
    const [head = '', ...rest] = word.split('@');
    const [first = index, second = 0, member = 0] = rest.map(Number);
    if (head === 'deleted') return { type: head, from: first, to: second };
    if (head === 'committed') return { type: head, offset: first, partition: second };
    if (head === 'unanswered') return { type: head, count: 1 };
    return { ...parseNumber(head), offset: first, partition: second, member };
  });
}

function read(text: string, rest: Partial<Reader> = {}): Reader {
  return { name: 'reader', events: parseEvents(text), ...rest };
}

function check(writer: Writer, readers: Reader[], rest: Partial<History> = {}): Counts {
  const findings = checkHistory({ topic: 't', writers: [writer], readers, ...rest });
  return Object.fromEntries(
    findings.filter(({ isAllowed }) => !isAllowed).map(({ anomaly, count }) => [anomaly, count]),
  );
}

const ACK = 'acknowledged';
const PRODUCER: Writer = {
  id: 0,
  isIdempotent: true,
  outcomes: [0, 1, 2, 3, 'unknown', 'unknown'],
};
const PUTS: Writer = { id: 0, outcomes: [ACK, 'unknown', ACK, 'unknown', ACK, 'unknown'] };
const THREE: Writer = { id: 0, outcomes: [ACK, ACK, ACK] };

test.each<Case>([
  ['only the acknowledged records', '0 1 2 3', {}],
  ['all records', '0 1 2 3 4 5', {}],
  ['a lost suffix', '0 1 2', { lost: 1 }],
  ['a lost prefix', '1 2 3', { lost: 1, moved: 3 }],
  ['a lost middle', '0 1 3', { lost: 1, moved: 1 }],
  ['an empty log', '', { lost: 4 }],
  ['a duplicate', '0 1 2 3 3', { duplicate: 1 }],
  ['swapped records', '0 2 1 3', { reordered: 1, moved: 2 }],
  ['swapped unacknowledged records', '0 1 2 3 5 4', { reordered: 1 }],
  ['a hole among unacknowledged records', '0 1 2 3 5', { skipped: 1 }],
  ['a record that was never sent', '0 1 2 3 6', { corrupt: 1 }],
  ['a damaged payload', '0 1 2 x', { corrupt: 1, lost: 1 }],
  ['a missing offset', '0 1 2 3 4@5', { gap: 1 }],
  ['a repeated offset', '0 1 2 3 3@3', { redelivered: 1 }],
  ['a reported deletion', '0 deleted@1@3 3@3', {}],
  ['an unreported deletion', '0 3@3', { gap: 1, lost: 2 }],
  ['a loss after a deletion', 'deleted@0@2 3@3', { gap: 1, lost: 1 }],
  ['a deletion at the wrong offset', '0 deleted@2@3 3@3', { gap: 1, lost: 1 }],
  ['an empty deletion', '0 1 2 3 deleted@4@4', { gap: 1 }],
])('an idempotent producer: %s', (_, events, expected) => {
  expect(check(PRODUCER, [read(events)])).toEqual(expected);
});

test.each<Case>([
  ['only the acknowledged records', '0 2 4', {}],
  ['unacknowledged records in any order', '3 0 2 4 1', {}],
  ['an unacknowledged duplicate', '0 1 2 1 4', { duplicate: 1 }],
  ['a loss', '0 4', { lost: 1 }],
  ['swapped records', '2 0 4', { reordered: 1 }],
])('a writer without retries: %s', (_, events, expected) => {
  expect(check(PUTS, [read(events)])).toEqual(expected);
});

test.each<Case>([
  ['interleaved partitions', '1@0 0@0@1 2@1', {}],
  ['offsets out of order', '0@0 1@2 2@1', { reordered: 1 }],
  ['a duplicate in another partition', '0 1 2 1@0@1', { duplicate: 1 }],
  ['two records at one offset', '0 1 2@1 2@2', { diverged: 1 }],
  ['a redelivery from the committed offset', '0 1 2 committed@2 2@2', {}],
  ['a redelivery before the committed offset', '0 1 2 committed@2 1@1', { rewound: 1 }],
  ['a commit in another partition', '0 1 2 committed@2@1 1@1', {}],
  ['a replaced member that continues', '0@0@0@1 1 2 committed@3 1@1@0@1', {}],
  ['a new member that starts too early', '0@0@0@1 1 2 committed@3 1@1@0@2', { rewound: 1 }],
])('a group: %s', (_, events, expected) => {
  expect(check(THREE, [read(events, { allowed: ['redelivered', 'gap'] })])).toEqual(expected);
});

test.each<Case>([
  ['all records', '0 1 2 3 4 5', {}],
  ['an unread PUT that was not acknowledged', '0 1 2 3 4', {}],
  ['a step back', '0 1 2 1 2 3 4', { redelivered: 2 }],
  ['a skipped record', '0 2 3 4', { skipped: 1 }],
  ['an early end', '0 1 2', { skipped: 2 }],
  ['a record that is not in the log', '0 1 2 3 4 6', { diverged: 1 }],
  ['a skip after a lost response', '0 unanswered 2 3 4', {}],
  ['two skips after one lost response', '0 unanswered 2 4', { skipped: 1 }],
  ['a skip before a lost response', '0 2 3 4 unanswered', { skipped: 1 }],
])('the shared cursor: %s', (_, events, expected) => {
  expect(check(PUTS, [read('0 1 2 3 4 5'), read(events, { isCursor: true })])).toEqual(expected);
});

describe("a consumer's prefix", () => {
  const checkPrefix = (writer: Writer, events: ReadEvent[]): Counts =>
    check(writer, [read('0 1 2 3 4 5')], { prefixes: [hashPrefix('consumer', events)] });

  test.each<Case>([
    ['all records', '0 1 2 3 4 5', {}],
    ['an unread PUT that was not acknowledged', '0 1 2 3 4', {}],
    ['an early end', '0 1 2', { skipped: 2 }],
    ['other records', '0 3 2 1 4', { diverged: 1 }],
    ['another offset', '0 1 2 3 4@5', { diverged: 1 }],
    ['more than the log', '0 1 2 3 4 5 5', { diverged: 1 }],
  ])('%s', (_, events, expected) => {
    expect(checkPrefix(PUTS, parseEvents(events))).toEqual(expected);
  });

  test("must include an idempotent producer's unacknowledged records", () => {
    expect(checkPrefix(PRODUCER, parseEvents('0 1 2 3 4'))).toEqual({ skipped: 1 });
  });

  test('must have the sizes of the records', () => {
    const truncated = parseEvents('0 1 2 3 4 5').map((event) => ({ ...event, sizeBytes: 12 }));
    expect(checkPrefix(PUTS, truncated)).toEqual({ diverged: 1 });
  });
});

test('checks the order of each writer separately', () => {
  const events = [0, 1].flatMap((writer) =>
    ['0', '1', '2'].map((text) => ({ ...parseNumber(text), writer })),
  );
  const readers = [read('', { events })];
  expect(check(THREE, readers, { writers: [THREE, { ...THREE, id: 1 }] })).toEqual({});
  expect(check(THREE, readers)).toEqual({ corrupt: 3 });
});

test('finds an aborted read', () => {
  expect(check({ id: 0, outcomes: [ACK, 'aborted'] }, [read('0 1')])).toEqual({ aborted: 1 });
});

test('finds nodes that serve different bytes', () => {
  const through = (...hashes: string[]): Reader[] =>
    hashes.map((batchesHash) => read('0 1 2', { batchesHash }));
  expect(check(THREE, through('a', 'a'))).toEqual({});
  expect(check(THREE, through('a', 'b'))).toEqual({ diverged: 1 });
});

test('finds a deleted duplicate by the offsets after it', () => {
  const readers = [read('deleted@0@2 1@2')];
  const writer = { id: 0, outcomes: [0, 2] };
  expect(check(writer, readers, { isOffsetSequence: true })).toEqual({ moved: 1 });
});

test('allows an anomaly only during its phase', () => {
  const events = parseEvents('0 0 1 1 1 2 2')
    .toSpliced(5, 0, { type: 'allow', allowed: [] })
    .toSpliced(2, 0, { type: 'allow', allowed: ['duplicate'] });
  expect(check(THREE, [read('', { events })])).toEqual({ duplicate: 2 });
});

test.each(['', '01', '-1', '1.0', '3'])('"%s" is not one of three numbers', (text) => {
  const events = ['0', '1', '2', text].map((each) => parseNumber(each, 3));
  expect(check(PUTS, [read('', { events })])).toEqual({ corrupt: 1, lost: 1 });
});

test('rejects a history without readers', () => {
  expect(() => check(THREE, [])).toThrow('has a reader');
});

test('saves only a failing history, which gets the same verdict again', async () => {
  using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-history-'));
  const good = read('0 1 1', { allowed: ['duplicate'] });
  const notes = ['reader: 1 duplicate'];
  expect(judge(buildHistory('t', 2, [good]), directory.path)).toEqual({ problems: [], notes });
  expect(fs.readdirSync(directory.path)).toEqual([]);

  const history = buildHistory('t', 2, [good, read('0')]);
  const [advice = '', ...problems] = judge(history, directory.path).problems;
  expect(problems).toEqual(['t, reader: 1 lost: record 1 of writer 0 (arrivals span 0..0)']);
  const loaded = await loadHistory(advice.split(' -- ')[1]!);
  expect(loaded).toEqual(history);
  expect(judge(loaded, null)).toEqual({ problems, notes });
});
