/**
 * Clusters that descend from one, through mirrors, imports and restores. Each record has a new
 * schema: its key is the id, and its value is the schema's text.
 *
 * - In every cluster, an id names its writer's schema, or none.
 * - A promotion, an import and a restore lose no schema that their source had.
 */
import { assertDefined } from '../../../../base/assert.ts';
import { isWalrusError } from '../../../../base/errors.ts';
import { SeededRandom, chance, pick } from '../../../../base/system/random.ts';
import { failOver, recopy } from '../../../../client/admin/mirrorFailover.ts';
import { KafkaSource } from '../../../../mirror/kafka/kafkaSource.ts';
import { promoteTopics } from '../../../../mirror/promote.ts';
import { SCHEMAS_NOT_COPIED } from '../../../../mirror/schemas.ts';
import { selectionOf } from '../../../../mirror/selection.ts';
import type { Sides } from '../../../../mirror/worker/sides.ts';
import { MirrorWorker } from '../../../../mirror/worker/worker.ts';
import { builtInRegistry } from '../../../../client/registry/builtInRegistry.ts';
import { importRegistry } from '../../../../client/registry/importRegistry.ts';
import { nullIfNotFound } from '../../../../client/registry/registryClient.ts';
import type { RegistryClient } from '../../../../client/registry/registryClient.ts';
import { keyedBatch } from '../../../compaction/testing/keyedBatches.ts';
import { avro } from '../../../testing/registryCluster.ts';
import { LASTING } from '../../../testing/tiering/backupFixtures.ts';
import { TieredCluster } from '../../../testing/tiering/tieredCluster.ts';
import { Scheduler } from '../../scheduler.ts';
import { clientAddressOf } from '../../simClients.ts';
import { ModelCluster } from './modelSource.ts';
import { simSides } from './simSides.ts';
import { Violation } from '../../history.ts';

const TOPIC = 'topic-1';
const SUBJECT = `${TOPIC}-value`;
/** The oldest one is stopped, since every running cluster takes real time. */
const SITE_COUNT_MAX = 3;
/** That the source is still written after a copy, so that the two diverge. */
const SPLIT_PROBABILITY = 0.4;
const COPY_MS = 2000;
const IMPORT_CONFLICT = 40901;

interface Site {
  readonly world: TieredCluster;
  readonly sides: Sides;
  readonly registry: RegistryClient;
}

