/**
 * Everything that a node does only for certain client libraries. The list in
 * docs/reference/kafka-clients.md is generated from this table. A library without a row gets no
 * special treatment: in particular, its producers are never redirected, because some lose records
 * then (ADR 0450).
 */
import type { ClientLibrary } from './clientLibrary.ts';

interface QuirkRow {
  readonly libraries: readonly ClientLibrary[];
  /** For the manual. A node does not compare the version that a client gives. */
  readonly versions: string;
  /** What the library does. */
  readonly behavior: string;
  /** What a node does about it. */
  readonly handling: string;
  /** The address of the report in the library's project, if we know of one. */
  readonly report?: string;
}

const QUIRKS = {
  commitsBeforeRecords: {
    // Kafka Streams flushes before it commits.
    libraries: ['Java', 'kafka-python'],
    versions: 'all',
    behavior: "A commit can overtake the transaction's last records",
    handling: 'Makes it [repeat each commit](../transactions.md#commits-in-java)',
  },
  followsRejection: {
    // franz-go can use sequence numbers without retrying, and would then fail the batch.
    libraries: ['Java', 'Kafka Streams', 'librdkafka'],
    versions: 'all',
    behavior: 'Retries a rejected batch with sequence numbers safely',
    handling:
      'Rejects a batch after a move, to [redirect](../adr/0450-clients-follow-a-move.md) it',
  },
  followsAnnouncement: {
    // The field is tagged, and @platformatic/kafka 1.x cannot skip such fields.
    libraries: ['librdkafka'],
    versions: 'with Produce 10 or later',
    behavior: 'Takes a new leader from an acknowledgement',
    handling: 'Names the new leader to producers without idempotence',
  },
  overtakesForwardedBatches: {
    libraries: ['Java', 'Kafka Streams'],
    versions: 'all',
    behavior: 'Switches leaders with batches in flight, and then concludes that records are lost',
    handling: "Makes a batch's first sequence error after a move retriable",
  },
  deadlocksOnDeadLeader: {
    libraries: ['librdkafka'],
    versions: '2.10 and later',
    behavior: 'Can deadlock if a leader dies while it validates an offset there',
    handling: 'Hides the [epoch](../adr/0480-one-epoch-has-one-leader.md) of an unreachable leader',
    report: 'https://github.com/confluentinc/librdkafka/issues/5476',
  },
  losesUnansweredBatches: {
    libraries: ['kafkajs'],
    versions: '2.2.4',
    behavior: 'A retry skips nodes that have responded to the same `send()`',
    handling: 'Stores batches that [cross the close](../adr/0481-a-stop-gives-notice.md) at a stop',
    report: 'https://github.com/tulios/kafkajs/pull/1798',
  },
} as const satisfies Record<string, QuirkRow>;

export type Quirk = keyof typeof QUIRKS;

export const QUIRK_ROWS = Object.entries<QuirkRow>(QUIRKS) as readonly [Quirk, QuirkRow][];
