/**
 * `kafka-transactions` finds, describes and ends transactions that their producers have left open.
 */
import path from 'node:path';
import { messageOf } from '../../base/errors.ts';
import { transactionalBatchOf } from './batches.ts';
import { outputOf } from './clientProcess.ts';
import { javaCommand } from './install.ts';
import type { Run } from './outcome.ts';
import { Wire } from './wire.ts';

const TOPIC = 'open';
const PARTITION = `--topic ${TOPIC} --partition 0`;
const TIMEOUT_MS = 900_000;
const HOUR_MS = 3_600_000;

/** The arguments, and what the tool must print. In order. */
const CASES: readonly (readonly [string, RegExp])[] = [
  ['list --transactional-id-pattern fir.*', /^(?![^]*second)[^]*first\s.*Ongoing/],
  ['describe --transactional-id first', /Ongoing.*open-0/],
  [`describe-producers ${PARTITION}`, /\s0\s*\n.*\s1\s*$/],
  // Both are old, but their coordinator knows them.
  [`find-hanging --topic ${TOPIC}`, /^Topic.*$/],
  [`abort ${PARTITION} --start-offset 0`, /^$/],
  ['forceTerminateTransaction --transactionalId second', /^$/],
  [`describe-producers ${PARTITION}`, /None\s*\n.*None\s*$/],
];

async function leaveOpen(address: string): Promise<void> {
  const wire = new Wire();
  const topics = [{ name: TOPIC, numPartitions: 1, replicationFactor: -1 }];
  await wire.send(address, 'CreateTopics', 4, { topics });
  for (const transactionalId of ['first', 'second']) {
    const init = { transactionalId, transactionTimeoutMs: TIMEOUT_MS };
    const producer = { ...(await wire.send(address, 'InitProducerId', 5, init)), baseSequence: 0 };
    const records = transactionalBatchOf(
      [{ timestampMs: Date.now() - HOUR_MS, value: 'v' }],
      producer,
    );
    const topicData = [{ name: TOPIC, partitionData: [{ records }] }];
    await wire.send(address, 'Produce', 12, {
      transactionalId,
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData,
    });
  }
  wire.close();
}

export async function runTransactionTool(run: Run, addresses: readonly string[]): Promise<void> {
  await leaveOpen(addresses[0] ?? '');
  const main = [
    'org.apache.kafka.tools.TransactionsCommand',
    '--bootstrap-server',
    addresses.join(),
  ];
  const logFile = path.join(run.directory, 'transactions.log');
  for (const [args, expected] of CASES) {
    const command = [...javaCommand(run.installed.java), ...main, ...args.split(' ')];
    const output = await outputOf(command, logFile).then((lines) => lines.join('\n'), messageOf);
    const problems = expected.test(output) ? [] : [`expected ${String(expected)}, got:\n${output}`];
    run.report({ name: `TransactionsCommand ${args}`, problems });
  }
}
