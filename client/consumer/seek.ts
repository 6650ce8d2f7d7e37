/** Moves the positions of a running consumer. */
import { WalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import type { TopicPartition } from '../../protocol/client/fetchPositions.ts';
import type { ConnectionPool } from '../net/pool.ts';
import type { FetchSettings } from './consumerOptions.ts';
import { endsOf, startOf } from './lookups.ts';
import type { PartitionSelector } from './pauses.ts';
import { keyOf, nameOf } from './readPartition.ts';
import type { Cursor } from './cursor.ts';
import type { Reading } from './reading.ts';
import { startPosition } from './startPosition.ts';
import type { StartAt, StartPosition } from './startPosition.ts';

/** An offset, or any value of the option `from`. */
export type SeekTarget = StartAt | number;

interface Seeker {
  readonly reading: Reading;
  readonly pool: ConnectionPool;
  readonly settings: FetchSettings;
}

/** Moves all selected partitions, or none. */
export async function seek(
  seeker: Seeker,
  to: SeekTarget,
  selectors: readonly PartitionSelector[],
): Promise<void> {
  const { reading } = seeker;
  const given = typeof to === 'number' ? ({ type: 'offset', offset: to } as const) : to;
  const at = startPosition('the target of seek()', given);
  const names = selectors.flatMap(({ topic, partition }) =>
    partition === undefined
      ? reading.partitions.filter((each) => each.topic === topic).map(nameOf)
      : nameOf(cursorOf(reading, { topic, partition }).read),
  );
  const found: { name: TopicPartition; start: Offset }[] = [];
  for (const name of names) found.push({ name, start: await offsetOf(seeker, name, at) });
  reading.ahead.throwIfFailed();
  const moves = found.map(({ name, start }) => ({ cursor: cursorOf(reading, name), start }));
  reading.move(moves);
  for (const name of names) reading.delays.forget(name);
}

function cursorOf(reading: Reading, name: TopicPartition): Cursor {
  const cursor = reading.cursorOf(name);
  if (cursor !== undefined) return cursor;
  const message = `Cannot seek in ${keyOf(name)}: it is not assigned to this consumer`;
  throw new WalrusError('PARTITION_NOT_FOUND', message, { details: { ...name } });
}

/** An offset is checked first: once it is the position, it may be committed. */
async function offsetOf(
  { pool, settings }: Seeker,
  name: TopicPartition,
  at: StartPosition,
): Promise<Offset> {
  if (at.type !== 'offset') return await startOf(pool, { ...name, at }, settings);
  const [logStartOffset, { highWatermark: end }] = await Promise.all([
    startOf(pool, { ...name, at: { type: 'earliest' } }, settings),
    endsOf(pool, name, settings),
  ]);
  if (at.offset >= logStartOffset && at.offset <= end) return at.offset as Offset;
  const message = `Cannot seek to offset ${at.offset} of ${keyOf(name)}: it begins at ${logStartOffset} and ends at ${end}`;
  throw new WalrusError('OFFSET_OUT_OF_RANGE', message, {
    details: { ...name, logStartOffset, end },
  });
}
