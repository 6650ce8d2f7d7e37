/**
 * A node that serves makes no blocking write, sync, change of a name or uncached read, except as
 * its last act.
 */
import type { Clock } from '../../../base/system/clock.ts';
import { Violation } from '../history.ts';
import type { Machine } from '../simCluster.ts';

/** Watches one process, whose clock this is. */
export function watchBlocking(
  machine: Machine,
  clock: Clock,
  report: (violation: Violation) => void,
): void {
  machine.disk.onBlocking = () => {
    if (!machine.isServing) return;
    const what = `node ${machine.nodeId} waited for its disk on the event loop`;
    const violation = new Violation('LoopNeverWaits', what);
    clock.setTimer(1, () => report(violation));
  };
}
