/**
 * The requests that a node still serves while it closes their connection (ADR 0481). They get no
 * response, so storing any other would duplicate its records when its client retries.
 */
import type { RequestOf } from '../../../protocol/kafka/api.ts';
import type { produce as api } from '../../../protocol/kafka/messages/produce.ts';
import type { ClientQuirks } from './quirks/clientQuirks.ts';
import { tryReceive } from './requests.ts';
import type { ReceivedRequest } from './requests.ts';

/** How long a connection is read after its last response, unless the client closes it. */
export const LATE_READ_MS_MAX = 2000;

/** Whether a request's records may be lost if it is dropped. Nobody retries `acks=0`. */
export function isLostIfDropped(
  { served, request }: ReceivedRequest,
  quirks: ClientQuirks,
): boolean {
  if (served.name !== 'Produce') return false;
  return (request as RequestOf<typeof api>).acks === 0 || quirks.has('losesUnansweredBatches');
}

/** The same for a request that is not decoded yet. */
export function isFrameLostIfDropped(frame: Uint8Array, quirks: ClientQuirks): boolean {
  const received = tryReceive(frame);
  return received !== null && isLostIfDropped(received, quirks);
}
