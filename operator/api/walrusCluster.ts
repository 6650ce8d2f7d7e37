/**
 * A WalrusCluster as it is read from the API server: the types follow from the schema (schema.ts).
 */
import type { Static } from '@sinclair/typebox';
import type { spec } from './schemas/schema.ts';
import type { status } from './schemas/statusSchema.ts';

export const GROUP = 'walrus.io';
export const VERSION = 'v1alpha1';
export const API_VERSION = `${GROUP}/${VERSION}`;
export const KIND = 'WalrusCluster';
export const PLURAL = 'walrusclusters';

/** Includes the defaults of the schema, which the API server fills in. */
export type WalrusClusterSpec = Static<typeof spec>;
export type WalrusClusterStatus = Static<typeof status>;

/** The cluster's id, created once (ADR 0150). */
export const CLUSTER_ID_ANNOTATION = `${GROUP}/cluster-id`;
/**
 * The disk on which the cluster starts or has started. Also on its volume claims, which outlive it.
 */
export const BOOTSTRAP_DISK_ANNOTATION = `${GROUP}/bootstrap-disk`;
/**
 * The installation of the operator that manages the cluster: `namespace/name` of its lease (ADR
 * 0151).
 */
export const OPERATOR_ANNOTATION = `${GROUP}/operator`;

/**
 * A user's confirmation that the disk with this id is permanently lost. It has no effect on any
 * other disk.
 */
export const LOST_DISK_ANNOTATION = `${GROUP}/lost-disk`;

/** A person's request to recover the cluster from one disk: `DISK.NUMBER` (ADR 0201). */
export const RECOVER_FROM_ANNOTATION = `${GROUP}/recover-from`;
/** How many offsets each partition skips in that recovery. It is cleared with the request. */
export const OFFSET_GAP_ANNOTATION = `${GROUP}/offset-gap`;

/** The disk that a node gives up for a new volume, and the old volume (replacedVolume.ts). */
export const REPLACED_VOLUME_ANNOTATION = `${GROUP}/replaced-volume`;

/** On each child: a checksum of what was applied last. */
export const APPLIED_ANNOTATION = `${GROUP}/applied`;
/** On a StatefulSet, while one of its pods is replaced for a change: the pod's UID. */
export const REPLACING_ANNOTATION = `${GROUP}/replacing`;

type Security = Required<NonNullable<WalrusClusterSpec['security']>>;

/** Who may use the client port. */
export interface ClientPort {
  readonly accessControl: Security['accessControl'];
  readonly tls: NonNullable<Security['tls']['clients']>;
  readonly isAuthenticationRequired: boolean;
}

/** What exists of a cluster that is not new. */
export interface Running {
  readonly port: ClientPort;
  /** Absent if only its volume claims are left. */
  readonly image?: string | undefined;
}

export interface WalrusCluster {
  readonly apiVersion: typeof API_VERSION;
  readonly kind: typeof KIND;
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly generation: number;
    readonly creationTimestamp: string;
    readonly deletionTimestamp?: string;
    readonly finalizers?: readonly string[];
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec: WalrusClusterSpec;
  readonly status?: WalrusClusterStatus;
  /**
   * Not stored, and absent for a new cluster: what `withSecurityDefaults` has started from.
   * `unstated` lists the fields that keep their running values instead of the defaults.
   */
  readonly running?: Running & { readonly unstated: readonly string[] };
}

/** null: no operator manages it yet. */
export function operatorOf({ metadata }: WalrusCluster): string | null {
  const operator = metadata.annotations?.[OPERATOR_ANNOTATION] ?? '';
  return operator === '' ? null : operator;
}
