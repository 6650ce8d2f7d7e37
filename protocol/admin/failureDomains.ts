/** The part of the cluster status that says what the loss of one zone or host would stop. */
import { walrusCommand } from '../../base/text/printedCommand.ts';

export const DOMAIN_KINDS = ['zone', 'host'] as const;
export type DomainKind = (typeof DOMAIN_KINDS)[number];

/**
 * A zone or host that the cluster cannot lose now. Topics with one replica are listed separately.
 */
export interface CriticalDomain {
  /** A zone ('' for nodes without one), or a host, as `zone/host` if it has a zone. */
  readonly name: string;
  /** Without it, no majority of the metadata voters is up. */
  readonly losesMetadataQuorum: boolean;
  /** Partitions whose unsealed segment would lack its ack quorum. */
  readonly unwritablePartitions: number;
  /** Sealed segments that would have no replica up. */
  readonly unreadableSegments: number;
}

export interface DomainStatus {
  /** How many zones or hosts have nodes, up or not. */
  readonly count: number;
  /** Empty if the cluster would survive the loss of any one, on top of the nodes that are down. */
  readonly critical: readonly CriticalDomain[];
}

export interface FailureDomains extends Readonly<Record<DomainKind, DomainStatus>> {
  /** Segments whose replicas share a zone or host needlessly. They are moved automatically. */
  readonly misplacedSegments: number;
  /** Topics with one replica, which depend on a single node. Absent if there is none. */
  readonly unreplicatedTopics?: { readonly count: number; readonly firstNames: readonly string[] };
}

/** `orders, audit and 3 more`; '' if every topic is replicated. */
export function unreplicatedNames({ unreplicatedTopics }: FailureDomains): string {
  const { count = 0, firstNames = [] } = unreplicatedTopics ?? {};
  const moreCount = count - firstNames.length;
  return firstNames.join(', ') + (moreCount > 0 ? ` and ${moreCount} more` : '');
}

/** The command that replicates the first of them. */
export function replicateCommand({ unreplicatedTopics }: FailureDomains): string {
  return walrusCommand(
    'topic alter',
    [unreplicatedTopics?.firstNames[0] ?? 'TOPIC'],
    '--replication-factor 3',
  );
}
