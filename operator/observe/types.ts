/**
 * What a pass of the operator knows. It is read once, at the beginning. Plain data, and only what
 * decisions need. The plan is a pure function of it.
 */
import type { ClusterStatus, NodeStatus, Verdict } from '../../protocol/admin/types.ts';
import type { Judgement } from '../api/conditions.ts';
import type { Reuse } from '../api/retainedVolume.ts';
import type { PodAccess, PodTls } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { compareAmounts } from '../desired/quantity.ts';

/** The present state of a child object. */
export interface ChildView {
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  /** As it was read, to compare it with the desired object. */
  readonly object: Readonly<Record<string, unknown>>;
  /**
   * Former: it belongs to a deleted WalrusCluster of the same name, and is about to be deleted with
   * it.
   */
  readonly ownership: 'Own' | 'Former' | 'Foreign';
  readonly isDeleting: boolean;
}

export interface StatefulSetView extends ChildView {
  readonly replicas: number;
  /** The revision of the wanted template. */
  readonly updateRevision: string;
  /** The last revision that all pods had. Re-created pods get it. */
  readonly currentRevision: string;
  /**
   * An exception is the pod with this UID, which is being replaced by one with the wanted template;
   * null: there is none (plan/replacing.ts).
   */
  readonly replacing: string | null;
  readonly observedGeneration: number;
  readonly generation: number;
}

/** How a container failed. */
export interface ContainerEnd {
  /** It has not failed: its host has restarted. */
  readonly isLost: boolean;
  readonly exitCode: number;
  /** In one word: `Error`, `OOMKilled` ... */
  readonly reason: string;
  /** The reason in the end of its log, in one line; '' if there is none. */
  readonly words: string;
}

export interface PodView {
  /** The ordinal in the StatefulSet. It is also the node's id, because ordinals start at 1. */
  readonly ordinal: number;
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly revision: string;
  readonly image: string;
  readonly phase: 'Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Unknown';
  readonly isReady: boolean;
  readonly isDeleting: boolean;
  /** When a deleted pod should be gone. On a dead host, it stays. */
  readonly goneByMs: number | null;
  readonly nodeName: string | null;
  readonly ip: string | null;
  /** The address of its host within Kubernetes. */
  readonly hostIp: string | null;
  /**
   * Why its container waits or has ended (`CrashLoopBackOff`, `ImagePullBackOff`, `Error` ...), why
   * the pod has no host (`Unschedulable`, `SchedulingGated`, `SchedulerError` ...), or why its host
   * has ended it (`Evicted`, `NodeShutdown` ...); null: no trouble.
   */
  readonly trouble: string | null;
  /** What Kubernetes says about the trouble, in one line; '' if it says no more. */
  readonly explanation: string;
  /** How its container failed the last time; null: it never has. */
  readonly lastEnd: ContainerEnd | null;
  /** Kubernetes no longer hears from its host. */
  readonly isHostSilent: boolean;
  /** The scheduler has reported that the pod has no host yet. */
  readonly isUnscheduled: boolean;
  /** The gates that keep the scheduler from looking for a host. */
  readonly schedulingGates: readonly string[];
  /** Present if it is labeled as the spare of a move. */
  readonly isSpare?: true;
  readonly tls: PodTls;
  readonly access: PodAccess;
  /** The listeners for clients outside that its node has, as `name=port`. */
  readonly listeners: readonly string[];
  readonly restarts: number;
  readonly createdAtMs: number;
  /** When the condition Ready last changed. */
  readonly readyChangedAtMs: number | null;
}

/** The volume of a claim, with the amounts as Kubernetes writes them. */
export interface ClaimVolume {
  /** What the claim asks for. */
  readonly requested: string | null;
  /** What the volume has; null: there is none yet. */
  readonly capacity: string | null;
  /** null or '': none, so Kubernetes does not grow the volume. */
  readonly storageClass: string | null;
  /** Why the volume does not grow, in one line; '' if Kubernetes reports nothing. */
  readonly problem: string;
  /** Since when the volume has grown, and its file system has not; null: it is not so. */
  readonly fileSystemPendingSinceMs: number | null;
}

export interface ClaimView {
  readonly ordinal: number;
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly phase: 'Pending' | 'Bound' | 'Lost';
  readonly volumeName: string | null;
  readonly volume: ClaimVolume;
  /** The annotation `walrus.io/move`: the move for which it was created. */
  readonly move?: string | undefined;
  /**
   * The annotation `walrus.io/cluster-id`: the cluster whose data it holds; null if there is none.
   */
  readonly clusterId: string | null;
  /**
   * The annotation `walrus.io/bootstrap-disk`, which is set before the cluster starts; null: it had
   * not started, or started with an earlier version.
   */
  readonly bootstrapDisk: string | null;
  /** The annotation `walrus.io/client-port`. */
  readonly portNote?: string | undefined;
  /**
   * Deleted, or about to be together with its former StatefulSet. It exists until no pod uses it
   * any more.
   */
  readonly isDeleting: boolean;
}

