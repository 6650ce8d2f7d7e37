/** What the handler of a Kafka request gets beside the request. */
import { isWalrusError, messageOf } from '../../../base/errors.ts';
import { kafkaErrorOf } from '../../../protocol/kafka/errors.ts';
import type { KafkaApiName } from '../../../protocol/kafka/messages/index.ts';
import type { Reservation } from '../../log/read/responseBudget.ts';
import type { ProducerConnection } from '../../log/append/handovers.ts';
import type { Principal } from '../../security/principal.ts';
import type { Services } from '../../services/services.ts';
import type { Producer } from '../../state/transactions.ts';
import type { FetchSessionSlot } from './fetchSessionSlot.ts';
import type { ClientQuirks } from './quirks/clientQuirks.ts';
import type { RackRedirects } from './rackRedirects.ts';
import type { FetchRedirects } from './redirects/fetchRedirects.ts';
import type { ProduceRedirects } from './redirects/produceRedirects.ts';

/** A client may have sent the text that a message repeats. */
const MESSAGE_LENGTH_MAX = 1000;

/** What a connection remembers from one request to the next. */
export interface KafkaSessionState extends ProducerConnection {
  /** How the client wants to authenticate; null before it has said so. */
  mechanism: string | null;
  readonly quirks: ClientQuirks;
  /** Who has yet to repeat a commit, because it may have overtaken its records. */
  deferredCommit: Producer | null;
  readonly fetches: FetchSessionSlot;
  readonly redirects: RackRedirects;
  readonly fetchRedirects: FetchRedirects;
  readonly produceRedirects: ProduceRedirects;
}

export interface KafkaCall {
  readonly services: Services;
  readonly principal: Principal;
  readonly session: KafkaSessionState;
  /** Memory for the response. */
  readonly reservation: Reservation;
  readonly api: KafkaApiName;
  readonly version: number;
  /** When the request was read. */
  readonly readMs: number;
  /** The id that the client gives itself, and where it connects from. */
  readonly client: { readonly id: string; readonly address: string };
}

/** Maps a failure to Kafka's error, and counts it. Rethrows a bug. */
export function failureOf(
  { services, api }: KafkaCall,
  error: unknown,
): { readonly errorCode: number; readonly errorMessage: string } {
  if (!isWalrusError(error)) throw error;
  services.context.metrics.failed('kafka', error.code);
  return {
    errorCode: kafkaErrorOf(error, api),
    errorMessage: errorMessageOf(error),
  };
}

/** Returns a failure's message, short enough for a response. */
export function errorMessageOf(error: unknown): string {
  return messageOf(error).slice(0, MESSAGE_LENGTH_MAX);
}

/** Serves a request that reports its failure at the top level of the response. */
export async function orFailure<Response>(
  call: KafkaCall,
  serve: () => Response | Promise<Response>,
): Promise<Response | ReturnType<typeof failureOf>> {
  try {
    return await serve();
  } catch (error) {
    return failureOf(call, error);
  }
}
