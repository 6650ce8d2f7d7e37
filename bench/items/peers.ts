/** Walrus beside other products. Kafka is not started until the first item that needs it. */
import type { Contest } from '../types.ts';
import { AWAITED_ITEMS } from './peersAwaited.ts';
import { BATCHED_ITEMS } from './peersBatched.ts';
import { EMBEDDED_PEER_ITEMS } from './peersEmbedded.ts';

export const PEER_ITEMS: readonly Contest[] = [
  ...AWAITED_ITEMS,
  ...BATCHED_ITEMS,
  ...EMBEDDED_PEER_ITEMS,
];
