/** The unit of work of `.ci/run`, `.ci/verify` and `.ci/explore`. */

/** What `.ci/install` cannot provide. A suite is skipped on a machine that lacks it. */
export type Requirement = 'kubernetes' | 'namespaces' | 'go' | 'karapace';

export interface Suite {
  /** Slashes form groups: `--only kafka` selects `kafka/tools`. */
  readonly name: string;
  /** A Bash command. */
  readonly command: string;
  /** The usual duration on two slow cores. Decides what fits into a run, and sets the timeout. */
  readonly minutes: number;
  /** What its timeout allows for downloads and builds, if it needs less than most. */
  readonly setupMinutes?: number;
  /** If the command ends in jest: a regular expression for its files, or '' for its default. */
  readonly tests?: string;
  /** It skips the tests that need TEST_EFFORT=full, which another suite runs. */
  readonly isShort?: boolean;
  /** A regular expression for the files that may skip no test, even if it `isShort`. */
  readonly strictTests?: string;
  /** Runs after the command, however that ended. */
  readonly cleanup?: string;
  /** In `verify`: removes what it shares with its neighbours that have the same cleanup. */
  readonly sharedCleanup?: string;
  readonly needs?: Requirement;
}

/** Returns the command that runs a suite by hand. */
export function commandLine({ command, tests = '' }: Suite): string {
  return tests === '' ? command : `${command} ${quote(tests)}`;
}

/** Makes a text one word for Bash. */
export function quote(text: string): string {
  return /^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/** Tells whether `--only` selects a suite. Without groups, it selects all. */
export function isSelected({ name }: Suite, groups: readonly string[]): boolean {
  return groups.length === 0 || groups.some((group) => `${name}/`.startsWith(`${group}/`));
}
