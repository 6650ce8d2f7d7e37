/**
 * An exactly-once Streams application moves from a real Kafka with SASL and ACLs, returns, and
 * moves again, all by docs/kafka-migration.md. The test's own readers are super users.
 */
import fs from 'node:fs';
import { assertDefined } from '../../../base/assert.ts';
import type { KafkaBroker } from '../../launcher/kafkaCluster.ts';
import type { ClientProcess } from '../clientProcess.ts';
import { expectMatch } from '../mirror/sides.ts';
import { startKafka } from '../servers.ts';
import { Wire } from '../wire.ts';
import { MigrationGuide } from './migrationGuide.ts';
import { eventually, expectEqual } from './site.ts';
import type { Site, Trial } from './site.ts';
import { EXACTLY_ONCE, INPUT, OUTPUT, WORDS, WordCount } from './streams.ts';

const LINE = WORDS.join(' ');
const ROUND_MS = 250;
/** Lines that wait in Kafka whenever the application moves. */
const LATE_LINES = new Array<string>(10).fill(LINE);
const FRESH_MS = 10_000;
const PASSWORD = 'test-password';
const SECURITY = 'org.apache.kafka.common.security';
const SOURCE_SETTINGS = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS;User:admin',
  'sasl.enabled.mechanisms=PLAIN',
  `listener.name.sasl_plaintext.plain.sasl.jaas.config=${SECURITY}.plain.PlainLoginModule required ` +
    `user_admin="${PASSWORD}" user_mirror="${PASSWORD}" user_app="${PASSWORD}";`,
];
/** The short session spares each promotion 40 seconds. */
const APPLICATION = { ...EXACTLY_ONCE, 'session.timeout.ms': '10000' };

interface Status {
  readonly topic: string;
  readonly offsetsAgeMs: number | null;
}

function login(user: string, mechanism = 'PLAIN'): Record<string, string> {
  const module = mechanism === 'PLAIN' ? 'plain.PlainLoginModule' : 'scram.ScramLoginModule';
  return {
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': mechanism,
    'sasl.jaas.config': `${SECURITY}.${module} required username="${user}" password="${PASSWORD}";`,
  };
}

class Migration {
  readonly #site: Site;
  readonly #kafka: KafkaBroker;
  readonly #walrus: string;
  readonly #guide: MigrationGuide;
  #worker: ClientProcess | undefined;
  /** The lines of input so far. */
  #rounds = 0;

  constructor(site: Site, kafka: KafkaBroker, walrus: string) {
    this.#site = site;
    this.#kafka = kafka;
    this.#walrus = walrus;
    this.#guide = new MigrationGuide(site, kafka.saslAddress, walrus);
  }

