/**
 * Holds partitions back for the library's own reasons. At first only their delivery stops, so a
 * short wait costs no fetch. After that they count as paused, so that their records cannot fill the
 * buffer that other partitions need.
 */
import type { Clock } from '../../base/system/clock.ts';
import type { TopicPartition } from '../../protocol/client/fetchPositions.ts';
import type { FetchAhead } from './fetchAhead.ts';

const KEPT_MS_MAX = 1000;

/** @returns the function that ends it, which must be called exactly once. */
export function throttle(clock: Clock, ahead: FetchAhead, name: TopicPartition): () => void {
  const { pauses } = ahead;
  let isHeld = false;
  pauses.defer(name, 1);
  const timer = clock.setTimer(KEPT_MS_MAX, () => {
    isHeld = true;
    pauses.hold(name, 1);
    ahead.wake();
  });
  return () => {
    timer.cancel();
    pauses.defer(name, -1);
    if (isHeld) {
      pauses.hold(name, -1);
      ahead.fetchNow();
    } else ahead.wake();
  };
}
