/** The schemas that `consume` and `produce` have read from a registry. */
import { WalrusError } from '../../base/errors.ts';
import { readReferences } from '../../base/schemas/references.ts';
import type { RegistryClient } from '../../client/registry/registryClient.ts';
import type { RecordSchema } from '../../schemas/records/decoder.ts';
import { FieldError } from '../../schemas/records/values.ts';

const CACHED_COUNT_MAX = 200;

/** Keeps a decoder or an encoder for each id or GUID. */
export class RecordSchemas<Codec> {
  readonly #registry: RegistryClient;
  readonly #create: (schema: RecordSchema) => Codec;
  readonly #cached = new Map<number | string, Codec>();

  constructor(registry: RegistryClient, create: (schema: RecordSchema) => Codec) {
    this.#registry = registry;
    this.#create = create;
  }

  /**
   * @param subject - That of the record's topic.
   * @throws {WalrusError} SCHEMA_NOT_FOUND, INVALID_SCHEMA, or why the registry has failed.
   */
  async get(id: number | string, subject?: string): Promise<Codec> {
    const key = subject === undefined ? id : `${id} ${subject}`;
    const cached = this.#cached.get(key);
    if (cached !== undefined) return cached;
    const found = await this.#registry.readSchema(id, subject);
    const references = await readReferences(found, (each) => this.#registry.readReference(each));
    try {
      const codec = this.#create({
        type: found.schemaType ?? 'AVRO',
        text: found.schema,
        references,
      });
      if (this.#cached.size >= CACHED_COUNT_MAX) this.#cached.clear();
      this.#cached.set(key, codec);
      return codec;
    } catch (cause) {
      const message = `Schema ${id} cannot be used: ${FieldError.describe(cause)}`;
      throw new WalrusError('INVALID_SCHEMA', message, { cause });
    }
  }
}