  async run(): Promise<string> {
    const site = this.#site;
    const guide = this.#guide;
    await this.#prepareSource();
    await this.#bringAccess();
    await this.#whileOnKafka(async () => {
      await this.#startCopy();
      await this.#worker?.stop('SIGKILL');
      this.#worker = guide.startWorker();
      await this.#progress();
      await site.withoutNode(() => this.#progress());
      await this.#compare();
    });
    await this.#promote();
    await this.#goBack();
    await this.#whileOnKafka(async () => {
      await this.#startOver();
      await this.#startCopy();
      await this.#compare();
    });
    expectMatch('the moved groups', await this.#promote(), /1 group: billing/);
    const after = new WordCount(site, this.#walrus, {
      ...APPLICATION,
      ...login('app', 'SCRAM-SHA-256'),
    });
    await this.#writeLate(this.#walrus);
    await after.countsOnce(this.#rounds);
    expectEqual("the worker's exit code", await this.#worker?.stop(), 0);
    expectEqual('the blocks that were not run', guide.unused, []);
    return `${this.#rounds * WORDS.length} updates, each once, after two attempts, a killed worker and a killed node`;
  }

  async #prepareSource(): Promise<void> {
    const site = this.#site;
    const { address } = this.#kafka;
    const topics = [INPUT, OUTPUT, 'orders'].map((name) => ({
      name,
      numPartitions: 3,
      replicationFactor: 1,
    }));
    const wire = new Wire();
    await wire.send(address, 'CreateTopics', 4, { topics });
    wire.close();
    site.properties('admin', login('admin'));
    site.properties('client', login('mirror'));
    const resources =
      '--topic streams- --group streams- --transactional-id streams- --resource-pattern-type prefixed';
    await site.tool(
      'AclCommand',
      `--bootstrap-server ${address} --add --allow-principal User:app --operation All ${resources}`,
    );
    await site.write(address, 'orders', ['a\t1', 'b\t2', 'c\t3']);
  }

  async #bringAccess(): Promise<void> {
    const guide = this.#guide;
    expectMatch(
      'the check without ACLs',
      await guide.failing(guide.block('mirror check')),
      /may hide groups/,
    );
    await guide.follow('--allow-principal User:mirror');
    await guide.follow('mirror import-access');
    await guide.shell(`${guide.block('mirror import-access')} --apply`);
    await guide.shell(`WALRUS_NEW_PASSWORD=${PASSWORD} walrus user create app`);
  }

  /** Keeps the application busy on Kafka during `work`, and leaves it some input afterwards. */
  async #whileOnKafka(work: () => Promise<void>): Promise<void> {
    const { address, saslAddress } = this.#kafka;
    const before = await this.#outputCount(address);
    const app = new WordCount(this.#site, saslAddress, { ...APPLICATION, ...login('app') });
    const producer = this.#site.producer(address, INPUT);
    const feeding = setInterval(() => {
      producer.write(LINE);
      this.#rounds += 1;
    }, ROUND_MS);
    try {
      await eventually(
        'Streams runs',
        async () => (await this.#outputCount(address)) > before,
        true,
      );
      await work();
      await app.stop();
    } finally {
      clearInterval(feeding);
    }
    await producer.finish();
    await this.#writeLate(address);
  }

  async #startCopy(): Promise<void> {
    await this.#guide.follow('mirror check');
    this.#worker = this.#guide.startWorker();
    // A reader that came first could auto-create the topic.
    const isListed = async (): Promise<boolean> =>
      (await this.#status()).some(({ topic }) => topic === OUTPUT);
    await eventually('the output is mirrored', isListed, true);
    await this.#progress();
  }

  async #compare(): Promise<void> {
    const stale = async (): Promise<Status[]> =>
      (await this.#status()).filter(({ offsetsAgeMs }) => (offsetsAgeMs ?? Infinity) > FRESH_MS);
    await eventually('the topics with stale offsets', stale, []);
    expectMatch(
      'the comparison',
      await this.#guide.follow('mirror verify'),
      /the offsets of 1 group/,
    );
  }

  async #promote(): Promise<string> {
    await this.#guide.follow('--add --deny-principal');
    const report = await this.#guide.follow('mirror promote');
    expectMatch('the moved groups', report, /1 group: streams-wordcount/);
    return report;
  }

  /** Only `orders` is written on Walrus: a tombstone, an empty value, and binary data. */
  async #goBack(): Promise<void> {
    const site = this.#site;
    const guide = this.#guide;
    const produce = `kcat -P -b ${this.#walrus} -t orders -K : -H trace=7`;
    await guide.shell(`echo a: | ${produce} -Z; printf 'b:\\nc:\\001\\t\\002\\n' | ${produce}`);
    await this.#worker?.stop();
    await guide.follow('--remove');
    const sasl = {
      'security.protocol': 'SASL_PLAINTEXT',
      'sasl.mechanism': 'PLAIN',
      'sasl.username': 'admin',
      'sasl.password': PASSWORD,
    };
    fs.writeFileSync(
      site.file('walrus.json'),
      JSON.stringify({ 'bootstrap.servers': this.#walrus }),
    );
    fs.writeFileSync(
      site.file('kafka.json'),
      JSON.stringify({ 'bootstrap.servers': this.#kafka.saslAddress, ...sasl }),
    );
    fs.writeFileSync(site.file('copy-back.py'), guide.block('import json'));
    await guide.follow('python3 copy-back.py');
    await guide.follow('--reset-offsets');
    const read = (servers: string): Promise<string> =>
      guide.shell(
        `kcat -C -e -q -b ${servers} -t orders -f '%k %S %s %h %T %p\\n' | LC_ALL=C sort`,
      );
    const records = await read(this.#kafka.address);
    expectEqual('the records that were copied back', records, await read(this.#walrus));
    expectMatch('the tombstone and the empty value', records, /a -1 +trace=7.*b 0 +trace=7/);
  }

  async #startOver(): Promise<void> {
    const guide = this.#guide;
    for (const step of ['check', 'verify', 'promote']) {
      const script = guide.block(`mirror ${step}`).replace('--wait 2m', '--wait 1s');
      expectMatch(`${step} with the old copy`, await guide.failing(script), /mirror recopy/);
    }
    for (const { topic } of await this.#status())
      await guide.shell(guide.block('mirror recopy').replaceAll('orders', topic));
  }

  async #writeLate(servers: string): Promise<void> {
    await this.#site.write(servers, INPUT, LATE_LINES);
    this.#rounds += LATE_LINES.length;
  }

  /** Waits until Walrus has more of the output than Kafka has now. */
  async #progress(): Promise<void> {
    const before = await this.#outputCount(this.#kafka.address);
    await eventually(
      'the copy continues',
      async () => (await this.#outputCount(this.#walrus)) > before,
      true,
    );
  }

  async #outputCount(servers: string): Promise<number> {
    return (await this.#site.read(servers, OUTPUT, '-s', 'value=>q')).length;
  }

  async #status(): Promise<Status[]> {
    return JSON.parse(await this.#guide.shell('walrus mirror status --json')) as Status[];
  }
}

async function run(site: Site): Promise<string> {
  const walrus = await site.startCluster(['--access-control', 'on', '--super-users', 'anonymous']);
  const [kafka] = await startKafka(site.directory, site.run.installed.java, {
    settings: SOURCE_SETTINGS,
  });
  return await new Migration(site, assertDefined(kafka, 'There is a broker'), walrus).run();
}

export const MIGRATION: Trial = { name: 'migration', run };
