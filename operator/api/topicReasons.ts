/**
 * The reasons of the condition Ready of a WalrusTopic: what each means and what to do about it.
 * docs/reference/kubernetes-reference.md is generated from this table.
 */
import type { ReadyJudgement } from './declared.ts';

export const TOPIC_REASONS = {
  AsDeclared: 'The topic matches the spec.',
  ClusterNotFound:
    'The WalrusCluster in `spec.cluster` is missing or being deleted. Create it, or recreate the WalrusTopic for another cluster.',
  ClusterUnreachable:
    'No node is ready and reachable. Check the WalrusCluster. The operator retries every few seconds.',
  ClusterPaused: 'Changes are pending until you unset `spec.paused` on the WalrusCluster.',
  Paused:
    'The topic is in `spec.pausedTopics` of the WalrusCluster, so nothing is created, changed or deleted.',
  DeclaredTwice: 'Another WalrusTopic already manages this topic. Delete one of the two.',
  NotGranted:
    'The WalrusCluster is in another namespace, and its grant does not cover the topic, its replicas or its retention. Nothing is created, changed or deleted.',
  FewerPartitions:
    'The partition count cannot be reduced, so the topic is unchanged. Set `spec.partitions` to the number in the message.',
  OtherReplicas:
    'The topic still has another replication factor. The operator changes it in its next pass.',
  AwaitingMirror:
    'A WalrusMirror selects this name. The operator creates the topic once the workers have reported for 30 seconds without adding any. To skip the wait, add the name to `spec.excludeTopics` of the WalrusMirror.',
  Mirrored:
    'The topic is mirrored, so its configs and partition count follow the source. Those of the spec apply after the cutover.',
  StorageQuotaFull:
    'The topic matches the spec, but its storage quota is full, so writes are rejected. Changes of the spec still apply.',
  Refused: 'The cluster rejected the change. The operator retries within a minute.',
} as const satisfies Readonly<Record<string, string>>;

export type TopicJudgement = ReadyJudgement<keyof typeof TOPIC_REASONS>;
