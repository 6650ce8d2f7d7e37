/**
 * Migrates a real Kafka with the real CLI, and compares both sides with Kafka's Java consumer. The
 * stages build on each other. The worker uses TLS and SCRAM, and only the documented permissions.
 */
import fs from 'node:fs';
import { assertDefined } from '../../../base/assert.ts';
import type { TopicMirror } from '../../../base/cluster/mirrors.ts';
import type { Finding } from '../../../mirror/check/finding.ts';
import type { ClientProcess } from '../clientProcess.ts';
import { eventually, expectEqual } from '../frameworks/site.ts';
import type { Run } from '../outcome.ts';
import { startKafka, startWalrus } from '../servers.ts';
import { READERS, buildReaders, checkReader } from '../shapes.ts';
import {
  GRANTS,
  checkCredentials,
  importAccess,
  passwordFlags,
  securedBroker,
} from './security.ts';
import { Sides, expectMatch } from './sides.ts';

const SEGMENT_RECORDS = 500;
const BULK_RECORDS = 6000;
/** Each has one partition, with gaps or a marker at its end. */
const SHAPES = ['aborts', 'only-aborted', 'compacted', 'trimmed'];
const HEALTHY = [...SHAPES, 'codecs', 'stamped', 'pending'];
const DIVERGING = ['recreated', 'truncated'];
const CONFIGS = 'retention.ms max.message.bytes cleanup.policy message.timestamp.type';

const HISTORY = [
  'create codecs 3',
  'create stamped 1 message.timestamp.type=LogAppendTime',
  'create compacted 1 cleanup.policy=compact segment.ms=1 min.cleanable.dirty.ratio=0',
  ...['aborts', 'only-aborted', 'trimmed', 'pending', ...DIVERGING].map(
    (name) => `create ${name} 1`,
  ),
  'write compacted 20',
  'write compacted 10',
  'erase compacted 5',
  'write compacted 1',
  ...['none', 'gzip', 'snappy', 'lz4', 'zstd'].map(
    (codec) => `write codecs 60 compression.type=${codec}`,
  ),
  'write stamped 20',
  'write stamped 20 compression.type=lz4',
  'begin aborts 5',
  'commit aborts',
  'begin aborts 40',
  'write aborts 3',
  'abort aborts',
  'begin aborts 5',
  'commit aborts',
  'begin only-aborted 5',
  'abort only-aborted',
  'write trimmed 30 compression.type=gzip linger.ms=200',
  'trim trimmed 7',
  'write pending 4',
  'begin pending 4',
  'write pending 4',
  ...DIVERGING.map((name) => `write ${name} 60`),
  'seek codecs 11 billing',
];

function recordsOf(lines: readonly string[]): string[] {
  return lines.filter((line) => !line.startsWith('end '));
}

class Migration {
  readonly #sides: Sides;
  readonly #from: readonly string[];
  #worker: ClientProcess | undefined;
  #hasCopied = false;

  constructor(sides: Sides) {
    this.#sides = sides;
    this.#from = passwordFlags(sides);
  }

  async check(): Promise<string> {
    const sides = this.#sides;
    await sides.kafka(...GRANTS, ...HISTORY);
    const count = async (): Promise<number> =>
      recordsOf(await sides.kafka('read compacted')).length;
    await eventually('Kafka compacts', count, 21);
    // Kafka leaves its active segment alone. Walrus would compact it, and the sides would differ.
    await sides.kafka('set compacted min.compaction.lag.ms 3600000');
    const report = await sides.cli(0, 'check', '--from', sides.broker.address);
    const codes = (report as { findings: Finding[] }).findings.map(({ code }) => code);
    expectEqual(
      'the findings',
      codes.filter((code) => code !== 'no-limits'),
      [
        'open-transaction',
        'broker-defaults',
        'passwords',
        'acl-principal',
        'acl-configs',
        'access',
        'sampled',
      ],
    );
    expectMatch('the report', report, /"partitions":3,"offsets":300,"sizeBytes":[1-9]/);
    expectMatch('the defaults', report, /retention.ms is 604800000, and would be /);
    return codes.join(', ');
  }

