/** The terms of a cluster's certificates that both the operator and cert-manager follow. */
import { GROUP } from './walrusCluster.ts';

/** A certificate is renewed once this share of its lifetime is used. */
export const RENEWAL_SHARE = 1 / 3;

/**
 * On a WalrusCluster: a user's confirmation that the clients trust the CA with this id. It has no
 * effect on any other CA.
 */
export const CONFIRM_CA_ANNOTATION = `${GROUP}/confirm-ca`;
/** On the nodes' Secret: when the present CA was added to its `ca.crt`. */
export const TRUSTED_SINCE_ANNOTATION = `${GROUP}/trusted-since`;
