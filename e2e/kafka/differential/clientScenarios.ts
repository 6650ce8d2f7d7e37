/**
 * Scenarios that real clients run. A program in ../programs/scenarios gets the bootstrap servers
 * and a scenario's name. It finds an empty topic CLIENT-SCENARIO, and prints a line for each
 * observation: the action, a tab and the result.
 */
import path from 'node:path';
import { waitFor } from '../../../scripts/tools/wait.ts';
import { outputOf } from '../clientProcess.ts';
import { PROGRAMS } from '../groupClients.ts';
import { javaCommand } from '../install.ts';
import type { Installed } from '../install.ts';
import type { Scenario, Target } from './scenario.ts';
import { TIMEOUT_MS, scripted } from './session.ts';

const KCAT_RECORDS = 50_000;

function file(name: string): string {
  return path.join(PROGRAMS, 'scenarios', name);
}

const COMMANDS = {
  java: ({ java }) => [...javaCommand(java), file('Scenarios.java')],
  confluent: ({ python }) => [path.join(python, 'venv/bin/python'), file('confluent.py')],
  kafkajs: ({ node }) => [process.execPath, file('kafkajs.mjs'), node],
} satisfies Record<string, (installed: Required<Installed>) => string[]>;

/** Runs a client's program, and records what it prints. */
export async function observeProgram(
  target: Target,
  client: keyof typeof COMMANDS,
  args: readonly string[],
): Promise<void> {
  const command = [...COMMANDS[client](target.installed), ...args];
  for (const line of await outputOf(command, target.logFile)) {
    const [action = '', ...result] = line.split('\t');
    target.observe({ action, result: result.join('\t') });
  }
}

function program(client: keyof typeof COMMANDS, scenario: string): Scenario {
  return scripted(`${client}-${scenario}`, ({ target }) =>
    observeProgram(target, client, [target.addresses.join(), scenario]),
  );
}

/** Pipelines 50 batches without idempotence. On Walrus, each of them causes a rollover. */
function kcatOrder(acks: string): Scenario {
  return scripted(`kcat-order-acks-${acks}`, async ({ target, prefix }) => {
    const kcat = ['kcat', '-b', target.addresses.join(), '-t', prefix];
    const sent = Array.from({ length: KCAT_RECORDS }, (_, index) => String(index));
    const configs = ['-X', `acks=${acks}`, '-X', 'batch.num.messages=1000'];
    await outputOf([...kcat, '-P', ...configs], target.logFile, sent.join('\n'));
    let read: string[] = [];
    await waitFor('the records sent with acks=0 are stored', 4 * TIMEOUT_MS, async () => {
      read = await outputOf([...kcat, '-C', '-e', '-q'], target.logFile);
      return acks !== '0' || read.length >= sent.length;
    });
    const misplaced = read.filter((value, index) => value !== sent[index]).length;
    target.observe({ action: 'read back', result: { count: read.length, misplaced } });
  });
}

export const CLIENT_SCENARIOS: readonly Scenario[] = [
  program('java', 'admin'),
  program('java', 'tools'),
  program('kafkajs', 'behind-retention'),
  program('kafkajs', 'reset-offsets'),
  program('confluent', 'end-of-partition'),
  program('confluent', 'large-records'),
  program('confluent', 'timestamps'),
  program('confluent', 'compression'),
  program('confluent', 'group-ids'),
  program('confluent', 'auto-creation'),
  program('confluent', 'transactions'),
  program('kafkajs', 'transactions'),
  kcatOrder('all'),
  kcatOrder('0'),
];
