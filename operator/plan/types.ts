/**
 * What a pass will do. `plan(desired, observed)` is pure, because it keeps a cluster safe and is
 * tested for that.
 *
 * Writes are safe at any time and in any number: they make the children as wanted. Actions that may
 * cost availability or data are limited to one per pass, and to when the nodes say that it is safe.
 * Each carries the state that it was based on, and the API server or the node refuses it if that
 * has changed.
 */
import type { Condition } from '../api/conditions.ts';
import type { Reuse } from '../api/retainedVolume.ts';
import type { KubernetesObject } from '../desired/types.ts';
import type { ClaimView, PodView, RetainedVolume } from '../observe/types.ts';

/** A write that can do no harm. */
export type Write =
  /** Server-side apply of a child whose content differs from what was applied last. */
  | {
      readonly type: 'Apply';
      readonly object: KubernetesObject;
      /**
       * For a StatefulSet that was just created: its replicas have no owner of their own yet, and
       * this apply does not name them.
       */
      readonly kept?: { readonly replicas: number; readonly resourceVersion: string };
    }
  /**
   * On the StatefulSet, and nothing else of it: pods that are re-created keep their old template.
   */
  | { readonly type: 'Keep'; readonly uid: string }
  /** A child that is not wanted any more (a PodMonitor that was switched off). */
  | {
      readonly type: 'Delete';
      readonly kind: string;
      readonly name: string;
      readonly uid: string;
    }
  /**
   * On a volume claim: the cluster whose it is begins now, or has begun. It is never taken back.
   */
  | {
      readonly type: 'NoteClaim';
      readonly name: string;
      readonly uid: string;
      readonly bootstrapDisk: string;
      /** The cluster has started. The record is for its next life, so a refusal delays nothing. */
      readonly isPrecaution: boolean;
    }
  /** Sets or removes the label of a move's spare on a pod. */
  | {
      readonly type: 'LabelSpare';
      readonly name: string;
      readonly uid: string;
      readonly isSpare: boolean;
    }
  /** A volume claim asks for another size. The API server refuses what its volume cannot do. */
  | {
      readonly type: 'GrowClaim';
      readonly name: string;
      readonly uid: string;
      readonly size: string;
    }
  /**
   * Deletes a claim that has no volume, and its pod, which has no host: the StatefulSet makes both
   * again with the volume that is wanted now.
   */
  | {
      readonly type: 'DropClaim';
      readonly claim: Pick<ClaimView, 'name' | 'uid' | 'resourceVersion'>;
      readonly pod: Pick<PodView, 'name' | 'uid' | 'resourceVersion'>;
    }
  /**
   * Deletes the StatefulSet and leaves its pods. The next pass creates it around them, with the
   * wanted volumes for new nodes.
   */
  | {
      readonly type: 'ReplaceSet';
      readonly name: string;
      readonly uid: string;
      readonly resourceVersion: string;
    }
  /** Durable intent on the WalrusCluster, by the resourceVersion that was read. */
  | {
      readonly type: 'Annotate';
      readonly annotations: Readonly<Record<string, string>>;
      readonly resourceVersion: string;
    };

/** Pods that stop together, because they share a host. */
export interface HostPods {
  readonly host: string;
  readonly pods: readonly Pick<PodView, 'name' | 'uid'>[];
}

