/** The connecting side of one handshake: hello, perhaps a challenge, and the welcome. */
import { WalrusError } from '../../base/errors.ts';
import type { ForeignPeer } from '../../base/system/network.ts';
import { decodeChallenge, decodeProof, encodeProof } from '../../protocol/peer/challenge.ts';
import type { Transcript } from '../../protocol/peer/challenge.ts';
import {
  PEER_PROTOCOL_VERSION,
  decodeHelloAnswer,
  encodeHello,
} from '../../protocol/peer/envelope.ts';
import type { PeerHello } from '../../protocol/peer/envelope.ts';
import { clusterMismatch, versionMismatch } from './peerContext.ts';
import type { PeerContext } from './peerContext.ts';

export type GreetingOutcome =
  | { readonly type: 'Continues' | 'Welcomed' }
  | { readonly type: 'Failed'; readonly error: WalrusError; readonly foreignPeer?: ForeignPeer };

export class Greeting {
  readonly #address: string;
  readonly #context: PeerContext;
  readonly #send: (payload: Uint8Array) => void;
  readonly #hello: PeerHello;
  /** Set by a challenge. */
  #transcript: Transcript | undefined;
  #isProven = false;

  /** Sends the hello. */
  constructor(address: string, context: PeerContext, send: (payload: Uint8Array) => void) {
    this.#address = address;
    this.#context = context;
    this.#send = send;
    this.#hello = { protocolVersion: PEER_PROTOCOL_VERSION, ...context.local() };
    send(encodeHello(this.#hello));
  }

  /** Takes the peer's next frame. */
  take(frame: Uint8Array): GreetingOutcome {
    try {
      return this.#takeChallengeOrProof(frame) ? { type: 'Continues' } : this.#takeAnswer(frame);
    } catch (error) {
      if (!(error instanceof WalrusError)) throw error;
      return { type: 'Failed', error };
    }
  }

  #takeChallengeOrProof(frame: Uint8Array): boolean {
    const { authenticator } = this.#context;
    if (this.#transcript !== undefined) {
      const proof = decodeProof(frame);
      if (proof !== null)
        this.#isProven = authenticator.verify('accepting', this.#transcript, proof);
      return proof !== null;
    }
    const challenge = decodeChallenge(frame);
    if (challenge === null) return false;
    this.#transcript = { hello: this.#hello, challenge, nonce: authenticator.newNonce() };
    this.#send(encodeProof(authenticator.prove('connecting', this.#transcript)));
    return true;
  }

  #takeAnswer(frame: Uint8Array): GreetingOutcome {
    const address = this.#address;
    const answer = decodeHelloAnswer(frame);
    const isRefusal = answer instanceof WalrusError;
    const local = this.#context.local();
    const error = isRefusal
      ? seenFromHere(answer, address)
      : (versionMismatch(local, { ...answer, address }) ??
        clusterMismatch(local.clusterId, answer.clusterId, address));
    if (error !== null && error.code !== 'WRONG_CLUSTER') return { type: 'Failed', error };
    // Before a mismatch counts: another generation can make this node give way.
    const refusal = this.#isProven ? null : this.#context.authenticator.refusalOf(address);
    if (refusal !== null) return { type: 'Failed', error: refusal };
    if (error === null) return { type: 'Welcomed' };
    const { hasQuorum, hasMostNodes } = isRefusal ? answer.details : {};
    const standing = { hasQuorum: hasQuorum === true, hasMostNodes: hasMostNodes === true };
    const clusterId = String(error.details['clusterId']);
    return { type: 'Failed', error, foreignPeer: { clusterId, address, standing } };
  }
}

/**
 * A refusal is written from the view of the other node. This rewrites it for this node, to say
 * whose address is wrong.
 */
function seenFromHere(refusal: WalrusError, address: string): WalrusError {
  const { clusterId: ours, expected: theirs } = refusal.details;
  if (refusal.code !== 'WRONG_CLUSTER') return refusal;
  return clusterMismatch(String(ours), String(theirs), address) ?? refusal;
}
