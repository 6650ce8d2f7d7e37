/** Finds and runs the command of a command line, and turns its outcome into an exit code. */
import process from 'node:process';
import { SOFTWARE_VERSION } from '../base/version.ts';
import type { Client, TlsOptions } from '../client/index.ts';
import { loadCommand } from './command.ts';
import type { Command, CommandContext, Environment, Given, AuthOptions } from './command.ts';
import { COMMANDS } from './commands.ts';
import { commandHelp, overview } from './output/help.ts';
import { EXIT, Output, exitCodeOf } from './output/output.ts';
import type { Streams } from './output/output.ts';
import {
  beforeDashes,
  findCommand,
  groupOf,
  parseArguments,
  unknownCommand,
} from './parsing/parse.ts';
import { setPresentTls, tlsOf } from './parsing/tlsFlags.ts';
import { UsageError } from './parsing/usageError.ts';
import { setPresentEnvironment, parseAuthOptions } from './parsing/userFlags.ts';
import { DEFAULT_ADDRESSES, addressesOf } from './parsing/values.ts';

const VERSION_WORDS = ['--version', '-v', '-V', 'version'];

/** Commands that find no cluster by a context. */
const WITHOUT_CONTEXT = /^(dev|node|operator|dump|docs|(dev|kube|context) .*)$/;

export interface DispatchOptions {
  readonly streams: Streams;
  readonly signal: AbortSignal;
  /** Used instead of those in the environment. */
  readonly addresses?: readonly string[];
  readonly tls?: TlsOptions | null;
  /** Used if the line names no user. */
  readonly auth?: AuthOptions;
  /** That of the prompt. */
  readonly env?: Environment;
  /** Whether the line was typed at the prompt of `walrus repl`. */
  readonly isAtPrompt?: boolean;
}

/** Runs a command line. @returns the exit code. */
export async function dispatch(argv: readonly string[], options: DispatchOptions): Promise<number> {
  const output = new Output(options.streams, beforeDashes(argv).includes('--json'));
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
  const isAtPrompt = options.isAtPrompt === true;
  // A line with its own context takes nothing from the prompt.
  const inherited = given.flags.has('context') ? { isAtPrompt } : options;
  const env = await environmentFor(command, given, inherited);
  const { addresses, tls, auth } = contactOf(given, env, inherited);
  setPresentTls(tls);
  setPresentEnvironment(env);
  // Concurrent calls share one client: another would stay open, and keep the process from ending.
  let client: Promise<Client> | null = null;
  const context: CommandContext = {
    ...given,
    addresses,
    tls,
    auth,
    output: options.output,
    signal: options.signal,
    isAtPrompt,
    commands: COMMANDS,
    runLine(line, signal, ask) {
      // The prompt owns standard input, so questions go through it.
      const streams = { ...options.streams, ask: options.streams.ask && ask };
      const contact = { env, addresses, tls, auth };
      return dispatch(line, { ...options, ...contact, streams, signal, isAtPrompt: true });
    },
    client: () =>
      (client ??= connected(context).catch((error: unknown) => {
        client = null;
        throw error;
      })),
  };
  try {
    const running = command.run(context);
    const ending =
      command.endsBySignal === true ? [running] : [running, interrupted(options.signal)];
    return (await Promise.race(ending)) ?? EXIT.ok;
  } finally {
    void (client as Promise<Client> | null)?.then(
      (open) => open.abort(),
      () => undefined, // the command has got that error
    );
  }
}

async function connected({
  addresses: given,
  tls,
  auth,
}: Pick<CommandContext, 'addresses' | 'tls' | 'auth'>): Promise<Client> {
  const { connect } = await import('../client/index.ts');
  const { firstContactMsFor, firstReachable } = await import('./reachable.ts');
  // Other programs use these ports too (Kafka has 9092), so they get no request unless it is
  // necessary.
  const usual = given === DEFAULT_ADDRESSES ? await firstReachable(given) : undefined;
  const addresses = usual === undefined ? given : [usual];
  return await connect({
    addresses,
    ...auth,
    clientName: 'walrus-cli',
    firstContactMs: firstContactMsFor(addresses),
    tls: tls ?? false,
  });
}

async function environmentFor(
  { name }: Command,
  given: Given,
  { env, addresses }: Partial<DispatchOptions>,
): Promise<Environment> {
  if (WITHOUT_CONTEXT.test(name)) {
    if (given.flags.has('context') && !name.startsWith('kube '))
      throw new UsageError(`${name} does not use --context`);
    return process.env;
  }
  if (addresses !== undefined) return env ?? process.env;
  return (await import('./contexts.ts')).environmentOf(given);
}

/** What the line names, else what the prompt has, else what the environment says. */
function contactOf(
  given: Given,
  env: Environment,
  inherited: Partial<DispatchOptions>,
): Pick<CommandContext, 'addresses' | 'tls' | 'auth'> {
  const { flags } = given;
  const kept = <T>(value: T | undefined, flag: RegExp): T | undefined =>
    [...flags.keys()].some((name) => flag.test(name)) ? undefined : value;
  const contact = {
    addresses:
      kept(inherited.addresses, /^addr$/) ?? addressesOf(flags.get('addr'), env['WALRUS_ADDR']),
    tls: kept(inherited.tls, /^tls/) ?? tlsOf(flags, env),
    auth:
      kept(inherited.auth, /^(user|password-file|token-file)$/) ??
      parseAuthOptions(given, inherited.isAtPrompt === true, env) ??
      {},
  };
  if (
    contact.auth.token !== undefined &&
    contact.tls === null &&
    contact.auth.allowPlaintextCredentials !== true
  )
    throw new UsageError('A token needs TLS: give --tls or --tls-ca-file');
  return contact;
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
