/** What the two cleaners leave of the same records. */
import { pause, waitFor } from '../../../scripts/tools/wait.ts';
import { BATCH_FORMS, batchOf } from '../batches.ts';
import type { TextRecord } from '../batches.ts';
import type { Request } from '../wire.ts';
import { readLog } from './readLog.ts';
import type { Scenario } from './scenario.ts';
import { TIMEOUT_MS, TOPIC_RESOURCE, scripted } from './session.ts';
import type { Session } from './session.ts';

const SEGMENT_MS = 1000;
const FILLER = 'filler';
/** Batches of `key=value`. A key alone is a tombstone. */
const BATCHES = ['a=1 b=1 c=1', 'a=2 =empty d=1', 'b c=2 e=1', 'e=2', 'd=2 f=1 d=3', 'f'];

function produceOf(name: string, records: Uint8Array): Request<'Produce'> {
  return { acks: -1, timeoutMs: TIMEOUT_MS, topicData: [{ name, partitionData: [{ records }] }] };
}

async function compacts(session: Session, tombstonesMs: number, keptCount: number): Promise<void> {
  const { prefix, target } = session;
  const configs = Object.entries({
    'cleanup.policy': 'compact',
    'segment.ms': SEGMENT_MS,
    'min.cleanable.dirty.ratio': 0,
    'delete.retention.ms': tombstonesMs,
  }).map(([name, value]) => ({ name, value: String(value) }));
  const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: prefix, configs }];
  await session.observe('IncrementalAlterConfigs', { resources });
  await session.settle();
  const keyless = batchOf([{ timestampMs: 1, value: 'v' }]);
  await session.observe('Produce', produceOf(prefix, keyless), { version: 11, shown: 'no key' });
  for (const [index, shown] of BATCHES.entries()) {
    const records = shown.split(' ').map((pair, at): TextRecord => {
      const [key = '', value = null] = pair.split('=');
      return { timestampMs: 10 * (index + 1) + at, key, value, headers: [['h', pair]] };
    });
    const batch = BATCH_FORMS[index % 2 === 0 ? 'gzip' : 'plain'](batchOf(records));
    await session.observe('Produce', produceOf(prefix, batch), { version: 11, shown });
  }
  const kept = async (): Promise<TextRecord[]> =>
    (await readLog(session, prefix)).records.filter(({ key }) => key !== FILLER);
  // Kafka rolls a segment, and looks at it again, only when later records arrive.
  await waitFor('the log is compacted', 3 * TIMEOUT_MS, async () => {
    const filler = batchOf([{ timestampMs: Date.now(), key: FILLER, value: '' }]);
    await session.send('Produce', produceOf(prefix, filler), { version: 11 });
    await pause(SEGMENT_MS);
    return (await kept()).length <= keptCount;
  });
  for (const result of await kept()) target.observe({ action: 'a record that is left', result });
  for (const timestamp of [-2, 10, 31, 50]) {
    await session.observe('ListOffsets', {
      topics: [{ name: prefix, partitions: [{ timestamp }] }],
    });
  }
}

export const COMPACTION_SCENARIOS: readonly Scenario[] = [
  scripted('compaction-keeps-tombstones', (session) => compacts(session, 86_400_000, 7)),
  scripted('compaction-drops-tombstones', (session) => compacts(session, 100, 5)),
];
