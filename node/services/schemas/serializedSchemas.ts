/** Protobuf schemas as descriptors. Making one needs the parser, so the latest ones are kept. */
import { registryError } from '../../../base/schemas/errors.ts';
import { MIB } from '../../../base/units.ts';
import type { Caller } from '../../security/authorizer.ts';
import type { StoredSchema } from '../../state/schemas/fields.ts';
import type { RegistryBackend } from './registryBackend.ts';
import { withClosure } from './storedSchemas.ts';

const KEPT_LENGTH_MAX = 4 * MIB;

export class SerializedSchemas {
  readonly #backend: RegistryBackend;
  /** By id and fingerprint, the oldest first. */
  readonly #kept = new Map<string, string>();
  #keptLength = 0;

  constructor(backend: RegistryBackend) {
    this.#backend = backend;
  }

  async get(caller: Caller, stored: StoredSchema): Promise<string> {
    const { id, fingerprint } = stored;
    const key = `${id} ${fingerprint}`;
    const kept = this.#kept.get(key);
    if (kept !== undefined) return kept;
    const serialized = await this.#backend.run(caller, 'serialize', () => {
      const { table } = this.#backend;
      // Its references may have gone with it.
      if (!table.schemas.has(id)) throw registryError('SchemaNotFound', `Schema ${id} not found`);
      return withClosure(table, stored);
    });
    if (!this.#kept.has(key)) this.#keep(key, serialized);
    return serialized;
  }

  #keep(newKey: string, serialized: string): void {
    this.#kept.set(newKey, serialized);
    this.#keptLength += newKey.length + serialized.length;
    for (const [key, value] of this.#kept) {
      if (this.#keptLength <= KEPT_LENGTH_MAX) return;
      this.#kept.delete(key);
      this.#keptLength -= key.length + value.length;
    }
  }
}
