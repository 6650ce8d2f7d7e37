/**
 * The check before a destructive command. If the command would affect an application, a terminal
 * gets a question. A script gets a warning, and keeps its standard output and exit code.
 */
import { firstEffects } from '../../base/cluster/sideEffects.ts';
import { isWalrusError, messageOf } from '../../base/errors.ts';
import type { Admin } from '../../client/index.ts';
import { isGiven } from '../command.ts';
import type { CommandContext } from '../command.ts';
import { EXIT, exitCodeOf } from '../output/output.ts';

/** The check must not hold up a deletion that frees a struggling cluster. */
const CHECK_MS_MAX = 5000;
/** An unattended script that has a terminal fails rather than hangs. */
const ANSWER_MS_MAX = 300_000;

export const YES_FLAG = {
  yes: {
    kind: 'switch',
    description: 'Only warns of effects on applications, without asking on a terminal.',
  },
} as const;

/** Returns one sentence for each side effect. */
type EffectFinder = (admin: Admin) => Promise<readonly string[]>;

/**
 * Resolves if the command may continue.
 * @param action - Begins the question: "Delete topic orders".
 * @throws {Error} if the user declines or interrupts.
 */
export async function confirmEffects(
  context: CommandContext,
  action: string,
  find: EffectFinder,
): Promise<void> {
  const effects = await effectsOrDoubt((await context.client()).admin, find);
  await confirmKnownEffects(context, action, effects);
}

/** The same for effects that need no request to the cluster. */
export async function confirmKnownEffects(
  context: CommandContext,
  action: string,
  effects: readonly string[],
): Promise<void> {
  const { output, signal } = context;
  signal.throwIfAborted();
  for (const effect of firstEffects(effects)) output.warn(effect);
  if (effects.length === 0 || output.ask === undefined || isGiven(context, 'yes')) return;
  if (!(await agrees(context, action)))
    throw new Error('Nothing was changed. To confirm, answer y or add --yes');
}

/** Asks on the terminal. Without one, the answer is no. */
export async function agrees({ output, signal }: CommandContext, action: string): Promise<boolean> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS_MAX)]);
  const answer = await output.ask?.(`${action} anyway? [y/N] `, limit);
  return /^y(es)?$/i.test(answer?.trim() ?? '');
}

/** A failed check counts as an effect, since it has ruled nothing out. */
export async function effectsOrDoubt(admin: Admin, find: EffectFinder): Promise<readonly string[]> {
  const timeout = AbortSignal.timeout(CHECK_MS_MAX);
  try {
    return await find(admin.withSignal(timeout));
  } catch (error) {
    if (!timeout.aborted && !isWalrusError(error)) throw error;
    // The command itself reports a wrong name, or creates what is missing.
    const code = exitCodeOf(error);
    if (code === EXIT.notFound || code === EXIT.usage) return [];
    const why = timeout.aborted ? 'the cluster did not respond in time' : messageOf(error);
    return [`could not check whether applications are affected: ${why}`];
  }
}
