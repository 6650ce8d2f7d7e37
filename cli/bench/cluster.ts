/** What a benchmark needs from the cluster: its clients and its topic. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import { randomBytes } from 'node:crypto';
import { messageOf } from '../../base/errors.ts';
import { connect, isWalrusError } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import type { CommandContext } from '../command.ts';
import { integerOf } from '../command.ts';
import { replicationOf } from '../commands/topic.ts';
import { firstReachable } from '../reachable.ts';
import { unlessAborted } from '../input/untilAborted.ts';
import { DEFAULT_ADDRESSES } from '../parsing/values.ts';

/** The result is printed after the deletion, so a stuck cluster must not delay that for long. */
const DELETE_MS_MAX = 5000;

/** Runs `work` with independent clients, and ends them afterwards. */
export async function withClients<T>(
  { addresses: given, tls, auth }: CommandContext,
  count: number,
  work: (clients: readonly Client[]) => Promise<T>,
): Promise<T> {
  // Other programs use the default ports too, so only one of these gets requests.
  const usual = given === DEFAULT_ADDRESSES ? await firstReachable(given) : undefined;
  const addresses = usual === undefined ? given : [usual];
  const options = { addresses, ...auth, clientName: 'walrus-bench', tls: tls ?? false };
  const clients = await Promise.all(Array.from({ length: count }, () => connect(options)));
  try {
    return await work(clients);
  } finally {
    for (const client of clients) client.abort();
  }
}

/**
 * Runs `work` with the topic of the command line. Without one, it creates a topic and deletes it
 * afterwards, however `work` ends.
 */
export async function withTopic<T>(
  context: CommandContext,
  work: (topic: string) => Promise<T>,
): Promise<T> {
  const [given] = context.args;
  const replication = replicationOf(context);
  const { admin } = await context.client();
  if (given !== undefined) {
    await admin.describeTopicConfigs(given); // fails early if there is no cluster or no such topic
    return await work(given);
  }
  const name = `walrus-bench-${randomBytes(6).toString('hex')}`;
  const partitions = integerOf(context, 'partitions') ?? 1;
  try {
    // Ctrl-C does not end this wait: the topic could appear after the command has ended.
    await admin.createTopic({ name, partitions, ...replication });
  } catch (error) {
    if (isWalrusError(error, 'TIMED_OUT')) warnOfLeftover(context, name, messageOf(error));
    throw error;
  }
  context.output.note(`Created the temporary topic ${name}.`);
  try {
    return await work(name);
  } finally {
    const deleting = admin.deleteTopic(name).then(() => '', messageOf);
    const failure = await unlessAborted(deleting, AbortSignal.timeout(DELETE_MS_MAX));
    if (failure !== '') warnOfLeftover(context, name, failure ?? 'the cluster does not respond');
  }
}

function warnOfLeftover({ output }: CommandContext, name: string, why: string): void {
  output.warn(
    `the temporary topic may be left (${why}): run \`${walrusCommand('topic delete', [name])}\``,
  );
}
