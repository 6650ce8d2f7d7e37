/** The topic lookups that MetadataLinearizable is checked with. */
import { pick } from '../../base/random.ts';
import type { ReaderOptions } from './reader.ts';

const LOOKUP_INTERVAL_MS = 150;

/** Looks up topics now and then, through any node, until the run ends. */
export function keepLookingUp(
  options: Omit<ReaderOptions, 'partition'>,
  topics: readonly string[],
): void {
  const { cluster, random, history, portOf } = options;
  const invokedMs = cluster.scheduler.nowMs;
  const topic = pick(random, topics);
  portOf(pick(random, cluster.machines)).lookup(topic, (error, exists) => {
    if (error !== null || exists === null) return;
    const returnedMs = cluster.scheduler.nowMs;
    history.metadata.push({ type: 'Lookup', topic, invokedMs, returnedMs, exists });
  });
  cluster.scheduler.schedule(LOOKUP_INTERVAL_MS, () => keepLookingUp(options, topics));
}
