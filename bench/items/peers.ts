/** Walrus beside other products. The items without Kafka come first: it is not started yet. */
import type { Contest } from '../types.ts';
import { AWAITED_ITEMS } from './peersAwaited.ts';

export const PEER_ITEMS: readonly Contest[] = [...AWAITED_ITEMS];
