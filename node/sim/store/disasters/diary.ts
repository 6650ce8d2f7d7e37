/** One site's user of a topic: it writes records, and deletes and restores the topic. */
import { isWalrusError } from '../../../../base/errors.ts';
import { between, chance, pick } from '../../../../base/system/random.ts';
import type { Api } from '../../../../protocol/client/codec.ts';
import { RESTORE_TOPIC } from '../../../../protocol/peer/tiering.ts';
import { Books } from '../../bank/books.ts';
import type { Write } from '../../bank/books.ts';
import { Teller } from '../../bank/teller.ts';
import type { OriginalEntry } from '../../checkers/cut.ts';
import { Violation } from '../../history.ts';
import { metadataLeader } from '../../stage.ts';
import { eventually, newestMetadata, readLog, tryPropose } from '../administration.ts';
import type { Site } from './site.ts';

const DIARY = { topic: 'diary', partition: 0, log: 'diary-0' };
const RECORD_COUNT_MAX = 12;
const PAUSE_MS_MAX = 200;
const REQUEST_MS_MAX = 10_000;
const ATTEMPT_COUNT_MAX = 100;
const RETRY_MS = 300;

/** Writes some records. @returns them, once they are acknowledged. */
export async function writeDiary(site: Site): Promise<OriginalEntry[]> {
  const { random } = site;
  const teller = new Teller(site, null, 1);
  const { caller } = teller;
  await caller.createTopic(DIARY.topic, 1, {
    'segment.entries': pick(random, ['3', '10', '1000']),
    'local.retention.ms': pick(random, ['0', '-2']),
  });
  await teller.init();
  const entries: OriginalEntry[] = [];
  for (let left = between(random, 1, RECORD_COUNT_MAX); left > 0; left -= 1) {
    await caller.pause(PAUSE_MS_MAX);
    const key = `at-${caller.nowMs}`;
    const value = 'v'.repeat(between(random, 1, 300));
    const write: Write = { to: DIARY, key, value };
    await teller.writeAlone(new Books().begin(key, [write], caller.nowMs));
    const { offset = -1 } = write;
    entries.push({ log: DIARY.log, offset, key, value, acknowledgedMs: caller.nowMs });
  }
  return entries;
}

/**
 * Deletes the topic, and restores it while nodes are killed. Its records must be in the backup.
 * @throws {Violation} PromiseKept unless they all return.
 */
export async function undeleteDiary(site: Site): Promise<void> {
  const { cluster, random } = site;
  const { topic } = DIARY;
  const contentNow = async (): Promise<string> =>
    JSON.stringify((await cluster.settled(readLog(site, DIARY))).entries);
  const before = await contentNow();
  await eventually(cluster, 'Progress', () => {
    const { topicId } = newestMetadata(cluster).topics.get(topic) ?? {};
    if (topicId === undefined) return undefined;
    tryPropose(cluster, { type: 'DeleteTopic', name: topic, topicId });
    return `${topic} cannot be deleted`;
  });
  await askLeader(site, RESTORE_TOPIC, { topic });
  while (chance(random, 0.6)) {
    await cluster.run(between(random, 0, 1000));
    await site.interrupt();
  }
  await eventually(cluster, 'PromiseKept', () => {
    const { stage, failure } = newestMetadata(cluster).tiering.restores.at(-1) ?? {};
    return stage === 'Done' ? undefined : `the restore of ${topic} is ${stage}: ${failure}`;
  });
  if ((await contentNow()) !== before)
    throw new Violation('PromiseKept', `${topic} is restored with other records`);
}

/** Sends a request to the metadata leader, and retries it as the CLI does. */
export async function askLeader<Request, Response>(
  { cluster }: Site,
  api: Api<Request, Response>,
  request: Request,
): Promise<void> {
  for (let count = 0; count < ATTEMPT_COUNT_MAX; count += 1) {
    const { parts, address = '' } = metadataLeader(cluster) ?? {};
    try {
      if (parts) {
        await cluster.settled(parts.rpc.call(address, api, request, REQUEST_MS_MAX));
        return;
      }
    } catch (error) {
      if (!isWalrusError(error) || !error.retriable) throw error;
    }
    await cluster.run(RETRY_MS);
  }
  throw new Violation('Progress', `${JSON.stringify(request)} never succeeds`);
}
