/**
 * Clients that register schemas through any node, and race for the same subjects (ADR 0540). Each
 * schema has one optional field. Two are compatible unless they give that field different types.
 */
import type { SchemaVersion } from '../../../base/schemas/types.ts';
import { chance, pick } from '../../../base/system/random.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type { BankWorld } from '../bank/kafkaCaller.ts';
import { Violation } from '../history.ts';
import { Actors } from './actors.ts';

const SUBJECTS = ['orders-value', 'payments-value'];
/** Its versions are deleted permanently, after which their ids must stay unused. */
const SCRATCH = 'scratch';
const TYPES = ['string', 'boolean', 'int'];
const WRITER_COUNT = 3;
const PACE_MS = 600;

export class SchemaUser {
  readonly actors: Actors;
  /** The text of every id that any node has ever named. A forced recovery does not reset it. */
  readonly #texts: Map<number, string>;
  readonly #registered: SchemaVersion[] = [];
  #fieldCount = 0;

  constructor(world: BankWorld, texts: Map<number, string>) {
    this.actors = new Actors(world);
    this.actors.paceMs = PACE_MS;
    this.#texts = texts;
  }

  async run(forMs: number): Promise<void> {
    const { actors } = this;
    const endMs = actors.nowMs + forMs;
    await actors.persist(() => this.#call('PUT /config', { compatibility: 'FULL_TRANSITIVE' }));
    await actors.repeat(
      () => actors.nowMs >= endMs,
      () => (chance(actors.random, 0.8) ? this.#race() : this.#churn()),
    );
  }

  /** @throws {Violation} */
  async check(): Promise<void> {
    const { actors } = this;
    const listing = actors.persist(() => this.#call('GET /schemas?limit=100000'));
    const all = (await actors.world.cluster.settled(listing)).body as SchemaVersion[];
    const types = new Map<string, number>();
    for (const each of all) {
      this.#noteId(each);
      const field = `${each.subject} ${/"field\d+"/.exec(each.schema)?.[0]}`;
      const earlier = types.get(field);
      if (earlier !== undefined)
        throw new Violation(
          'SchemasCompatible',
          `${field} is in versions ${earlier} and ${each.version}`,
        );
      types.set(field, each.version);
    }
    const stored = new Set(all.map(showVersion));
    const lost = this.#registered.find((each) => !stored.has(showVersion(each)));
    if (lost !== undefined) throw new Violation('SchemaKept', `${showVersion(lost)} is gone`);
  }

  /** Several writers introduce the same field at once, some with the same type. */
  async #race(): Promise<void> {
    const { random } = this.actors;
    const subject = pick(random, SUBJECTS);
    const field = this.#nextField();
    const register = async (): Promise<void> => {
      const registered = await this.#register(subject, field, pick(random, TYPES));
      if (registered === null) return;
      this.#registered.push(registered);
      await this.#resolve(registered);
    };
    await Promise.all(Array.from({ length: WRITER_COUNT }, register));
  }

  async #churn(): Promise<void> {
    await this.#register(SCRATCH, this.#nextField(), 'int');
    await this.#call(`DELETE /subjects/${SCRATCH}`);
    await this.#call(`DELETE /subjects/${SCRATCH}?permanent=true`);
  }

  /** Unique also after a forced recovery, since time continues. */
  #nextField(): string {
    this.#fieldCount += 1;
    return `field${Math.floor(this.actors.nowMs) * 1000 + (this.#fieldCount % 1000)}`;
  }

  async #register(subject: string, name: string, type: string): Promise<SchemaVersion | null> {
    const fields = [{ name, type: ['null', type], default: null }];
    const schema = JSON.stringify({ type: 'record', name: 'Event', fields });
    const response = await this.#call(`POST /subjects/${subject}/versions`, { schema });
    if (response?.status !== 200) return null;
    const registered = { ...(response.body as SchemaVersion), schema };
    this.#noteId(registered);
    return registered;
  }

  /** A consumer may ask any node at once. That node may be unavailable, but never ignorant. */
  async #resolve(registered: SchemaVersion): Promise<void> {
    const { id, subject, version } = registered;
    const [byId, latest] = await Promise.all([
      this.#call(`GET /schemas/ids/${id}`),
      this.#call(`GET /subjects/${subject}/versions/latest`),
    ]);
    const isStale = latest?.status === 200 && (latest.body as SchemaVersion).version < version;
    if (byId?.status === 404 || latest?.status === 404 || isStale)
      throw new Violation('SchemaKept', `a node does not know ${showVersion(registered)}`);
    if (byId?.status === 200) this.#noteId(byId.body as SchemaVersion);
  }

  #noteId({ id, schema }: SchemaVersion): void {
    const known = this.#texts.getOrInsert(id, schema);
    if (known !== schema)
      throw new Violation('SchemaIdUnique', `id ${id} names ${known} and ${schema}`);
  }

  /** @returns null if the outcome is unknown. */
  async #call(line: string, json?: object): Promise<{ status: number; body: unknown } | null> {
    const [method = '', url = ''] = line.split(' ');
    const body = json === undefined ? '' : JSON.stringify(json);
    const response = await this.actors.ask(APIS.CallSchemaRegistry, { method, url, body });
    if (response === null || ![200, 404, 409].includes(response.status)) return null;
    return { status: response.status, body: JSON.parse(response.body) };
  }
}

function showVersion({ subject, version, id }: SchemaVersion): string {
  return `version ${version} of ${subject} with id ${id}`;
}
