/** The Streams and Connect quick starts of Kafka's manual, against the cluster of `npm start`. */
import fs from 'node:fs';
import { freeBasePort, freePorts } from '../../../base/testing/ports.ts';
import { WALRUS } from '../../launcher/nodeProcess.ts';
import { ClientProcess } from '../clientProcess.ts';
import { eventually, expectEqual } from './site.ts';
import type { Site, Trial } from './site.ts';
import { INPUT, OUTPUT, WORD_COUNT } from './streams.ts';

const JSON_CONVERTER = 'org.apache.kafka.connect.json.JsonConverter';
const SERIALIZATION = 'org.apache.kafka.common.serialization';

/** What every Connect worker needs. */
export async function workerConfigs(
  servers: string,
): Promise<{ listeners: string } & Record<string, string>> {
  const [port = 0] = await freePorts(1);
  return {
    'bootstrap.servers': servers,
    'key.converter': JSON_CONVERTER,
    'value.converter': JSON_CONVERTER,
    listeners: `http://127.0.0.1:${port}`,
    // Scanning the class path takes a minute on a busy machine.
    'plugin.discovery': 'service_load',
  };
}

async function streams(site: Site, address: string): Promise<void> {
  const server = `--bootstrap-server ${address}`;
  const create = `--create ${server} --replication-factor 1 --partitions 1 --topic`;
  await site.tool('TopicCommand', `${create} ${INPUT}`);
  await site.tool('TopicCommand', `${create} ${OUTPUT} --config cleanup.policy=compact`);
  const place = { 'bootstrap.servers': address, 'state.dir': site.file('state') };
  const app = site.startJava(WORD_COUNT, site.properties('streams', place));
  await site.tool('ConsoleProducer', `${server} --topic ${INPUT}`, 'to be or\nnot to be');
  const format = [
    'print.key=true',
    `key.deserializer=${SERIALIZATION}.StringDeserializer`,
    `value.deserializer=${SERIALIZATION}.LongDeserializer`,
  ].map((each) => `--formatter-property ${each}`);
  const consume = `${server} --topic ${OUTPUT} --from-beginning --max-messages 6`;
  const counts = await site.tool('consumer.ConsoleConsumer', [consume, ...format].join(' '));
  const expected = ['to\t1', 'be\t1', 'or\t1', 'not\t1', 'to\t2', 'be\t2'];
  expectEqual(
    'the word counts',
    counts.filter((line) => line.includes('\t')),
    expected,
  );
  await app.stop();
}

async function connect(site: Site, address: string): Promise<void> {
  const source = site.file('test.txt');
  const sink = site.file('test.sink.txt');
  fs.writeFileSync(source, 'foo\nbar\n');
  const offsets = { 'offset.storage.file.filename': site.file('connect.offsets') };
  const connector = (kind: string, configs: Record<string, string>): string =>
    site.properties(kind, { name: kind, 'connector.class': `FileStream${kind}`, ...configs });
  site.startJava(
    'connect.cli.ConnectStandalone',
    site.properties('worker', { ...(await workerConfigs(address)), ...offsets }),
    connector('Source', { file: source, topic: 'connect-test' }),
    connector('Sink', { file: sink, topics: 'connect-test' }),
  );
  const copied = (): Promise<string> => fs.promises.readFile(sink, 'utf8');
  await eventually('the sink file', copied, 'foo\nbar\n');
  fs.appendFileSync(source, 'one more\n');
  await eventually('the sink file', copied, 'foo\nbar\none more\n');
}

async function run(site: Site): Promise<string> {
  const options = ['--data-dir', site.file('data'), '--base-port', String(await freeBasePort())];
  let address: string | undefined;
  const dev = new ClientProcess(
    [process.execPath, WALRUS, 'dev', ...options],
    site.file('dev.log'),
    (line) => {
      address ??= /cluster ready: ([^,]+)/.exec(line)?.[1];
    },
  );
  try {
    await eventually('the cluster starts', () => Promise.resolve(address !== undefined), true);
    await streams(site, address ?? '');
    await connect(site, address ?? '');
  } finally {
    await dev.stop();
  }
  return 'WordCountDemo and the file connectors';
}

export const QUICK_STARTS: Trial = { name: 'quick-starts', run };