  async copy(): Promise<string> {
    const sides = this.#sides;
    this.#startWorker();
    const records = recordsOf(await sides.same(`read ${[...HEALTHY, ...DIVERGING].join()}`));
    expectEqual('the committed records', records.length, 521);
    for (const topic of ['compacted', 'stamped']) await sides.same(`get ${topic} ${CONFIGS}`);
    expectMatch('a write', await sides.walrus('write codecs 1').catch(String), /PolicyViolation/);
    const refusal = await sides.cli(1, 'promote', 'pending', '--wait', '1s', ...this.#from);
    expectMatch('the refusal', refusal, /transaction/);
    return `${records.length} records`;
  }

  async follow(): Promise<string> {
    const sides = this.#sides;
    await sides.kafka('commit pending', 'grow codecs 5', 'set codecs retention.ms 86400000');
    await sides.kafka('create bulk 4', 'write codecs 50', 'seek codecs 40 billing');
    await sides.same('read pending,codecs,bulk');
    await sides.same(`get codecs ${CONFIGS}`);
    expectEqual('the offsets', await sides.same('offsets billing'), ['codecs-0 40 note']);
    return 'a commit, a topic, partitions, a config and an offset';
  }

  async readers(): Promise<string> {
    const { run, cluster } = this.#sides;
    const records = recordsOf(await this.#sides.kafka(`read ${SHAPES.join()}`)).map((line) =>
      line.split(' ', 2).join(' '),
    );
    const expected = {
      stage: 'gaps',
      address: cluster.addresses[0] ?? '',
      topics: SHAPES,
      records,
    };
    await buildReaders(run);
    await Promise.all(READERS.map((reader) => checkReader(run, reader, expected)));
    return `${READERS.length} clients`;
  }

  async kills(): Promise<string> {
    const sides = this.#sides;
    const { cluster, broker } = sides;
    const node = assertDefined(
      (await cluster.metadataLeader()) ?? cluster.nodes[0],
      'There is a node',
    );
    await sides.kafka(`write bulk ${BULK_RECORDS}`);
    await this.#worker?.stop('SIGKILL');
    this.#startWorker();
    await sides.kafka('write bulk 100');
    await eventually('the new worker copies', () => Promise.resolve(this.#hasCopied), true);
    await sides.kafka(`begin bulk ${BULK_RECORDS / 2}`, 'abort bulk', 'write bulk 100');
    await node.kill();
    await broker.process.stop('SIGKILL');
    // Like an unclean election, a lost page cache starts a new epoch below the mirror's end.
    const log = sides.file(`data-1/truncated-0/${'0'.repeat(20)}.log`);
    fs.truncateSync(log, Math.floor(fs.statSync(log).size / 2));
    await broker.restart();
    await sides.kafka('write truncated 100', 'write bulk 100', 'write aborts 2');
    cluster.startNode(node);
    await cluster.waitUntilReady();
    const count = async (): Promise<number> => recordsOf(await sides.kafka('read bulk')).length;
    await eventually('the committed records', count, BULK_RECORDS + 300);
    await sides.same('read bulk');
    return 'a worker, a node and the broker';
  }

  async divergence(): Promise<string> {
    const sides = this.#sides;
    await sides.kafka('delete recreated', 'create recreated 1', 'write recreated 100');
    let stopped: (TopicMirror & { topic: string })[] = [];
    const look = async (): Promise<string[]> => {
      stopped = ((await sides.cli(0, 'status')) as typeof stopped).filter(
        ({ state }) => state === 'Stopped',
      );
      return stopped.map(({ topic }) => topic);
    };
    await eventually('the stopped topics', look, DIVERGING);
    expectEqual(
      'the records that stay',
      recordsOf(await sides.walrus(`read ${DIVERGING.join()}`)).length,
      120,
    );
    await sides.cli(1, 'promote', 'truncated', '--wait', '1s', ...this.#from);
    return stopped.map(({ reason }) => reason).join(' / ');
  }

  async promote(): Promise<string> {
    const sides = this.#sides;
    const topics = [...HEALTHY, 'bulk'];
    await sides.cli(0, 'verify', ...topics, '--from', sides.broker.address);
    await sides.kafka('trim trimmed 19', 'seek codecs 50 billing');
    await sides.cli(0, 'promote', ...topics, '--wait', '2m', '--quiet-period', '5s', ...this.#from);
    expectEqual("the worker's exit code", await this.#worker?.stop(), 0);
    expectEqual('the final offsets', await sides.walrus('offsets billing'), ['codecs-0 50 note']);
    await sides.same(`read ${topics.join()}`);
    await sides.walrus('write only-aborted 1');
    expectMatch(
      'the first own record',
      await sides.walrus('read only-aborted'),
      /"only-aborted 6 /,
    );
    expectEqual('the cutover', await sides.cli(0, 'status', 'only-aborted', '--offsets'), [
      { topic: 'only-aborted', partition: 0, endOffset: 6 },
    ]);
    expectEqual("the nodes' failures", sides.cluster.failures, []);
    return `${topics.length} topics`;
  }

  #startWorker(): void {
    const log = this.#sides.file('run.log');
    this.#hasCopied = false;
    this.#worker = this.#sides.start(['run', '--json', ...this.#from], (line) => {
      this.#hasCopied ||= /"copiedRecords":[1-9]/.test(line);
      fs.appendFileSync(log, `${line}\n`);
    });
  }
}

/** Runs the stages until one fails. */
export async function runMirror(run: Run): Promise<void> {
  const settings = ['--access-control', 'log']; // ACLs cannot be imported while it is off
  const cluster = await startWalrus(run.directory, SEGMENT_RECORDS, { count: 3, settings });
  run.onEnd(() => cluster.end());
  const [broker] = await startKafka(run.directory, run.installed.java, await securedBroker(run));
  const sides = new Sides(run, assertDefined(broker, 'There is a broker'), cluster);
  const migration = new Migration(sides);
  const pass = (name: string, note: string): void => run.report({ name, note, problems: [] });
  pass('check', await migration.check());
  pass('credentials', await checkCredentials(sides));
  pass('import-access', await importAccess(sides));
  for (const stage of ['copy', 'follow', 'readers', 'kills', 'divergence', 'promote'] as const) {
    pass(stage, await migration[stage]());
  }
}