export interface VolumeLocality {
  /** Local: the volume goes with its host. Network: it outlives it. */
  readonly verdict: 'Local' | 'Network' | 'Unknown';
  /** It is tied to one host, and may be given up without confirmation. */
  readonly isCertain: boolean;
}

/** The volume of a pod that finds no host. */
export interface VolumeView {
  readonly name: string;
  /** The only host that can use the volume, by its host name; null if there may be others. */
  readonly host: string | null;
  /**
   * HostGone: Kubernetes has no such host any more. A host that is not ready is there. Missing: the
   * volume itself does not exist. Forbidden: the operator may not look. HostUnmatched: as
   * HostGone, but by a label that is not known to name one host.
   */
  readonly state: 'Present' | 'HostGone' | 'HostUnmatched' | 'Missing' | 'Forbidden';
  /** Present if its host accepts the pod, which is therefore about to be scheduled. */
  readonly isHostUsable?: true;
}

/** Has a volume that is smaller than `size`. */
export function isSmaller({ volume, isDeleting }: ClaimView, size: string): boolean {
  return !isDeleting && (compareAmounts(volume.capacity, size) ?? 0) < 0;
}

/**
 * The node itself reports that it serves nothing: it does not belong to a cluster, or has not
 * joined it again yet.
 */
export function isIdle({ phase }: NodeStatus): boolean {
  return phase === 'Joining' || phase === 'Registering';
}

/**
 * The answers of the nodes. Missing does not mean false: the state of a node that cannot be reached
 * is unknown.
 */
export interface AdminView {
  /** The answers of the pods' own nodes, by ordinal. */
  readonly nodes: ReadonlyMap<number, NodeStatus>;
  /** The best answer about the cluster: from a leader if possible. */
  readonly cluster: ClusterStatus | null;
  /** `can-restart` for the nodes that the plan may want to restart. */
  readonly canRestart: ReadonlyMap<number, Verdict>;
  /** The nodes that are known to be decommissioning. */
  readonly leaving: ReadonlyMap<number, LeavingNode>;
  /** The leader has not said who is leaving, so no decommission may begin. */
  readonly isLeavingUnknown?: true;
  /** Why no node could be reached, for people; null if one was. */
  readonly problem: string | null;
  /** With a problem: the network is not its cause, but TLS or a node's refusal. */
  readonly isReached?: boolean;
}

/** What a node that leaves the cluster still has. */
export interface LeavingNode {
  /** Copies that others still have to make, or that it still has to delete. */
  readonly copies: number;
  /** On its disk; null while unknown. */
  readonly usedBytes: number | null;
  /** On the disks of all nodes, as far as is known. */
  readonly clusterBytes?: number;
  /** At the present rate; null while unknown. */
  readonly remainingMs: number | null;
  /** Why it does not continue, for people; '' if it does. */
  readonly problem: string;
}

/** The certificate in a Secret. */
export interface CertificateView extends Validity {
  /** When it, or one of its issuers, expires. */
  readonly pathUntilMs?: number;
  /** DNS names, also with a wildcard, and IP addresses. */
  readonly names: readonly string[];
  /** Why nodes could not use the Secret, as the end of a sentence; null if they can. */
  readonly problem: string | null;
  /** Whether the present authority of the cluster has signed it. */
  readonly isOfAuthority: boolean;
  /** Whether whoever uses the Secret trusts that authority. */
  readonly trustsAuthority: boolean;
  /** Whether they trust a CA with another key. */
  readonly trustsOthers: boolean;
}

