/** Objects as the API server accepts them, and what the builders need besides the WalrusCluster. */

import type { TlsStage } from '../api/security.ts';

/** One of the operator's objects. Pure data, keys in a fixed order. */
export interface KubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly OwnerReference[];
  };
  readonly [field: string]: unknown;
}

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller: true;
  readonly blockOwnerDeletion: boolean;
}

export interface OperatorDefaults {
  /**
   * The namespace of the operator's pods; absent if it is not in Kubernetes, or does not know it.
   */
  readonly operatorNamespace?: string;
  /** The web address for links in alerts, see Runbook; absent: no links. */
  readonly runbookUrl?: string;
  /**
   * The image for a cluster that names neither an image nor a version; absent: `imageRepository`
   * with the operator's version.
   */
  readonly image?: string;
  /** The image for a cluster that names a version but no image. The version is the tag. */
  readonly imageRepository: string;
  /** Whether the platform assigns the user ids of pods, as OpenShift does. */
  readonly hasPlatformUserIds?: boolean;
  /** The operator's own version, for clusters that name none. */
  readonly version: string;
}

export interface DesiredOptions {
  readonly defaults: OperatorDefaults;
  /** The TLS that new pods get (plan/tls.ts); absent: what the spec asks for. */
  readonly tls?: TlsStage;
  /** Whether nodes may lower the cluster's access control (plan/security/weakerAccess.ts). */
  readonly allowsWeakerAccess?: boolean;
  /** How many nodes there are, which may be more than the spec asks for. */
  readonly nodesCount?: number;
  /** The hosts that external listeners advertise. */
  readonly advertised?: readonly string[];
}

/**
 * All children of one cluster. The StatefulSet has no `replicas`, because only the plan sets them.
 */
export interface Desired {
  readonly statefulSet: KubernetesObject;
  readonly image: string;
  /** null: the version of spec.image, whatever that is. */
  readonly version: string | null;
  /** All other objects, in the order in which they are applied. */
  readonly others: readonly KubernetesObject[];
}
