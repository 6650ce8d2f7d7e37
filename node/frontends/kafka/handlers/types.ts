/** How a Kafka request is served. */
import type { RequestOf, ResponseOf } from '../../../../protocol/kafka/api.ts';
import type { KAFKA_APIS, KafkaApiName } from '../../../../protocol/kafka/messages/index.ts';
import type { Services } from '../../../services/services.ts';
import type { KafkaCall } from '../call.ts';

interface Handler<Name extends KafkaApiName> {
  /** The first and the last version. */
  readonly versions: readonly [number, number];
  /** Whether a request may begin while others like it are being served. Without it: never. */
  readonly isConcurrent?: (
    request: RequestOf<(typeof KAFKA_APIS)[Name]>,
    services: Services,
  ) => boolean;
  /**
   * Handles a request. Its byte fields are valid until the first await only.
   * @returns null if the request has no response.
   */
  serve(
    request: RequestOf<(typeof KAFKA_APIS)[Name]>,
    call: KafkaCall,
  ): Promise<ResponseOf<(typeof KAFKA_APIS)[Name]> | null>;
}

export type Handlers = { readonly [Name in KafkaApiName]?: Handler<Name> };
