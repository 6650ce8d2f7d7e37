/**
 * Decides which peers must prove that they know a secret of the cluster, and makes and checks those
 * proofs (protocol/peer/challenge.ts, ADR 0600).
 *
 * - A node with a secret challenges every peer, even if it would admit it anyway: that peer may
 *   require the proof that follows its own.
 * - The connecting side proves first, so a stranger gets nothing to guess the secret against.
 * - Two nodes need only one secret in common, so it can be rotated while they run.
 */
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { WalrusError } from '../../base/errors.ts';
import { randomBytes } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import { NONCE_BYTES, signedBytes } from '../../protocol/peer/challenge.ts';
import type { PeerProof, Side, Transcript } from '../../protocol/peer/challenge.ts';
import { equalInConstantTime } from '../../protocol/scram.ts';

export interface PeerSecrets {
  /** Whether a peer without a proof is refused. */
  readonly isRequired: boolean;
  /** Returns the present secrets; none if they cannot be read. */
  list(): readonly string[];
  /** HMAC-SHA-256. */
  sign(key: Uint8Array, data: Uint8Array): Uint8Array;
}

export class PeerAuthenticator {
  readonly #secrets: PeerSecrets | undefined;
  readonly #random: Random;

  constructor(secrets: PeerSecrets | undefined, random: Random) {
    this.#secrets = secrets;
    this.#random = random;
  }

  /** Returns the nonce with which to challenge a peer; null for no challenge. */
  challenge(): Uint8Array | null {
    return this.#secrets === undefined ? null : this.newNonce();
  }

  newNonce(): Uint8Array {
    return randomBytes(this.#random, NONCE_BYTES);
  }

  prove(side: Side, transcript: Transcript): PeerProof {
    const secrets = this.#secrets;
    const signed = signedBytes(side, transcript);
    const macs = secrets?.list().map((secret) => secrets.sign(encodeUtf8(secret), signed)) ?? [];
    return { nonce: transcript.nonce, macs };
  }

  /** Whether the other side has signed this connection with one of this node's secrets. */
  verify(side: Side, transcript: Transcript, { macs }: PeerProof): boolean {
    const expected = this.prove(side, transcript).macs;
    return expected.some((own) => macs.some((mac) => equalInConstantTime(own, mac)));
  }

  /** Why a peer that has proved nothing is refused; null if it is admitted. */
  refusalOf(address: string): WalrusError | null {
    if (this.#secrets?.isRequired !== true) return null;
    const message = `The node at ${address} has not proved that it belongs to this secured cluster: give all nodes the same token with --admin-token-file`;
    return new WalrusError('AUTHENTICATION_FAILED', message);
  }
}
