/**
 * Where completion gets its words: from the list of commands, and from the cluster if it answers
 * quickly.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Admin } from '../../client/index.ts';
import type { CommandContext } from '../command.ts';
import type { CompletionSource } from './completion.ts';

/** Users do not want to wait longer after pressing Tab. */
const ANSWER_MS_MAX = 1000;

export function completionSource(context: CommandContext): CompletionSource {
  const names = async (
    ask: (admin: Admin) => Promise<readonly string[]>,
  ): Promise<readonly string[]> => {
    const asking = context.client().then(({ admin }) => ask(admin));
    const none = sleep(ANSWER_MS_MAX, [], { ref: false });
    return await Promise.race([asking, none]).catch(() => []); // without a cluster there are none
  };
  return {
    commands: context.commands,
    topics: () => names(async (admin) => (await admin.listTopics()).map(({ name }) => name)),
    groups: () => names((admin) => admin.listGroups()),
    users: () => names((admin) => admin.listUsers()),
  };
}
