/** How the clients of a listener authenticate (docs/security.md#listeners). */

/** SASL's names, and CERTIFICATE: a client certificate names the user. */
export const MECHANISMS = [
  'SCRAM-SHA-256',
  'SCRAM-SHA-512',
  'PLAIN',
  'OAUTHBEARER',
  'CERTIFICATE',
] as const;
export type Mechanism = (typeof MECHANISMS)[number];

export interface LoginPolicy {
  readonly isRequired: boolean;
  readonly mechanisms: readonly Mechanism[];
  /** Whether passwords and tokens are accepted without TLS. */
  readonly allowsPlaintext: boolean;
}

export const OPTIONAL_LOGIN: LoginPolicy = {
  isRequired: false,
  mechanisms: MECHANISMS,
  allowsPlaintext: false,
};
