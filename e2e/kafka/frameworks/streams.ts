/** Kafka's WordCountDemo, which has a repartition topic, a state store and its changelog. */
import fs from 'node:fs';
import { pause } from '../../../scripts/tools/wait.ts';
import { BUCKET, startSeaweed } from '../../tiering/seaweed.ts';
import { ClientProcess } from '../clientProcess.ts';
import { stableMembersOf } from '../coordinator.ts';
import { Wire } from '../wire.ts';
import { eventually, expectEqual, tableOf } from './site.ts';
import type { Pair, Site, Trial } from './site.ts';

export const WORD_COUNT = 'streams.examples.wordcount.WordCountDemo';
export const INPUT = 'streams-plaintext-input';
export const OUTPUT = 'streams-wordcount-output';
const GROUP = 'streams-wordcount';
const CHANGELOG = `${GROUP}-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog`;
export const WORDS = Array.from({ length: 50 }, (_, index) => `word${index}`);
const ROUNDS = 100;
const ROUND_MS = 500;
const BUSY_ROUND_MS = 50;
const BUSY_MS = 20_000;
export const EXACTLY_ONCE = { 'processing.guarantee': 'exactly_once_v2' };

export class WordCount {
  readonly #site: Site;
  readonly #servers: string;
  readonly #properties: string;
  #process: ClientProcess;

  constructor(site: Site, servers: string, configs: Record<string, string>) {
    this.#site = site;
    this.#servers = servers;
    const place = { 'bootstrap.servers': servers, 'state.dir': site.file('state') };
    this.#properties = site.properties('streams', { ...place, ...configs });
    this.#process = site.startJava(WORD_COUNT, this.#properties);
  }

  static async start(site: Site, servers: string, configs = {}): Promise<WordCount> {
    for (const name of [INPUT, OUTPUT]) {
      await site.cluster?.insist('create a topic', (admin) =>
        admin.createTopic({ name, partitions: 3, ifNotExists: true }),
      );
    }
    return new WordCount(site, servers, configs);
  }

  /** Stops the application, which keeps its local state. */
  async stop(): Promise<void> {
    await this.#process.stop();
  }

  /** Stops the application, and deletes its local state. */
  async wipe(signal: NodeJS.Signals): Promise<void> {
    await this.#process.stop(signal);
    fs.rmSync(this.#site.file('state'), { recursive: true });
    // Streams does not leave its group. This spares the test the session timeout.
    const [address = ''] = this.#servers.split(',');
    const wire = new Wire();
    const { host, port } = await wire.send(address, 'FindCoordinator', 2, { key: GROUP });
    for (const memberId of await stableMembersOf(address, GROUP)) {
      await wire.send(`${host}:${port}`, 'LeaveGroup', 0, { groupId: GROUP, memberId });
    }
    wire.close();
  }

  restart(): void {
    this.#process = this.#site.startJava(WORD_COUNT, this.#properties);
  }

  updates(): Promise<Pair[]> {
    return this.#site.read(this.#servers, OUTPUT, '-s', 'value=>q');
  }

  /** Waits for more output than there is now. */
  progress(): Promise<void> {
    return this.#site.awaitRecord(this.#servers, OUTPUT);
  }

  async reaches(count: number): Promise<void> {
    const expected = Object.fromEntries(WORDS.map((word) => [word, String(count)]));
    await eventually('the counts', async () => tableOf(await this.updates()), expected);
  }

  /** Every word reaches this count, with each count before it once. */
  async countsOnce(rounds: number): Promise<void> {
    await this.reaches(rounds);
    const counts = Array.from({ length: rounds }, (_, index) => String(index + 1));
    for (const [word, updates] of Map.groupBy(await this.updates(), ([key]) => key)) {
      expectEqual(
        `the updates of ${word}`,
        updates.map(([, count]) => count),
        counts,
      );
    }
  }
}

async function restores(site: Site): Promise<string> {
  const servers = await site.startCluster();
  const app = await WordCount.start(site, servers);
  const lines = new Array<string>(ROUNDS).fill(WORDS.join(' '));
  await site.write(servers, INPUT, lines);
  await app.reaches(ROUNDS);
  await app.wipe('SIGTERM');
  const written = ROUNDS * WORDS.length;
  const kept = async (): Promise<number> =>
    (await site.read(servers, CHANGELOG, '-s', 'value=>q')).length;
  await eventually('the changelog is compacted', async () => (await kept()) < written / 2, true);
  const restored = await kept();
  await site.withoutNode(async () => {
    app.restart();
    await site.write(servers, INPUT, lines);
    await app.reaches(2 * ROUNDS);
  });
  return `restored from ${restored} of ${written} changelog records`;
}

async function countsExactly(site: Site): Promise<string> {
  const servers = await site.startCluster();
  const app = await WordCount.start(site, servers, EXACTLY_ONCE);
  const producer = site.producer(servers, INPUT);
  let rounds = 0;
  const feeding = setInterval(() => {
    producer.write(WORDS.join(' '));
    rounds += 1;
  }, ROUND_MS);
  try {
    await app.progress();
    await site.withoutNode(() => app.progress());
    await app.wipe('SIGKILL');
    app.restart();
    for (const nodeId of [1, 2, 3]) {
      await app.progress();
      await site.withoutNode(() => pause(ROUND_MS), nodeId);
    }
  } finally {
    clearInterval(feeding);
  }
  expectEqual('the exit code of kcat', await producer.finish(), 0);
  await app.countsOnce(rounds);
  return `${rounds * WORDS.length} updates, each once, through four node kills and a crash`;
}

/** Every node is killed under load and every disk deleted, with the default backup settings. */
async function survivesDisaster(site: Site): Promise<string> {
  const store = await startSeaweed(site.file('s3'));
  site.run.onEnd(() => store.stop());
  const location = `s3://${BUCKET}`;
  const settings = [
    '--object-store',
    location,
    '--object-store-endpoint',
    store.endpoint,
    '--object-store-keys-dir',
    store.keysDir,
  ];
  const before = await site.startCluster(settings);
  const lost = await WordCount.start(site, before, EXACTLY_ONCE);
  const producer = site.producer(before, INPUT);
  let rounds = 0;
  const feeding = setInterval(() => {
    producer.write(WORDS.join(' '));
    rounds += 1;
  }, BUSY_ROUND_MS);
  await lost
    .progress()
    .then(() => pause(BUSY_MS))
    .finally(() => clearInterval(feeding));
  await site.cluster?.end();
  await ClientProcess.killAll();
  expectEqual('failures of the nodes', site.cluster?.failures, []);
  for (const name of ['node-1', 'node-2', 'node-3', 'state'])
    fs.rmSync(site.file(name), { recursive: true });
  const after = await site.startCluster([...settings, '--restore-from', location]);
  const kept = (await site.read(after, INPUT)).length;
  const counted = (await site.read(after, OUTPUT, '-s', 'value=>q')).length;
  expectEqual('the backup has output', counted > 0, true);
  const app = await WordCount.start(site, after, EXACTLY_ONCE);
  await site.write(after, INPUT, [WORDS.join(' ')]);
  await app.countsOnce(kept + 1);
  return `${kept} of ${rounds} lines and ${counted} updates were restored, and each word was counted once`;
}

export const STREAMS: readonly Trial[] = [
  { name: 'streams-restore', run: restores },
  { name: 'streams-exactly-once', run: countsExactly },
  { name: 'streams-disaster', run: survivesDisaster },
];
