/** Settings for disk I/O and background work. */
import { TRANSACTION_MAX_TIMEOUT_MS } from '../../../base/cluster/limits.ts';
import { GIB, KIB, MIB } from '../../../base/units.ts';
import { bytes, duration, integer, toggle } from '../kinds.ts';
import { DAY, SECOND } from './durations.ts';

export const MAINTENANCE = {
  directWrites: toggle({
    default: true,
    description:
      'Allows bypassing a slow page cache (O_DIRECT) on ext4 and XFS, unless direct writes are ' +
      'much slower still. Applies only to partitions with large appends and no current reader.',
  }),
  scrubInterval: duration({
    default: DAY,
    min: SECOND,
    max: 365 * DAY,
    description:
      'The pause between scrubs, which verify the sealed replicas on this disk. A node begins ' +
      'one at startup, or continues the one that was interrupted.',
  }),
  scrubBytesPerSecond: bytes({
    default: 2 * MIB,
    min: 0,
    max: GIB,
    description:
      'The read rate of the scrub. 0 turns it off. Unless you set it, a large disk is read ' +
      'faster, to meet `scrubPeriod`.',
  }),
  scrubPeriod: duration({
    default: 7 * DAY,
    min: 0,
    max: 365 * DAY,
    description:
      'How often every replica should be verified. The scrub exceeds `scrubBytesPerSecond` as ' +
      'far as that takes, and as far as clients leave the capacity. 0 keeps ' +
      'it at that rate, and is the default if the rate is set.',
  }),
  moveBytesPerSecond: bytes({
    default: 100 * GIB,
    min: 64 * KIB,
    max: 100 * GIB,
    description:
      'Caps the replicas that move to this node, and those for a higher replication factor. By ' +
      'default, they use the bandwidth that clients do not need. Restoring missing replicas has ' +
      'no cap.',
  }),
  balanceBytesPerSecond: bytes({
    default: 50 * MIB,
    min: 64 * KIB,
    max: 100 * GIB,
    description:
      'Caps the replicas that move to this node only to even out the disks. If ' +
      '`moveBytesPerSecond` is set, that is the default and the maximum.',
  }),
  compactionInterval: duration({
    default: 5 * SECOND,
    min: 100,
    max: DAY,
    description:
      'The pause between two searches for partitions to compact, like `log.cleaner.backoff.ms` in Kafka.',
  }),
  compactionBytesPerSecond: bytes({
    default: 256 * MIB,
    min: 64 * KIB,
    max: 100 * GIB,
    description: 'Caps what compaction on this node reads. It writes less than that.',
  }),
  compactionMemoryBytes: bytes({
    default: 128 * MIB,
    min: KIB,
    max: 2 * GIB,
    description:
      'The most memory for the keys of one compaction pass. With more keys, a partition is ' +
      'read several times. It is lowered to fit a memory limit.',
  }),
  groupRetention: duration({
    default: 0,
    min: 0,
    max: 3650 * DAY,
    description:
      'How long a consumer group without members or commits keeps its committed offsets, like ' +
      '`offsets.retention.minutes` in Kafka. 0 keeps them until the cluster reaches its limit of groups. ' +
      'If nodes differ, the value that keeps them longest applies.',
  }),
  transactionMaxTimeout: duration({
    ...TRANSACTION_MAX_TIMEOUT_MS,
    min: 1000,
    description:
      'The longest timeout that a transactional producer may ask for, like ' +
      '`transaction.max.timeout.ms` in Kafka. An open transaction holds `read_committed` ' +
      'consumers back for up to this long. Use the same on all nodes.',
  }),
  topicMetricsMax: integer({
    default: 500,
    min: 0,
    max: 10_000,
    description:
      'How many topics get metrics of their own. The rest are added up. 0 turns these metrics off.',
  }),
  groupMetricsMax: integer({
    default: 200,
    min: 0,
    max: 10_000,
    description:
      'How many consumer groups get lag metrics, highest lag first. 0 turns these metrics off.',
  }),
};
