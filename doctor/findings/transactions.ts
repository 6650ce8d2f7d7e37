/** Transactions that hold `read_committed` consumers back. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import { quoted } from '../../base/text/quoting.ts';
import { ageText } from '../../base/text/ageText.ts';
import type { Facts } from '../facts.ts';
import { listed } from '../finding.ts';
import type { Finding } from '../finding.ts';

/** Younger transactions are normal. */
const AGE_MS_MIN = 30_000;
/** Up to this age, one may be intended: Flink keeps it open between checkpoints. */
const WARNING_AGE_MS = 300_000;
const SHOWN_COUNT_MAX = 5;

/** Names the oldest transactions. */
export function transactionsOld({ transactions }: Pick<Facts, 'transactions'>): Finding[] {
  return (transactions ?? [])
    .filter(({ ageMs, partitions }) => ageMs >= AGE_MS_MIN && partitions.length > 0)
    .sort((a, b) => b.ageMs - a.ageMs)
    .slice(0, SHOWN_COUNT_MAX)
    .map(({ transactionalId, state, ageMs, timeoutMs, partitions }) => {
      const places = listed(partitions.map(({ topic, partition }) => `${topic}/${partition}`));
      const isOpen = state === 'Ongoing';
      return {
        severity: ageMs >= WARNING_AGE_MS ? 'warning' : 'notice',
        what: `The transaction of ${quoted(transactionalId)} has held back readers of ${places} for ${ageText(ageMs)}`,
        why: isOpen
          ? `It is open, and times out after ${ageText(timeoutMs)}; if its producer will not return, abort it`
          : 'It is decided, and its markers wait until these partitions accept writes',
        command: isOpen
          ? walrusCommand('transaction abort', [transactionalId])
          : 'walrus cluster status',
      };
    });
}
