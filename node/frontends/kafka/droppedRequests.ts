/** Finds the batches with `acks=0` in the requests that a connection drops unserved. */
import { WalrusError } from '../../../base/errors.ts';
import type { RequestOf } from '../../../protocol/kafka/api.ts';
import type { produce as api } from '../../../protocol/kafka/messages/produce.ts';
import { type Sender, noteDroppedTopics } from './droppedBatches.ts';
import { tryReceive } from './requests.ts';

export function noteDroppedRequest(frame: Uint8Array, error: WalrusError, sender: Sender): void {
  const received = tryReceive(frame);
  if (received?.served.name !== 'Produce') return;
  const { acks, topicData } = received.request as RequestOf<typeof api>;
  if (acks !== 0) return;
  sender.principal.client.setId(received.header.clientId); // it may be the first request
  noteDroppedTopics(topicData, error, sender);
}

/** For a request that has crossed the close of its connection, and is not served. */
export function noteLateRequest(frame: Uint8Array, sender: Sender): void {
  const error = new WalrusError('SHUTTING_DOWN', 'The node was closing the connection');
  noteDroppedRequest(frame, error, sender);
}
