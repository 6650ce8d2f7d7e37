/**
 * Each forced recovery begins a new generation of a cluster (F4). Clients keep seeing the same
 * cluster id. Peers append the generation to it in their handshake, so nodes of different
 * generations never exchange a message.
 *
 * A generation is written as `.NUMBER.DISK`, with the first digits of the surviving disk's id. The
 * original one is the empty string.
 */
import type { WalrusError } from '../../base/errors.ts';

const GENERATION = /^\.([1-9]\d{0,5})\.[0-9a-f]{8}$/;
const CLUSTER_ID_DIGITS = 32;
const DISK_DIGITS = 8;

/** Names the generation that a recovery from this disk begins. */
export function generationName(number: number, diskId: string): string {
  return `.${number}.${diskId.slice(0, DISK_DIGITS)}`;
}

/** Counts the recoveries that led to a generation; 0 for anything that is not one. */
export function generationNumber(generation: string): number {
  return Number(GENERATION.exec(generation)?.[1] ?? 0);
}

/** Splits the id that a peer sends. */
export function splitPeerId(id: string): { clusterId: string; generation: string } {
  return { clusterId: id.slice(0, CLUSTER_ID_DIGITS), generation: id.slice(CLUSTER_ID_DIGITS) };
}

/** Whether an error is the rejected handshake of two generations of one cluster. */
export function isOtherGeneration({ details: { clusterId, expected } }: WalrusError): boolean {
  if (typeof clusterId !== 'string' || typeof expected !== 'string') return false;
  return splitPeerId(clusterId).clusterId === splitPeerId(expected).clusterId;
}
