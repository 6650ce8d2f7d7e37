/** Sums the mirrored topics by the name of their mirror, for a bounded number of series. */
import { isLeftBehind, sourceGain } from '../../base/cluster/mirrorTroubles.ts';
import { isMirrored, mirrorLagMs, offsetsLagMs } from '../../base/cluster/mirrors.ts';
import type { TopicMirror, UncopiedTopic } from '../../base/cluster/mirrors.ts';

export const MIRROR_LABELS_MAX = 32;
/** For further mirrors, and for topics before their first report. */
const OTHER = '(other)';

const ZERO = {
  topics: 0,
  stoppedTopics: 0,
  lagRecords: 0,
  lagSeconds: 0,
  gainedRecords: 0,
  offsetsAgeSeconds: 0,
  uncopiedTopics: 0,
};
export type MirrorTotals = Readonly<typeof ZERO>;

/** Omits mirrors whose topics have all been cut over, unless their source still grows. */
export function mirrorTotals(
  topics: Iterable<{ readonly mirror?: TopicMirror | undefined }>,
  nowMs: number,
  uncopied: readonly UncopiedTopic[] = [],
): ReadonlyMap<string, MirrorTotals> {
  const totals = new Map<string, typeof ZERO>();
  const totalOf = ({ mirror: name }: TopicMirror | UncopiedTopic): typeof ZERO => {
    const hasLabel = name !== '' && (totals.has(name) || totals.size < MIRROR_LABELS_MAX);
    const label = hasLabel ? name : OTHER;
    return totals.getOrInsertComputed(label, () => ({ ...ZERO }));
  };
  for (const { mirror } of topics) {
    if (mirror === undefined) continue;
    const gained = sourceGain(mirror, nowMs);
    if (gained > 0) totalOf(mirror).gainedRecords += gained;
    if (!isMirrored(mirror)) continue;
    const total = totalOf(mirror);
    total.topics += 1;
    total.stoppedTopics += Number(mirror.state === 'Stopped');
    total.lagRecords += mirror.lagRecords;
    total.lagSeconds = Math.max(total.lagSeconds, mirrorLagMs(mirror, nowMs) / 1000);
    // Without a report on them, all that is known is that they are no newer than the records.
    const ageMs = offsetsLagMs(mirror, nowMs) ?? mirrorLagMs(mirror, nowMs);
    total.offsetsAgeSeconds = Math.max(total.offsetsAgeSeconds, ageMs / 1000);
  }
  for (const each of uncopied.filter(isLeftBehind)) totalOf(each).uncopiedTopics += 1;
  return totals;
}
