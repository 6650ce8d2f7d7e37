/**
 * The parts of a command. Its arguments and flags are data, which parsing, help and
 * docs/reference/cli.md are made from.
 */
import type { Client, ClientOptions, TlsOptions } from '../client/index.ts';
import type { Ask, Hints, Output } from './output/output.ts';
import { UsageError } from './parsing/usageError.ts';

export type FlagKind = 'switch' | 'text' | 'integer' | 'list';

export interface FlagSpec {
  readonly kind: FlagKind;
  /** A single letter with the same meaning: "n" for -n. */
  readonly short?: string;
  /** The flag's name in Kafka's tools. Commands see only the main name. */
  readonly alias?: string;
  /** The name of the value in the help: "N". Missing for switches. */
  readonly value?: string;
  readonly description: string;
  /** The allowed values, if there are only a few. */
  readonly choices?: readonly string[];
  /** Words that are values beside others: for completion. */
  readonly words?: readonly string[];
  /** The smallest allowed integer. */
  readonly min?: number;
  /** As the help shows it. The command applies it. */
  readonly default?: string;
}

export interface ArgumentSpec {
  readonly name: string;
  readonly description: string;
  readonly isOptional?: boolean;
  /** Takes all remaining arguments. Only for the last one. */
  readonly isList?: boolean;
  /** Another program's command line, which must follow `--`. Only for a sole argument. */
  readonly followsDashes?: boolean;
  /** The allowed values, if there are only a few. */
  readonly choices?: readonly string[];
}

/** What was given on the command line. */
export interface Given {
  readonly args: readonly string[];
  readonly flags: ReadonlyMap<string, readonly string[]>;
}

/** The variables of the process, or those that a context stands for. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** How to sign in: the options of a client. Without a user, there are none. */
export type AuthOptions = Pick<
  ClientOptions,
  'user' | 'password' | 'token' | 'allowPlaintextCredentials'
>;

/** What a command can use while it runs. */
export interface CommandContext extends Given {
  readonly addresses: readonly string[];
  /** null: without TLS. */
  readonly tls: TlsOptions | null;
  /** How it signs in. */
  readonly auth: AuthOptions;
  readonly output: Output;
  /** Aborted by Ctrl-C or SIGTERM. */
  readonly signal: AbortSignal;
  /** Whether it was typed at the prompt of `walrus repl`, to which standard input belongs. */
  readonly isAtPrompt: boolean;
  /** Connects on first use; closed by the dispatcher. */
  client(): Promise<Client>;
  /** All commands. */
  readonly commands: readonly CommandEntry[];
  /** Runs another command line at the prompt, with the same addresses. @returns its exit code. */
  runLine(argv: readonly string[], signal: AbortSignal, ask: Ask): Promise<number>;
}

/** What the list of commands says about one. The rest is loaded when it is needed. */
export interface CommandEntry {
  /** Its words: "topic create". */
  readonly name: string;
  /** The heading under which the help lists it. */
  readonly heading: string;
  /** One sentence. */
  readonly summary: string;
  readonly load: () => Promise<CommandBody>;
}

type ByName = Readonly<Record<string, Omit<CommandEntry, 'heading' | 'name'>>>;

/** Lists the commands of a table that has them by heading and name. */
export function entriesOf(byHeading: Readonly<Record<string, ByName>>): CommandEntry[] {
  return Object.entries(byHeading).flatMap(([heading, entries]) =>
    Object.entries(entries).map(([name, entry]) => ({ name, ...entry, heading })),
  );
}

/** What the file of a command holds. */
export interface CommandBody {
  readonly args: readonly ArgumentSpec[];
  readonly flags: Readonly<Record<string, FlagSpec>>;
  /** What to do about failures, if it differs from the general advice. */
  readonly hints?: Hints;
  /** Further paragraphs and examples. */
  readonly notes?: readonly string[];
  /** Stops on its own when it is interrupted. Any other command is abandoned at once. */
  readonly endsBySignal?: boolean;
  /** Gets its arguments unparsed, because it has a parser of its own. */
  readonly isRaw?: boolean;
  /** @returns the exit code; undefined means 0. */
  run(context: CommandContext): Promise<number | undefined>;
}

/** A command that is loaded. */
export type Command = CommandBody & Omit<CommandEntry, 'load'>;

export async function loadCommand({ load, ...entry }: CommandEntry): Promise<Command> {
  return { ...entry, ...(await load()) };
}

/** The text of a flag that may be absent. */
export function textOf(given: Given, flag: string): string | undefined {
  return given.flags.get(flag)?.at(-1);
}

/** The number of a flag that may be absent; checked by the parser. */
export function integerOf(given: Given, flag: string): number | undefined {
  const text = textOf(given, flag);
  return text === undefined ? undefined : Number(text);
}

export function isGiven(given: Given, flag: string): boolean {
  return given.flags.has(flag);
}

/** A required argument; its presence is checked by the parser. */
export function argumentOf(given: Given, index: number): string {
  const value = given.args[index];
  if (value === undefined) throw new UsageError('An argument is missing');
  return value;
}
