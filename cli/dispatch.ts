/** Finds and runs the command of a command line, and turns its outcome into an exit code. */
import process from 'node:process';
import { SOFTWARE_VERSION } from '../base/version.ts';
import type { Client, TlsOptions } from '../client/index.ts';
import { loadCommand } from './command.ts';
import type { Command, CommandContext, Given, SignIn } from './command.ts';
import { COMMANDS } from './commands.ts';
import { commandHelp, overview } from './output/help.ts';
import { EXIT, Output, exitCodeOf } from './output/output.ts';
import type { Streams } from './output/output.ts';
import { findCommand, groupOf, parseArguments, unknownCommand } from './parsing/parse.ts';
import { firstReachable } from './reachable.ts';
import { setPresentTls, tlsOf } from './parsing/tlsFlags.ts';
import { signInOf } from './parsing/userFlags.ts';
import { DEFAULT_ADDRESSES, addressesOf } from './parsing/values.ts';

/**
 * How long to look for a cluster. With a wrong address, nobody wants to wait for the whole request
 * timeout.
 */
const FIRST_CONTACT_MS = 3000;

const VERSION_WORDS = ['--version', '-v', '-V', 'version'];

export interface DispatchOptions {
  readonly streams: Streams;
  readonly signal: AbortSignal;
  /** Used instead of those in the environment. */
  readonly addresses?: readonly string[];
  readonly tls?: TlsOptions | null;
  /** Used if the line names no user. */
  readonly signIn?: SignIn;
  /** Whether the line was typed at the prompt of `walrus repl`. */
  readonly isAtPrompt?: boolean;
}

/** Runs a command line. @returns the exit code. */
export async function dispatch(argv: readonly string[], options: DispatchOptions): Promise<number> {
  const output = new Output(options.streams, argv.includes('--json'));
  let command: Command | null = null;
  try {
    if (VERSION_WORDS.includes(argv[0] ?? '')) {
      output.result({ version: SOFTWARE_VERSION }, `walrus ${SOFTWARE_VERSION}`);
      return EXIT.ok;
    }
    const found = findCommand(COMMANDS, argv);
    if (found === null) return showOverview(argv, options.streams);
    command = await loadCommand(found.command);
    return await run(command, found.rest, { ...options, output });
  } catch (error) {
    if (!(error instanceof Error) && exitCodeOf(error) === EXIT.failure) throw error;
    output.error(error, command?.hints);
    return exitCodeOf(error);
  }
}

async function run(
  command: Command,
  argv: readonly string[],
  options: DispatchOptions & { readonly output: Output },
): Promise<number> {
  const rest = isHelp(argv) ? ['--help'] : argv;
  const given: Given =
    command.isRaw === true ? { args: rest, flags: new Map() } : parseArguments(command, rest);
  if (given.flags.has('help')) {
    options.streams.out(commandHelp(command));
    return EXIT.ok;
  }
  const addresses = presentAddresses(given, options.addresses);
  const tls = tlsOf(given.flags, process.env) ?? options.tls ?? null;
  setPresentTls(tls);
  const isAtPrompt = options.isAtPrompt === true;
  const signIn = signInOf(given, isAtPrompt) ?? options.signIn ?? {};
  let client: Client | null = null;
  const context: CommandContext = {
    ...given,
    addresses,
    tls,
    signIn,
    output: options.output,
    signal: options.signal,
    isAtPrompt,
    commands: COMMANDS,
    runLine: (line, signal) =>
      dispatch(line, { ...options, addresses, tls, signIn, signal, isAtPrompt: true }),
    client: async () => (client ??= await connected(context)),
  };
  try {
    const running = command.run(context);
    const ending =
      command.endsBySignal === true ? [running] : [running, interrupted(options.signal)];
    return (await Promise.race(ending)) ?? EXIT.ok;
  } finally {
    (client as Client | null)?.abort();
  }
}

async function connected({
  addresses: given,
  tls,
  signIn,
}: Pick<CommandContext, 'addresses' | 'tls' | 'signIn'>): Promise<Client> {
  const { connect } = await import('../client/index.ts');
  // Other programs use these ports too (Kafka has 9092), so they get no request unless it is
  // necessary.
  const usual = given === DEFAULT_ADDRESSES ? await firstReachable(given) : undefined;
  const addresses = usual === undefined ? given : [usual];
  return await connect({
    addresses,
    ...signIn,
    clientName: 'walrus-cli',
    firstContactMs: FIRST_CONTACT_MS,
    tls: tls ?? false,
  });
}

/** The nodes that the line names, else those of the prompt, else those of the environment. */
function presentAddresses(
  { flags }: Given,
  otherwise: readonly string[] | undefined,
): readonly string[] {
  const named = flags.get('addr');
  if (named === undefined && otherwise !== undefined) return otherwise;
  return addressesOf(named, process.env['WALRUS_ADDR']);
}

/** `-h` means `--help` only if it is the only word. Elsewhere, it may be a value. */
function isHelp(words: readonly string[]): boolean {
  return words.length === 1 && words[0] === '-h';
}

function interrupted(signal: AbortSignal): Promise<number> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve(EXIT.interrupted);
    signal.addEventListener('abort', () => resolve(EXIT.interrupted));
  });
}

/**
 * Without a command, shows the help. If it was not asked for, the exit code is that of a mistake.
 */
function showOverview(argv: readonly string[], streams: Streams): number {
  const group = groupOf(COMMANDS, argv[0] ?? '');
  const wantsHelp =
    argv.length === 0 || argv.some((word) => ['--help', '-h', 'help'].includes(word));
  if (!wantsHelp && (group.length === 0 || argv.length > 1)) unknownCommand(COMMANDS, argv);
  streams.out(overview(group.length > 0 ? group : COMMANDS));
  return wantsHelp ? EXIT.ok : EXIT.usage;
}
