/**
 * A client that is sent away at any step from its first request to its first acknowledgement still
 * delivers its record. The node runs in this process, so that each step can be hit exactly.
 *
 * A sender gets bootstrap addresses. For each line of its input, `anonymous` or `sasl`, it sends a
 * record with a new producer that has the default retries, and prints `ok` or the error.
 */
import path from 'node:path';
import { connect } from '../../client/index.ts';
import { resolveConfig } from '../../node/config/config.ts';
import { freePorts } from '../../base/testing/ports.ts';
import { Connection } from '../../node/frontends/connection.ts';
import { runNode } from '../../node/main.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { ClientProcess, outputOf } from './clientProcess.ts';
import { PROGRAMS } from './groupClients.ts';
import { installOne, javaCommand } from './install.ts';
import type { Run } from './outcome.ts';

const WAIT_MS_MAX = 60_000;
/** ApiVersions, Metadata and Produce. */
const STEP_COUNT_MIN = 3;
const VARIANTS = ['anonymous', 'sasl'].flatMap((login) =>
  (['finish', 'abort'] as const).map((close) => ({ login, close })),
);

interface Sender {
  readonly name: string;
  command(run: Run): string[];
}

function source(file: string): string {
  return path.join(PROGRAMS, 'closes', file);
}

export const SENDERS: readonly Sender[] = [
  ...['franz-go', 'sarama'].map((name): Sender => ({
    name,
    command: ({ directory }) => [path.join(directory, 'senders'), name],
  })),
  ...['kafkajs', 'platformatic'].map((name): Sender => ({
    name,
    command: ({ installed }) => [process.execPath, source('senders.mjs'), installed.node, name],
  })),
  ...['confluent', 'kafka-python', 'aiokafka'].map((name): Sender => ({
    name,
    command: ({ cache }) => {
      const folder = installOne(cache, name === 'confluent' ? 'python' : 'pythonReaders');
      return [path.join(folder, 'venv/bin/python'), '-u', source('senders.py'), name];
    },
  })),
  {
    name: 'java',
    command: ({ installed }) => [...javaCommand(installed.java), source('Sender.java')],
  },
];

/** Tries each sender at each step, with and without a login, in both ways of closing. */
export async function runCloses(run: Run, senders: readonly Sender[]): Promise<void> {
  const { cache, directory } = run;
  const go = ['go', 'build', '-C', installOne(cache, 'goReaders')];
  const log = path.join(directory, 'commands.log');
  await outputOf([...go, '-o', path.join(directory, 'senders'), source('senders.go')], log);
  const addresses = await startNode(run);
  for (const sender of senders) await checkSender(run, sender, addresses);
}

/** @returns two bootstrap addresses, since some clients try each only once. */
async function startNode(run: Run): Promise<string> {
  const [port = 0, second = 0, peer = 0, http = 0] = await freePorts(4);
  const argv = [
    [`--client-port=${port}`, `--peer-port=${peer}`, `--http-port=${http}`, '--node-id=1'],
    [`--client-listeners=second=${second}`, '--client-plaintext-credentials'],
    [`--data-dir=${run.directory}/data`, `--log-file=${run.directory}/node.log`],
  ].flat();
  const node = await runNode(resolveConfig({ argv, env: {} }).settings);
  run.onEnd(() => node.stop());
  await node.registered;
  const isReady = async (): Promise<boolean> => (await fetch(`http://127.0.0.1:${http}/readyz`)).ok;
  await waitFor('the node is ready', WAIT_MS_MAX, isReady);
  const client = await connect({ addresses: [node.clientAddress] });
  await client.admin.createTopic({ name: 'orders' });
  await client.admin.upsertUser({ name: 'ann', password: 'secret' });
  await client.close();
  return `127.0.0.1:${port},127.0.0.1:${second}`;
}

async function checkSender(run: Run, sender: Sender, addresses: string): Promise<void> {
  const { name } = sender;
  const results: string[] = [];
  const command = [...sender.command(run), addresses];
  const log = path.join(run.directory, `${name}.log`);
  const running = new ClientProcess(command, log, (line) => results.push(line));
  const problems: string[] = [];
  let closeCount = 0;
  for (const { login, close } of VARIANTS) {
    for (let step = 1, wasClosed = true; wasClosed; step += 1) {
      const what = `${name}, ${login}, ${close} at step ${step}`;
      wasClosed = await withCloseAt(step, close, async () => {
        running.write(login);
        await waitFor(what, WAIT_MS_MAX, () => results.length > 0 || running.hasEnded);
      });
      const result = results.shift() ?? running.logTail;
      if (result !== 'ok') problems.push(`${what}: ${result}`);
      if (wasClosed) closeCount += 1;
      else if (step <= STEP_COUNT_MIN) problems.push(`${what}: the step was not reached`);
    }
  }
  await running.stop('SIGKILL');
  run.report({ name, note: `${closeCount} closes`, problems });
}

/**
 * Closes the connection that brings the node's read number `step`, just before that read.
 * @returns whether `send` took that many.
 */
async function withCloseAt(
  step: number,
  close: 'finish' | 'abort',
  send: () => Promise<void>,
): Promise<boolean> {
  const { prototype } = Connection;
  const onData = Reflect.get(prototype, 'onData');
  let readCount = 0;
  prototype.onData = function (this: Connection, chunk) {
    readCount += 1;
    if (readCount === step) this[close]();
    onData.call(this, chunk);
  };
  await send().finally(() => (prototype.onData = onData));
  return readCount >= step;
}
