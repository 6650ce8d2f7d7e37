/** Topics that Kafka clients expect to be created on first use. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import { quoted } from '../../base/text/quoting.ts';
import { listed } from '../finding.ts';
import type { Check } from '../finding.ts';

/** For how long after its last request a node reports a missing topic. */
export const MISSING_TOPIC_REPORTED_MS = 3_600_000;
/** Further topics share one finding. */
const FINDINGS_MAX = 5;

export function formatCreateCommand(topic: string): string {
  return walrusCommand('topic create', [topic]);
}

export const topicsMissing: Check = ({ nodes }) => {
  const all = nodes.flatMap(({ missingTopics = [] }) => missingTopics);
  const distinct = [...new Map(all.map((each) => [each.topic, each])).values()].sort((a, b) =>
    a.topic < b.topic ? -1 : 1,
  );
  const further = distinct.slice(FINDINGS_MAX).map(({ topic }) => topic);
  return distinct.slice(0, FINDINGS_MAX).map(({ topic, clientId, user, address, cause }, at) => {
    const isLast = at === FINDINGS_MAX - 1 && further.length > 0;
    const others = isLast ? `. Also missing: ${listed(further)}` : '';
    return {
      severity: 'notice',
      what: `Topic ${topic} does not exist, but the Kafka client ${quoted(clientId)} (user ${quoted(user)}, at ${quoted(address)}) requested it within the last hour`,
      why: `It was not created, because ${cause}. A producer may be dropping its records. Create the topic, or correct its name in the client${others}`,
      command: formatCreateCommand(topic),
    };
  });
};
