/** The waits of a fetch that has too few records to complete. */
import type { Timer } from '../../../base/clock.ts';
import type { FetchPartition } from '../../../protocol/client/fetch.ts';
import type { Reservation } from './responseBudget.ts';
import type { FetchServices } from './fetchState.ts';

/** Waits until a topic advances, the timeout passes, or the connection ends its long polls. */
export function waitForProgress(
  { context, progress }: FetchServices,
  partitions: readonly FetchPartition[],
  { leftMs, reservation }: { leftMs: number; reservation: Reservation | null },
): Promise<void> {
  return new Promise((resolve) => {
    const subscriptions: (() => void)[] = [];
    const finish = (): void => {
      timer.cancel();
      for (const unsubscribe of subscriptions) unsubscribe();
      resolve();
    };
    const timer: Timer = context.clock.setTimer(leftMs, finish);
    for (const topic of new Set(partitions.map((wanted) => wanted.topic))) {
      subscriptions.push(progress.onMove(topic, finish));
    }
    if (reservation !== null) subscriptions.push(reservation.onWaitsEnd(finish));
  });
}

/** Whether the fetch may long-poll. A peer's always may. */
export function mayWait(reservation: Reservation | null): boolean {
  return reservation?.mayWait !== false;
}

/** Waits until a response arrives, or the connection ends its long polls. */
export async function orWaitsEnd(
  requests: readonly Promise<void>[],
  reservation: Reservation | null,
): Promise<void> {
  let unsubscribe: (() => void) | undefined;
  const end = new Promise<void>((resolve) => {
    unsubscribe = reservation?.onWaitsEnd(resolve);
  });
  await Promise.race([...requests, end]);
  unsubscribe?.();
}
