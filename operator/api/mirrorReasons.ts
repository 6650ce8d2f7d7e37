/**
 * The vocabulary of a WalrusMirror. docs/reference/kubernetes-reference.md is generated from the
 * reasons of its condition Ready.
 */
import type { ReadyJudgement } from './declared.ts';

export const CUTOVERS = ['Promote', 'PromoteWithLosses', 'Failover'] as const;
export const STATUS_TOPICS_MAX = 20;

export const MIRROR_REASONS = {
  Mirroring:
    'The workers are copying, and every cutover in the spec is complete. The lag may still be large.',
  CutOver: 'Every topic has been promoted or failed over. You can delete the WalrusMirror.',
  CuttingOver:
    'A cutover is pending. A promotion waits until the topic is complete and has had no writes for 2 minutes: stop its producers at the source.',
  NotMirrored:
    '`spec.cutovers` names a topic that this mirror has not copied. The topic is left alone.',
  Starting: "The workers' WalrusUser is not ready yet.",
  Suspended: '`spec.workers` is 0.',
  WorkersNotReady:
    'A worker is not running, or has yet to restart after a change. Check its pod and its log.',
  NoTopics: 'No topic has arrived yet. If this lasts, check the patterns and the log of worker 0.',
  Stopped:
    'A topic no longer matches its source: see [Stopped topics](../mirroring.md#stopped-topics).',
  SourceWritten:
    'A producer still writes to the source of a promoted topic. Those records are not copied.',
  Silent:
    'Worker 0 does not report on a topic. It cannot reach the source or the cluster, or the patterns no longer select the topic.',
  Blocked: 'A partition makes no progress, for the reason in the message.',
  Losses: 'The copy has [losses](../mirroring.md#losses). Promotion needs `PromoteWithLosses`.',
  GroupConflict:
    'A group is [used on both sides](../mirroring.md#groups-on-both-sides), so its offsets are not copied. If that is intended, add it to `spec.excludeGroups`.',
  StaleOffsets:
    'The copied [group offsets](../mirroring.md#group-offsets) are stale, for the reason in the message.',
  NotCopied:
    'A selected topic is [not copied](../mirroring.md#topics-that-are-not-copied). If that is intended, add it to `spec.excludeTopics`.',
  SecretUnusable:
    'The Secret in `spec.source.secretName` is missing or has no `client.properties`.',
  NameTaken:
    'An object that the workers need belongs to something else. Delete it, or rename the WalrusMirror.',
  Refused: 'The cluster or the API server rejected a request. The operator retries.',
  ClusterNotFound:
    'The WalrusCluster in `spec.cluster` is missing from this namespace or being deleted.',
  ClusterUnreachable: 'No node is ready and reachable. Check the WalrusCluster.',
  ClusterPaused:
    'Changes, including failovers, wait until you unset `spec.paused` on the WalrusCluster. Running workers continue.',
} as const satisfies Readonly<Record<string, string>>;

export type MirrorJudgement = ReadyJudgement<keyof typeof MIRROR_REASONS>;
