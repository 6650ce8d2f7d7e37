/** The condition Paused: of the cluster, and names in its lists that pause nothing. Pure. */
import type { Judgement } from '../api/conditions.ts';
import { listed } from '../api/text.ts';
import type { Observed } from '../observe/types.ts';

export function paused({ cluster: { spec }, declared }: Observed): Judgement<'Paused'> {
  if (spec.paused) {
    const message =
      'spec.paused is set: the cluster will not heal, and the operator only maintains the disruption budget and renews certificates';
    return ['True', 'SpecPaused', message];
  }
  const problems = [
    describeUnmatched('pausedTopics', 'WalrusTopic', spec.pausedTopics, declared?.topics),
    describeUnmatched('pausedUsers', 'WalrusUser', spec.pausedUsers, declared?.users),
  ].flat();
  if (problems.length === 0) return ['False', 'NotPaused', ''];
  const advice = 'Use the name in the cluster, which may differ from that of the object';
  return ['False', 'UnmatchedNames', [...problems, advice].join('. ')];
}

/** @param declared - undefined while the objects are not known. */
function describeUnmatched(
  field: string,
  kind: string,
  names: readonly string[] | undefined,
  declared: ReadonlySet<string> | undefined,
): string[] {
  const unmatched = (names ?? []).filter((name) => declared?.has(name) === false);
  return unmatched.length === 0
    ? []
    : [`spec.${field} names ${listed(unmatched)}, which no ${kind} declares`];
}