export class SchemaChain {
  /** What has happened, in order. */
  readonly events: string[] = [];
  readonly #random: SeededRandom;
  readonly #options = { nodeCount: 1, tiering: LASTING, scheduler: new Scheduler() };
  readonly #sites: Site[] = [];
  readonly #textsById = new Map<number, string>();

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
  }

  /** @throws {AssertionError} if an invariant is broken. */
  async run(stepCount: number): Promise<void> {
    const first = await this.#startSite();
    await first.world.topic({});
    await this.#write(first);
    for (let count = 0; count < stepCount; count += 1) {
      const from = pick(this.#random, this.#sites.filter(hasTopic));
      // oxlint-disable-next-line typescript/unbound-method -- the step is called with `this`
      const step = pick(this.#random, [this.#mirror, this.#mirror, this.#import, this.#restore]);
      const to = await step.call(this, from);
      await this.#write(to);
      if (chance(this.#random, SPLIT_PROBABILITY)) await this.#write(from);
      for (const site of this.#sites) await this.#check(site);
      if (this.#sites.length > SITE_COUNT_MAX) this.#retireOldest(from);
    }
  }

  async #mirror(from: Site): Promise<Site> {
    const to = await this.#pickDestination(from);
    if (hasTopic(to)) {
      const wasMirror = to.world.metadata.topics.get(TOPIC)?.mirror !== undefined;
      await to.world.deleteTopic(TOPIC);
      if (wasMirror) await to.world.wait(recopy(to.sides.destination.requests, TOPIC));
      this.events.push('mirror back');
    }
    const source = new KafkaSource(from.sides.world, {
      addresses: from.world.cluster.machines.map(clientAddressOf),
    });
    const schemas = { registry: from.registry, origin: 'source' } as const;
    const sides = { ...to.sides, source, schemas, selection: selectionOf({ topics: [TOPIC] }) };
    const worker = new MirrorWorker(sides, {
      name: 'standby',
      workerCount: 1,
      workerIndex: 0,
      logger: { log: () => undefined },
    });
    const running = worker.run();
    await to.world.run(COPY_MS);
    // This record arrives before its schema.
    await this.#write(from);
    await to.world.run(COPY_MS);
    const isPromoted = chance(this.#random, 0.5) && (await this.#promote(sides, from, to));
    worker.stop();
    source.close();
    await running;
    if (isPromoted) return to;
    await to.world.wait(failOver(sides.destination.requests, TOPIC, { offsetGap: 1000 }));
    this.events.push('failover');
    return to;
  }

  /** @returns false if the two clusters have given one version to different schemas. */
  async #promote(sides: Sides, from: Site, to: Site): Promise<boolean> {
    const options = {
      topics: [TOPIC],
      waitMs: 5000,
      acceptsLosses: () => false,
      allowsActiveGroups: false,
    };
    const [outcome] = await to.world.wait(promoteTopics(sides, options));
    const [obstacle] = outcome?.obstacles ?? ['no outcome'];
    if (obstacle !== undefined) {
      expectEqual(
        obstacle.replace(/:.*that version has id.*/s, ''),
        SCHEMAS_NOT_COPIED,
        'The obstacle',
      );
      this.events.push('rejected promotion');
      return false;
    }
    this.events.push('promotion');
    expectEqual(await to.world.read(TOPIC), await from.world.read(TOPIC), 'The copy');
    await this.#checkCopied(from, to, SUBJECT);
    return true;
  }

  async #import(from: Site): Promise<Site> {
    const to = await this.#pickDestination(from);
    const registries = { source: from.registry, destination: to.registry };
    try {
      expectEqual((await to.world.wait(importRegistry(registries))).problems, [], 'The problems');
    } catch (error) {
      if (!isWalrusError(error) || error.details['errorCode'] !== IMPORT_CONFLICT) throw error;
      if (!error.message.includes('that version has id')) throw error;
      this.events.push('rejected import');
      return to;
    }
    this.events.push('import');
    await this.#checkCopied(from, to);
    return to;
  }

  /** The original keeps running, and assigns ids that the backup does not know. */
  async #restore(from: Site): Promise<Site> {
    await from.world.backUp();
    const to = this.#addSite(await from.world.restored(this.#options));
    this.events.push('restore');
    await this.#checkCopied(from, to);
    return to;
  }

  async #pickDestination(from: Site): Promise<Site> {
    const others = this.#sites.filter((each) => each !== from);
    const isNew = others.length === 0 || chance(this.#random, 0.4);
    return isNew ? await this.#startSite() : pick(this.#random, others);
  }

  async #startSite(): Promise<Site> {
    const world = new TieredCluster({ ...this.#options, seed: this.#random.uint32() });
    return this.#addSite(await world.start());
  }

  #addSite(world: TieredCluster): Site {
    const { cluster, clients } = world;
    const sides = simSides({ cluster, clients, random: this.#random.fork() }, new ModelCluster());
    const site = { world, sides, registry: builtInRegistry(sides.destination.requests) };
    this.#sites.push(site);
    return site;
  }

  #retireOldest(spared: Site): void {
    const [oldest] = this.#sites.splice(this.#sites[0] === spared ? 1 : 0, 1);
    const { world, sides } = assertDefined(oldest, 'There are several sites');
    sides.destination.close();
    for (const machine of world.cluster.machines) world.cluster.crash(machine);
  }

  /** A cluster that has only imported has no topic, and registers in another subject. */
  async #write(site: Site): Promise<void> {
    const { world, registry } = site;
    const name = `f${this.#textsById.size}`;
    const definition = avro(`${name}?`);
    const subject = hasTopic(site) ? SUBJECT : `${name}-value`;
    const id = await world.wait(registry.register(subject, definition));
    expectEqual(
      this.#textsById.get(id),
      undefined,
      `After ${this.events.join(', ')}, new id ${id}`,
    );
    this.#textsById.set(id, definition.schema);
    if (!hasTopic(site)) return;
    await world.offsetAt(TOPIC, -1); // waits for a leader
    const record = { key: String(id), value: definition.schema, timestampMs: world.wallMs };
    expectEqual((await world.produce(TOPIC, keyedBatch([record]))).errorCode, 0, 'The error code');
  }

  async #check(site: Site): Promise<void> {
    const records = hasTopic(site) ? await site.world.read(TOPIC) : [];
    for (const { key, value } of records) {
      const text = await resolve(site, Number(key));
      if (text === null) this.events.push('unknown id');
      else expectEqual(text, value, `The schema of a record with id ${key}`);
    }
  }

  /** @param subject - Default: all. */
  async #checkCopied(from: Site, to: Site, subject?: string): Promise<void> {
    const { schemas } = from.world.metadata;
    const copied = subject === undefined ? schemas.schemas.values() : schemas.versionsOf(subject);
    for (const { id } of [...copied])
      expectEqual(await resolve(to, id), this.#textsById.get(id), `The copy of schema ${id}`);
  }
}

function hasTopic({ world }: Site): boolean {
  return world.metadata.topics.has(TOPIC);
}

/** It names no subject, so only the id decides. */
async function resolve({ world, registry }: Site, id: number): Promise<string | null> {
  return (await world.wait(registry.readSchema(id).catch(nullIfNotFound)))?.schema ?? null;
}

/** @param what - Begins the message. @throws {Violation} */
function expectEqual(found: unknown, wanted: unknown, what: string): void {
  const [foundText, wantedText] = [found, wanted].map((each) => JSON.stringify(each));
  if (foundText !== wantedText)
    throw new Violation('SchemaKept', `${what} is ${foundText}, and not ${wantedText}`);
}
