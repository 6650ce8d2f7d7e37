/** Downloads a remote log again, past the cache, and checks every byte. */
import { isWalrusError } from '../../base/errors.ts';
import { offset } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import type { VerifiedStep } from '../../protocol/client/remoteLog.ts';
import type { PartitionIdentity } from '../state/partitionKey.ts';
import type { Extent } from '../state/tiering/fields.ts';
import { remoteOf } from '../state/tiering/remoteLog.ts';
import type { OffsetSpan } from '../state/tiering/remoteLog.ts';
import type { RemoteAccess } from './remoteAccess.ts';

/** A step ends after this long, with the request that is under way. */
const STEP_MS = 1000;
const CHUNKS_PER_REQUEST = 8;

/**
 * Verifies from an offset on, for about a second. The first step begins at 0.
 * @throws {WalrusError} A `storeError`.
 */
export async function verifyRemote(
  access: RemoteAccess,
  { topic, partition }: Pick<PartitionIdentity, 'topic' | 'partition'>,
  start: Offset,
): Promise<VerifiedStep> {
  const { clock, metadata } = access;
  const { topicId = 0, partitions = [] } = metadata.state.topics.get(topic) ?? {};
  const record = partitions[partition];
  const from = Math.max(start, record?.logStartOffset ?? 0);
  const deadlineMs = clock.monotonicMs() + STEP_MS;
  let sizeBytes = 0;
  try {
    for await (const run of verifiedRuns(
      access,
      { topic, topicId, partition },
      remoteOf(record).extents,
      from,
    )) {
      sizeBytes += run.sizeBytes;
      if (clock.monotonicMs() >= deadlineMs) return { nextOffset: run.to, sizeBytes, damage: null };
    }
    return { nextOffset: null, sizeBytes, damage: null };
  } catch (error) {
    if (!isWalrusError(error, 'CORRUPT_SEGMENT')) throw error;
    const { message, details } = error;
    const range = { from: Number(details['from']), to: offset(Number(details['to'])) };
    const damage = { ...range, key: String(details['key']), message };
    return { nextOffset: range.to, sizeBytes, damage };
  }
}

async function* verifiedRuns(
  { downloads, buffers: pool }: RemoteAccess,
  at: PartitionIdentity,
  extents: readonly Extent[],
  from: number,
): AsyncGenerator<{ readonly to: Offset; readonly sizeBytes: number }> {
  const isAhead = ({ to }: OffsetSpan): boolean => to > from;
  const left = extents.filter(isAhead);
  for (let extent = left.shift(); extent !== undefined; extent = left.shift()) {
    const index = await downloads.index({ at, extent });
    left.unshift(...index.extents.filter(isAhead));
    const requests = Map.groupBy(
      index.chunks.filter(isAhead),
      ({ part }, i) => `${part}/${Math.floor(i / CHUNKS_PER_REQUEST)}`,
    );
    for (const chunks of requests.values()) {
      const buffers = chunks.map((chunk) => pool.take(chunk.sizeBytes, false));
      const results = await Promise.allSettled(
        downloads.chunks({ at, extent }, chunks, index.body, buffers),
      );
      const failure = results.find((result) => result.status === 'rejected');
      if (failure !== undefined) throw failure.reason;
      for (const buffer of buffers) pool.give(buffer);
      const sizeBytes = chunks.reduce((sum, chunk) => sum + chunk.sizeBytes, 0);
      yield { to: chunks.at(-1)?.to ?? extent.to, sizeBytes };
    }
  }
}
