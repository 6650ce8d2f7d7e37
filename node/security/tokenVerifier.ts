/** How a node checks OIDC tokens. node/io/oidc implements it. */
import type { Identity } from '../../base/access/principals.ts';

/**
 * Returns whom an OIDC token stands for, and for how much longer.
 * @throws {WalrusError} AUTHENTICATION_FAILED, or a retriable error if the issuer is down.
 */
export type TokenVerifier = (token: string) => Promise<Identity & { readonly lifetimeMs: number }>;
