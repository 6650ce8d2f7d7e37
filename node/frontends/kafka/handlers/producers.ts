/** Kafka's requests about producers. */
import { describeProducers } from '../describeProducers.ts';
import { initProducerId } from '../initProducerId.ts';
import { isReady, produce } from '../produce.ts';
import type { Handlers } from './types.ts';

export const PRODUCER_HANDLERS: Handlers = {
  Produce: { versions: [3, 11], isConcurrent: isReady, serve: produce },
  InitProducerId: { versions: [0, 4], serve: initProducerId },
  DescribeProducers: { versions: [0, 0], serve: describeProducers },
};
