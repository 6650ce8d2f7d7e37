/**
 * Judges a history, and saves it if it fails. The file has JSON lines: first the history without
 * events, then each event as `[index of its reader, event]`.
 */
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import readline from 'node:readline';
import { assertDefined } from '../../base/assert.ts';
import { checkHistory } from './check.ts';
import type { Finding } from './findings.ts';
import type { History, ReadEvent } from './history.ts';

/** Outside the suites' own directories, which many delete even after a failure. */
const SAVED_HISTORIES = path.resolve(import.meta.dirname, '../../.cache/histories');
const EVENTS_PER_WRITE = 10_000;

export interface Verdict {
  /** Empty if the history passes. */
  readonly problems: string[];
  /** The counts of allowed anomalies. */
  readonly notes: string[];
}

/** @param directory - Where to save a failing history; null for nowhere. */
export function judge(history: History, directory: string | null = SAVED_HISTORIES): Verdict {
  const findings = checkHistory(history);
  const summarize = ({ reader, count, anomaly }: Finding): string =>
    `${reader}: ${count} ${anomaly}`;
  const problems = findings
    .filter(({ isAllowed }) => !isAllowed)
    .map((each) => `${history.topic}, ${summarize(each)}: ${each.examples.join('; ')}`);
  if (problems.length > 0 && directory !== null)
    problems.unshift(`to judge it again: npm run history -- ${saveHistory(history, directory)}`);
  return { problems, notes: findings.filter(({ isAllowed }) => isAllowed).map(summarize) };
}

/** As `judge`. @throws {Error} if the history fails. */
export function assertValid(history: History): void {
  const { problems } = judge(history);
  if (problems.length > 0) throw new Error(problems.join('\n'));
}

function saveHistory(history: History, directory: string): string {
  const file = path.join(directory, `${history.topic}-${randomUUID()}.jsonl`);
  const append = (values: readonly unknown[]): void =>
    fs.appendFileSync(file, values.map((value) => `${JSON.stringify(value)}\n`).join(''));
  fs.mkdirSync(directory, { recursive: true });
  append([{ ...history, readers: history.readers.map((reader) => ({ ...reader, events: [] })) }]);
  for (const [index, { events }] of history.readers.entries()) {
    for (let at = 0; at < events.length; at += EVENTS_PER_WRITE)
      append(events.slice(at, at + EVENTS_PER_WRITE).map((event) => [index, event]));
  }
  return file;
}

export async function loadHistory(file: string): Promise<History> {
  let head: History | undefined;
  const events: ReadEvent[][] = [];
  for await (const line of readline.createInterface(fs.createReadStream(file))) {
    if (head === undefined) {
      head = JSON.parse(line) as History;
    } else {
      const [index, event] = JSON.parse(line) as [number, ReadEvent];
      (events[index] ??= []).push(event);
    }
  }
  const { readers, ...rest } = assertDefined(head, `${file} has a history`);
  return { ...rest, readers: readers.map((each, at) => ({ ...each, events: events[at] ?? [] })) };
}
