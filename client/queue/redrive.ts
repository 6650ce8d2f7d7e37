/** Redrives, discards and lists failed jobs, whether the queue keeps them or has dead letters. */
import { BOOLEAN, oneOf } from '../../base/arguments.ts';
import type { GroupConfigName } from '../../base/configs/groupConfigs.ts';
import { WalrusError } from '../../base/errors.ts';
import { counted } from '../../base/text/counted.ts';
import { quoted } from '../../base/text/quoting.ts';
import {
  FAILED_PAGE_COUNT,
  type FailedAction,
  type FailedResolution,
  totalBacklogOf,
} from '../../protocol/client/queues.ts';
import { IF_GONE, LetterRun, goneError, unhandledAmong } from '../../protocol/letterRun.ts';
import { hasKeyAndTime } from './letters/letterCopies.ts';
import { letterPorts } from './letters/letterPorts.ts';
import { findLetterTopic, readRounds } from './letters/letterReader.ts';
import type { LetterClient, ReadLetter } from './letters/letterReader.ts';
import { QueueAdmin } from './queueAdmin.ts';
import type { RecordPlace } from './requeue.ts';
import { SELECTION_KINDS, checkFilter, checkSelection } from './selection.ts';
import type { JobFilter, JobSelection } from './selection.ts';

export interface RedriveOptions extends JobSelection {
  readonly dryRun?: boolean;
  /**
   * What becomes of a letter's copy once its topic has lost the record. By default, the letter
   * stays, and the redrive throws after it has taken all others. `append` does the same for a
   * scheduled job with a key and a time, whose cancellation may be lost too. `force` appends that
   * one as well. Both skip a job that is known to be cancelled or replaced.
   */
  readonly ifGone?: 'append' | 'force' | 'skip' | undefined;
}

export interface RedriveResult {
  readonly redriven: number;
  /** Those of `redriven` whose copy was appended. */
  readonly appended: number;
  /** Jobs whose record is gone and was not appended, or of a topic that the queue has left. */
  readonly skipped: number;
}

/** Its topic, partition and offset are those of the job. */
export interface DeadLetter extends RecordPlace {
  /** As UTF-8. null without one, or if the queue does not copy records. */
  readonly key: string | null;
  readonly deliveryCount: number;
  readonly failedAtMs: number;
  readonly reason: string;
}

const REDRIVE = {
  call: 'redrive()',
  kinds: { ...SELECTION_KINDS, dryRun: BOOLEAN, ifGone: oneOf(...IF_GONE) },
};

/** `Client.redrive` documents it. */
export async function redrive(
  client: LetterClient,
  group: string,
  given: RedriveOptions,
): Promise<RedriveResult> {
  const options = checkSelection<RedriveOptions>(REDRIVE, given);
  const { key, jobs, dryRun = false } = options;
  // Letters first: a kept record that fails again becomes one, and would be redriven twice.
  const { run, keptCount } = await resolveLetters(client, group, 'redrive', options);
  const { redriven = 0, appended = 0, skipped = 0, gone = 0 } = run?.counts ?? {};
  const kept = await resolveKept(client, group, {
    action: 'redrive',
    keptCount,
    key,
    jobs,
    dryRun,
  });
  const result = {
    redriven: redriven + kept.redriven,
    appended,
    skipped: skipped + kept.discarded,
  };
  if (kept.left > 0) {
    throw new WalrusError(
      'LIMIT_REACHED',
      `Queue ${quoted(group)} took ${result.redriven} records, and has no space for ${kept.left} more: let its workers finish some, then try again`,
    );
  }
  if (run?.firstGone === undefined) return result;
  throw goneError(run.firstGone, goneText(options, { gone, redriven: result.redriven }));
}

function goneText(
  { dryRun = false, ifGone }: RedriveOptions,
  { gone, redriven }: Readonly<Record<'gone' | 'redriven', number>>,
): string {
  const others = `${counted(redriven, 'other record')} ${dryRun ? 'would be' : 'got'} redriven`;
  const doubt = ifGone === 'append' ? ', and the job may have been cancelled' : '';
  return `${doubt} (${counted(gone, 'such letter')} in all; ${others})`;
}

/** `Client.discard` documents it. */
export async function discard(
  client: LetterClient,
  group: string,
  given: JobSelection,
): Promise<{ readonly discarded: number }> {
  const selection = checkSelection<JobSelection>(
    { call: 'discard()', kinds: SELECTION_KINDS },
    given,
  );
  const { run, keptCount } = await resolveLetters(client, group, 'discard', selection);
  const kept = await resolveKept(client, group, { ...selection, action: 'discard', keptCount });
  return { discarded: (run?.counts.discarded ?? 0) + kept.discarded };
}

