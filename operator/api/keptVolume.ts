/** The notes on a PersistentVolume that holds a node's disk, and outlives its claim (ADR 0723). */
import { CLIENT_PORT_ANNOTATION } from './clientPort.ts';
import { BOOTSTRAP_DISK_ANNOTATION, CLUSTER_ID_ANNOTATION, GROUP } from './walrusCluster.ts';

/** Labels, so that `kubectl get pv` can select and show them. The cluster's name is one, too. */
export const NAMESPACE_LABEL = `${GROUP}/namespace`;
export const CLUSTER_ID_LABEL = CLUSTER_ID_ANNOTATION;
export const NODE_LABEL = `${GROUP}/node`;

/** The disk on the volume, once its node has joined the cluster with it. */
export const DISK_ANNOTATION = `${GROUP}/disk`;
/** The reclaim policy that the operator has replaced with `Retain`. */
export const FORMER_POLICY_ANNOTATION = `${GROUP}/former-reclaim-policy`;
/** These are also on the claim, and a new claim gets them back. */
export const CLAIM_ANNOTATIONS = [BOOTSTRAP_DISK_ANNOTATION, CLIENT_PORT_ANNOTATION] as const;
