/**
 * The requests that a node still serves while it closes their connection (ADR 0481). They get no
 * response, so storing any other would duplicate its records when its client retries.
 */
import type { RequestOf } from '../../../protocol/kafka/api.ts';
import type { produce as api } from '../../../protocol/kafka/messages/produce.ts';
import {
  BATCH_HEADER_BYTES,
  producerEpochOf,
  producerIdOf,
} from '../../../protocol/recordBatch.ts';
import { tryReceive } from './requests.ts';
import type { ReceivedRequest } from './requests.ts';

/** How long a connection is read after its last response, unless the client closes it. */
export const LATE_READ_MS_MAX = 2000;
const KAFKAJS_PRODUCE_VERSION = 7;

/**
 * Whether a request's records may be lost if it is dropped. Nobody retries `acks=0`. The retry of
 * kafkajs leaves out a partition if its new leader has responded to the same `send()`.
 */
export function isLostIfDropped({ header, served, request }: ReceivedRequest): boolean {
  if (served.name !== 'Produce') return false;
  const { acks, topicData } = request as RequestOf<typeof api>;
  if (acks === 0) return true;
  if (header.version !== KAFKAJS_PRODUCE_VERSION) return false;
  const batch = topicData[0]?.partitionData[0]?.records ?? null;
  if (batch === null || batch.length < BATCH_HEADER_BYTES) return false;
  // Without a producer id, the other clients of that version write the epoch as -1.
  return producerIdOf(batch) < 0 && producerEpochOf(batch) === 0;
}

/** The same for a request that is not decoded yet. */
export function isFrameLostIfDropped(frame: Uint8Array): boolean {
  const received = tryReceive(frame);
  return received !== null && isLostIfDropped(received);
}
