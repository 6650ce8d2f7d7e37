/** The quirks of one connection's client. The first request that shows its library settles them. */
import type { RequestOf } from '../../../../protocol/kafka/api.ts';
import type { KafkaHeader } from '../../../../protocol/kafka/frames.ts';
import type { KAFKA_APIS, KafkaApiName } from '../../../../protocol/kafka/messages/index.ts';
import { identifyByName, isEndTxnOfKafkaPython, isProduceOfKafkajs } from './clientLibrary.ts';
import type { ClientLibrary } from './clientLibrary.ts';
import { QUIRK_ROWS, type Quirk } from './quirkTable.ts';

type Request<Name extends KafkaApiName> = RequestOf<(typeof KAFKA_APIS)[Name]>;

export class ClientQuirks {
  /** null until the library is known. */
  #quirks: ReadonlySet<Quirk> | null = null;
  #firstCorrelationId: number | null = null;
  #hasName = false;

  has(quirk: Quirk): boolean {
    return this.#quirks?.has(quirk) === true;
  }

  /** @param request - null for an ApiVersions request that is too new to read. */
  noteRequest(api: KafkaApiName, header: KafkaHeader, request: unknown): void {
    if (this.#quirks !== null) return;
    const library = this.#identify(api, header, request);
    if (library === null) return;
    const rows = QUIRK_ROWS.filter(([, { libraries }]) => libraries.includes(library));
    this.#quirks = new Set(rows.map(([quirk]) => quirk));
  }

  #identify(api: KafkaApiName, header: KafkaHeader, request: unknown): ClientLibrary | null {
    this.#firstCorrelationId ??= header.correlationId;
    if (api === 'Produce')
      return isProduceOfKafkajs(header, request as Request<'Produce'>) ? 'kafkajs' : null;
    if (api === 'EndTxn' && !this.#hasName)
      return isEndTxnOfKafkaPython(header, this.#firstCorrelationId) ? 'kafka-python' : null;
    if (api !== 'ApiVersions' || request === null) return null;
    const { clientSoftwareName, clientSoftwareVersion } = request as Request<'ApiVersions'>;
    if (clientSoftwareName === '') return null;
    this.#hasName = true;
    return identifyByName(`${clientSoftwareName} ${clientSoftwareVersion}`, header.clientId);
  }
}