/** `Client.listDeadLetters` documents it. */
export async function listDeadLetters(
  client: LetterClient,
  group: string,
  filter: JobFilter,
): Promise<DeadLetter[]> {
  const isChosen = chooserOf(checkFilter('listDeadLetters()', filter));
  const { topic } = await describe(client, group);
  if (topic === undefined) throw configsHidden(group);
  if (topic === '') return [];
  const source = await findLetterTopic(client, group, topic);
  const marks = new Map(source.marks.map((each) => [each.partition, each]));
  const found: DeadLetter[] = [];
  for await (const { letters } of readRounds(client, source)) {
    found.push(...unhandledAmong(letters, marks).filter(isChosen).map(listed));
    if (found.length >= FAILED_PAGE_COUNT) break;
  }
  return found.slice(0, FAILED_PAGE_COUNT);
}

function listed(letter: ReadLetter): DeadLetter {
  const { topic, partition, offset, deliveryCount, failedAtMs, reason, copy } = letter;
  const key = copy?.key?.toString() ?? null;
  return { topic, partition, offset, key, deliveryCount, failedAtMs, reason };
}

/** `topic` is the dead-letter topic: '' for none, and undefined if the configs are hidden. */
async function describe(
  { requests }: LetterClient,
  group: string,
): Promise<{
  topic: string | undefined;
  topics: ReadonlySet<string>;
  keptCount: number;
  isScheduled: boolean;
}> {
  const { configs, partitions } = await new QueueAdmin(requests).describe(group);
  const valueOf = (name: GroupConfigName): string | undefined =>
    configs.find((each) => each.name === name)?.value;
  return {
    topic: valueOf('errors.deadletterqueue.topic.name'),
    isScheduled: valueOf('share.delivery.mode') === 'scheduled',
    topics: new Set(partitions.map((each) => each.topic)),
    keptCount: totalBacklogOf(partitions).redrivable,
  };
}

async function resolveLetters(
  client: LetterClient,
  group: string,
  action: FailedAction,
  options: RedriveOptions,
): Promise<{ run?: LetterRun<ReadLetter>; keptCount: number }> {
  const { topic, topics, keptCount, isScheduled } = await describe(client, group);
  if (topic === undefined && keptCount === 0) throw configsHidden(group);
  if (topic === undefined || topic === '') return { keptCount };
  const source = await findLetterTopic(client, group, topic);
  const isCancellable = (letter: ReadLetter): boolean => isScheduled && hasKeyAndTime(letter);
  const rules = { ...options, action, topics, isChosen: chooserOf(options), isCancellable };
  const run = new LetterRun(source, letterPorts(client, source), rules);
  for await (const { letters, scanned } of readRounds(client, source))
    await run.round(letters, scanned);
  return { run, keptCount };
}

async function resolveKept(
  { requests }: LetterClient,
  group: string,
  { action, keptCount, dryRun = false, ...selection }: KeptRequest,
): Promise<FailedResolution> {
  const none = { redriven: 0, discarded: 0, left: 0 };
  if (keptCount === 0) return none;
  const admin = new QueueAdmin(requests);
  if (!dryRun) return await admin.resolveFailed(group, action, selection);
  if ((selection.key ?? selection.jobs) === undefined) return { ...none, redriven: keptCount };
  return { ...none, redriven: await countKept(admin, group, selection) };
}

interface KeptRequest extends JobSelection {
  readonly action: FailedAction;
  readonly keptCount: number;
  readonly dryRun?: boolean;
}

async function countKept(
  admin: QueueAdmin,
  group: string,
  { key, jobs }: JobSelection,
): Promise<number> {
  const isChosen = placeChooserOf(jobs);
  let count = 0;
  for (let skip = 0, total = 1; skip < total; skip += FAILED_PAGE_COUNT) {
    const page = await admin.failed(group, skip, { key });
    count += page.records.filter(isChosen).length;
    ({ total } = page);
  }
  return count;
}

function chooserOf({ key, jobs }: JobSelection): (letter: ReadLetter) => boolean {
  const isAtPlace = placeChooserOf(jobs);
  return (letter) =>
    isAtPlace(letter) && (key === undefined || letter.copy?.key?.toString() === key);
}

function placeChooserOf(jobs: JobSelection['jobs']): (place: RecordPlace) => boolean {
  const nameOf = ({ topic, partition, offset }: RecordPlace): string =>
    `${topic}/${partition}/${offset}`;
  const names = new Set(jobs?.map(nameOf));
  return (place) => jobs === undefined || names.has(nameOf(place));
}

function configsHidden(group: string): WalrusError {
  return new WalrusError(
    'NOT_AUTHORIZED',
    `Cannot find the dead letters of queue ${quoted(group)}: that needs DescribeConfigs on its group`,
  );
}