export interface Validity {
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface AuthorityView extends Validity {
  /** A digest of its public key, which a renewal keeps. */
  readonly id: string;
}

/** The Secret in which the operator keeps a certificate for the nodes. */
export interface IssuedView {
  /** null: the Secret does not exist. */
  readonly certificate: CertificateView | null;
  /** When the present CA was added to it. */
  readonly trustedSinceMs: number;
  /** Whether the spec asks for this Secret. */
  readonly isWanted: boolean;
  /** Whether a pod has it. */
  readonly isMounted: boolean;
}

/** Facts about the Secrets of a cluster, and nothing secret. */
export interface SecurityView {
  /** Of the Secret that the spec asks for; null: there is none. */
  readonly certificate: CertificateView | null;
  /** The authority that the operator has made; null: there is none, or it cannot be used. */
  readonly authority: AuthorityView | null;
  /** null: neither the spec nor a pod needs a certificate of that authority. */
  readonly issued: IssuedView | null;
  /** Of the certificates that pods have, the one that expires first. */
  readonly mounted: (Validity & { readonly secretName: string }) | null;
  /** The Secrets of the CA and the token that would not last exactly as long as the volumes. */
  readonly wronglyRetained: readonly string[];
  /** Whether pods have another certificate than the spec's, and the bundle lacks a CA of either. */
  readonly isBundleDue: boolean;
  /** Whether the operator has a token and a password for the cluster. */
  readonly hasAccess: boolean;
  /** Secrets with names that the operator needs, and that are not its own. */
  readonly foreign: readonly string[];
  /** Why the operator cannot know; null if it does. */
  readonly problem: string | null;
}

/** What decides whether a drain may proceed. */
export interface CordonView {
  /** The hosts of pods that are cordoned, or tainted or deleted to the same effect. */
  readonly hosts: readonly string[];
  /** Whether a host without a node could take one. Only looked up while a node lags. */
  readonly hasFreeHost: boolean;
}

/** A volume that the operator has retained, on a host that could take a pod. */
export interface RetainedVolume {
  readonly name: string;
  readonly resourceVersion: string;
  readonly host: string;
  readonly diskId: string;
  readonly reuse: Reuse;
}

/** A volume that holds a node's disk, and that the operator keeps beyond its claim. */
export interface KeptVolume {
  readonly name: string;
  readonly resourceVersion: string;
  readonly clusterId: string;
  readonly ordinal: number;
  /** null: no node is known to have joined the cluster with it. */
  readonly diskId: string | null;
  readonly claimAnnotations: Readonly<Record<string, string>>;
  /** Of the claim that it is, or was last, bound to. */
  readonly claimUid: string | null;
  /** Whether its reclaim policy is `Retain`. */
  readonly isRetained: boolean;
  /** Whether that policy was `Delete` before. */
  readonly isErasable: boolean;
  /** Whether it is also a RetainedVolume. */
  readonly isOfferedForReuse: boolean;
  readonly storageClassName: string;
  readonly capacity: string;
}

/** The topics and users that objects declare in a cluster; undefined while unknown. */
export type DeclaredNames = Readonly<Record<'topics' | 'users', ReadonlySet<string> | undefined>>;

export interface Observed {
  readonly nowMs: number;
  readonly cluster: WalrusCluster;
  readonly statefulSet: StatefulSetView | null;
  /** All other children that exist, by `Kind/name`. */
  readonly children: ReadonlyMap<string, ChildView>;
  /** Kinds that this API server does not have or does not let the operator read, and why. */
  readonly unserved: ReadonlyMap<string, string>;
  readonly pods: readonly PodView[];
  readonly claims: readonly ClaimView[];
  /** The volumes of pods that find no host, by ordinal. */
  readonly volumes: ReadonlyMap<number, VolumeView>;
  /** Of the bound claims, by ordinal. */
  readonly localities?: ReadonlyMap<number, VolumeLocality>;
  /**
   * Whether a StorageClass lets volumes grow, by name. Only classes of volumes that are smaller
   * than wanted, and only if the operator may read them.
   */
  readonly expandable: ReadonlyMap<string, boolean>;
  /** Where clients outside reach hosts, by name. Only those that are asked for, and known. */
  readonly hosts: ReadonlyMap<string, string>;
  /** The shared hosts whose drain has begun. */
  readonly drainingHosts?: readonly string[];
  /** Absent while any pod may be evicted, and if the operator may not read hosts. */
  readonly cordons?: CordonView | undefined;
  /** Only looked up while a pod waits for a new volume. */
  readonly retainedVolumes?: readonly RetainedVolume[];
  /** Whether the volumes would outlive their claims; null if the spec does not want that. */
  readonly volumeRetention?: Judgement<'VolumesRetained'> | null;
  /** What Kubernetes has warned about objects that the cluster waits for, by `Kind/name`. */
  readonly warnings: ReadonlyMap<string, string>;
  readonly admin: AdminView;
  readonly security: SecurityView;
  /** Only looked up while the spec pauses topics or users. */
  readonly declared?: DeclaredNames;
  /** What a Secret of `spec.objectStore` lacks. */
  readonly storeSecretProblem?: string;
}

/** Of a cluster without Secrets. */
export const NO_SECURITY: SecurityView = {
  certificate: null,
  authority: null,
  issued: null,
  mounted: null,
  hasAccess: false,
  foreign: [],
  problem: null,
  wronglyRetained: [],
  isBundleDue: false,
};