/** A risky action, at most one per pass. */
export type RiskyAction =
  /** Starts the cluster on the disk that the annotation names. */
  | {
      readonly type: 'Bootstrap';
      readonly ordinal: number;
      readonly clusterId: string;
      readonly diskId: string;
    }
  /**
   * `replicas` of the StatefulSet, by the scale subresource: to the wanted number before the
   * cluster has begun, to that of the volumes when it is made again on them, by one in all other
   * cases. Down only by a place that was never more than a pod without a host, or whose node has
   * left the cluster.
   */
  | {
      readonly type: 'Scale';
      readonly from: number;
      readonly to: number;
      readonly uid: string;
      readonly resourceVersion: string;
      /** The volume claim of a node that has left. It is deleted first. */
      readonly left: { readonly name: string; readonly uid: string } | null;
    }
  /** Recover the cluster from the disk of this node, as a person has requested. */
  | {
      readonly type: 'RecoverCluster';
      readonly ordinal: number;
      readonly diskId: string;
      readonly recovery: number;
      readonly offsetGap?: number | undefined;
    }
  /** Move the metadata leadership away, before its node is restarted. */
  | {
      readonly type: 'TransferLeadership';
      readonly from: number;
      /** Absent: the best voter. */
      readonly to?: number;
      readonly epoch: number;
    }
  /** Delete the remaining pods of a host that is being drained. */
  | ({ readonly type: 'VacateHost' } & HostPods)
  /** Ask the metadata leader for another number of voters. */
  | {
      readonly type: 'SetVoters';
      readonly leader: number;
      readonly metadataVoters: number;
      readonly epoch: number;
    }
  /** Evict or delete a pod, by UID: the StatefulSet recreates it, of the update revision. */
  | {
      readonly type: 'RestartPod';
      readonly ordinal: number;
      readonly name: string;
      readonly uid: string;
      /** Whether the node's restart was allowed; false only for a pod that serves nothing. */
      readonly isGated: boolean;
      /**
       * The pod is evicted, so the PodDisruptionBudget may refuse it: somebody may be draining a
       * host at the same time.
       */
      readonly isWithinBudget: boolean;
      readonly epoch: number | null;
      readonly why: string;
      /** The other pods of its host that are restarted with it. */
      readonly mates?: HostPods;
      /** The claim and the disk of the volume that it gives up. Absent: it keeps its volume. */
      readonly volume?: {
        readonly claim: string;
        readonly uid: string;
        readonly diskId: string;
      };
    }
  /** Give up the disk of a pod that serves nothing. It comes back with a new one. */
  | {
      readonly type: 'ReplaceDisk';
      readonly ordinal: number;
      /** The pod. */
      readonly name: string;
      readonly uid: string;
      readonly resourceVersion: string;
      /** The disk to mark as lost; null: the cluster no longer counts on it. */
      readonly diskId: string | null;
      /** A person has said that the disk is lost. Otherwise, the evidence is checked again. */
      readonly isByWord: boolean;
      /** The evidence is that its host is gone. */
      readonly isHostGone: boolean;
      /** It has been missing for so long that it no longer waits for other failures to heal. */
      readonly isOverdue?: true;
      /** The volume is empty, and the node may not write to it. */
      readonly isUnwritable?: true;
      /** null: there is none, or it stays because its volume already holds the new disk. */
      readonly claim: Pick<ClaimView, 'name' | 'uid' | 'volumeName'> | null;
    }
  /** Take a lagging node off its volume, which is retained. It comes back on a new one. */
  | {
      readonly type: 'AbandonVolume';
      readonly ordinal: number;
      /** The pod. */
      readonly name: string;
      readonly uid: string;
      readonly diskId: string;
      readonly claim: Pick<ClaimView, 'name' | 'uid' | 'volumeName'>;
    }
  /** Make a retained volume available to a pod that finds no other. */
  | {
      readonly type: 'ReuseVolume';
      readonly volume: RetainedVolume;
      /** The claim to bind it to as it is; null: its provisioner erases it. */
      readonly claim: string | null;
      /** What may be done with it the next time. */
      readonly next: Reuse;
    }
  /** Mark the former disk of a node as lost. Its volume was replaced on purpose. */
  | { readonly type: 'ForgetDisk'; readonly ordinal: number; readonly diskId: string };

/**
 * A request to the cluster: a node is to leave it, or to stay after all. The cluster refuses what
 * is not safe, and nothing else waits for the answer.
 */
export interface Departure {
  readonly ordinal: number;
  readonly isLeaving: boolean;
  /** It leaves only to come back on a new volume. */
  readonly isReturning: boolean;
}

export interface Event {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
  /** Distinguishes it from another one with the same text: the UID of a pod. */
  readonly subject?: string;
}

/** The operation in progress, for people. No decision depends on it. */
export interface Operation {
  readonly kind:
    | 'Bootstrap'
    | 'ScaleOut'
    | 'ScaleIn'
    | 'Roll'
    | 'ChangeVoters'
    | 'GrowVolumes'
    | 'ReplaceVolumes'
    | 'Recover'
    | 'Delete';
  readonly ordinal: number | null;
  readonly step: string;
  readonly blockedBy: string | null;
}

export interface Plan {
  readonly writes: readonly Write[];
  readonly risky: RiskyAction | null;
  readonly departure: Departure | null;
  /**
   * All conditions, in a fixed order, without times. The status keeps the times of those that did
   * not change.
   */
  readonly conditions: readonly Omit<Condition, 'lastTransitionTime'>[];
  readonly operation: Operation | null;
  readonly events: readonly Event[];
  /** Recorded once the risky action is done, because it may be refused. */
  readonly eventsOfRisky: readonly Event[];
  /**
   * When to check again without a change of a watched object; null: only at the periodic resync.
   */
  readonly requeueAfterMs: number | null;
}
