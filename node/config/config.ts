/**
 * Reads a node's settings: flags take precedence over the environment, the file and the defaults.
 * Pure: the caller reads the file (`commandFlags` gives its name), and passes argv and the
 * environment.
 */
import { WalrusError } from '../../base/errors.ts';
import { peerSecretProblems } from './accessMode.ts';
import { impliedProtectionProblems } from './impliedProtection.ts';
import type { Parsed } from './kinds.ts';
import { listenerProblems, listenersOf } from './listenerSecurity.ts';
import { defaultInFlightBytes, defaultIoThreads } from './memoryLimit.ts';
import { openPortProblems } from './openPorts.ts';
import { portProblems } from './ports.ts';
import { NO_LESS_THAN, SETTING_NAMES, flagsOf, settingOf } from './settings.ts';
import type { NodeSettings, SettingName } from './settings.ts';
import { readEnvironment, readFile, readFlags } from './sources.ts';
import type { CommandFlags, Given, SettingsLayer } from './sources.ts';

export type { NodeSettings, SettingName } from './settings.ts';
export type { CommandFlags } from './sources.ts';

/** At least this many of Raft's heartbeats fall into the shortest wait for an election. */
export const ELECTION_HEARTBEATS_MIN = 3;

export type ConfigPurpose = 'run' | 'inspect';

export interface ConfigInput {
  /** The arguments after `walrus node`. */
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The configuration file, when there is one. */
  readonly file?: { readonly path: string; readonly content: string };
  /** Of the container. Default: none. */
  readonly memoryLimitBytes?: number;
  /** How many CPUs the process may use. Default: one. */
  readonly cpuCount?: number;
  /**
   * `inspect` is for a command that only reads a disk or a store. It opens no port, so it needs no
   * protection, and the variables of commands are meant for it. Default: `run`.
   */
  readonly purpose?: ConfigPurpose;
}

export interface ResolvedConfig {
  /** Complete. A wrong value is replaced by its default. Do not use it if there are errors. */
  readonly settings: NodeSettings;
  /**
   * Where each value came from: "flag --node-id", "variable WALRUS_NODE_ID", "file F", "default".
   */
  readonly sources: Readonly<Record<SettingName, string>>;
  /** Everything that is wrong, in a fixed order, each INVALID_CONFIG. */
  readonly errors: readonly WalrusError[];
}

/**
 * The flags that are not settings, and the configuration file to read (`--config` or
 * `WALRUS_CONFIG`).
 */
export function commandFlags(input: Omit<ConfigInput, 'file'>): CommandFlags {
  const { command } = readFlags(input.argv);
  const fromEnvironment = input.env['WALRUS_CONFIG'];
  return {
    ...command,
    configPath: command.configPath ?? (fromEnvironment === '' ? undefined : fromEnvironment),
  };
}

/** Finds the value of every setting. */
export function resolveConfig(input: ConfigInput): ResolvedConfig {
  const layers: SettingsLayer[] = [readFlags(input.argv), readEnvironment(input.env)];
  if (input.file !== undefined) layers.push(readFile(input.file.path, input.file.content));
  const problems = layers.flatMap((layer) => layer.problems);
  const values: Partial<Record<SettingName, unknown>> = {};
  const sources: Partial<Record<SettingName, string>> = {};
  for (const name of SETTING_NAMES) {
    const given = layers.map((layer) => layer.given.get(name)).find((each) => each !== undefined);
    const parsed = parse(name, given);
    values[name] = parsed.ok ? parsed.value : settingOf(name).default;
    sources[name] = given?.source ?? 'default';
    if (!parsed.ok) problems.push(parsed.problem);
  }
  deriveDefaults(values, sources, input);
  const settings = values as NodeSettings;
  const isGiven = (name: SettingName): boolean => sources[name] !== 'default';
  problems.push(...contradictions(settings));
  if (input.purpose !== 'inspect') {
    problems.push(
      ...impliedProtectionProblems({ settings, env: input.env, isGiven }),
      ...(isGiven('accessControl') ? [] : openPortProblems(settings)),
    );
  }
  return {
    settings,
    sources: sources as Record<SettingName, string>,
    errors: problems.map((problem) => new WalrusError('INVALID_CONFIG', problem)),
  };
}

function deriveDefaults(
  values: Partial<Record<SettingName, unknown>>,
  sources: Partial<Record<SettingName, string>>,
  { memoryLimitBytes = Infinity, cpuCount = 1 }: ConfigInput,
): void {
  if (sources.ioThreads === 'default')
    values.ioThreads = defaultIoThreads(cpuCount, memoryLimitBytes);
  if (sources.maxNodeInFlightBytes === 'default')
    values.maxNodeInFlightBytes = defaultInFlightBytes(memoryLimitBytes);
  // A limit that is not set follows the one that it must not be below.
  for (const [larger, smaller] of NO_LESS_THAN) {
    if (sources[larger] === 'default')
      values[larger] = Math.max(Number(values[larger]), Number(values[smaller]));
  }
  // A rate that somebody has chosen stays a cap.
  if (sources.scrubPeriod === 'default' && sources.scrubBytesPerSecond !== 'default')
    values.scrubPeriod = 0;
  if (sources.balanceBytesPerSecond === 'default' && sources.moveBytesPerSecond !== 'default')
    values.balanceBytesPerSecond = values.moveBytesPerSecond;
  if (sources.raftHeartbeatTicks === 'default') {
    const most = Math.floor(Number(values.raftElectionTicks) / ELECTION_HEARTBEATS_MIN);
    values.raftHeartbeatTicks = Math.min(Number(values.raftHeartbeatTicks), most);
  }
}

function parse(name: SettingName, given: Given | undefined): Parsed<unknown> {
  const setting = settingOf(name);
  if (given === undefined) return { ok: true, value: setting.default };
  const parsed = setting.parse(given.texts);
  if (parsed.ok) return parsed;
  const shown = given.texts.join(',').slice(0, 60);
  return { ok: false, problem: `Invalid ${name} "${shown}" (${given.source}): ${parsed.problem}` };
}

/** Checks values that are valid alone, but not together. */
function contradictions(settings: NodeSettings): string[] {
  const problems = [
    ...portProblems(settings),
    ...missingCertificates(settings),
    ...listenerProblems(settings),
    ...peerSecretProblems(settings),
  ];
  if (settings.tlsClientCaFile !== '' && !asksForCertificates(settings)) {
    problems.push(
      `Invalid tlsClientCaFile "${settings.tlsClientCaFile}": it needs --client-tls and ` +
        '--tls-client-certificates, each optional or required',
    );
  }
  if (settings.raftHeartbeatTicks * ELECTION_HEARTBEATS_MIN > settings.raftElectionTicks) {
    problems.push(
      `Invalid raftHeartbeatTicks "${settings.raftHeartbeatTicks}": it must be at most a third of ` +
        `raftElectionTicks (${settings.raftElectionTicks})`,
    );
  }
  for (const [larger, smaller] of NO_LESS_THAN) {
    if (settings[larger] >= settings[smaller]) continue;
    const [value, least] = [larger, smaller].map((name) => settingOf(name).format(settings[name]));
    const advice = `raise --${flagsOf(larger)[0]} or lower --${flagsOf(smaller)[0]}`;
    problems.push(
      `Invalid ${larger} "${value}": it must be at least ${smaller} (${least}), ${advice}`,
    );
  }
  return problems;
}

function asksForCertificates(settings: NodeSettings): boolean {
  return listenersOf(settings).some(({ certificates }) => certificates !== 'none');
}

/** Finds what TLS needs and is not given. */
function missingCertificates(settings: NodeSettings): string[] {
  const { peerTls, httpTls } = settings;
  const clientTls = listenersOf(settings).find(({ tls }) => tls !== 'off')?.tls ?? 'off';
  const lacksClientCa = listenersOf(settings).some(
    ({ certificates, clientCaFile }) => certificates !== 'none' && clientCaFile === '',
  );
  const users = { clientTls, peerTls, httpTls };
  const [user] = Object.entries(users).find(([, value]) => value !== 'off') ?? [];
  const needs: (readonly [string | undefined, SettingName])[] = [
    [user, 'tlsCertFile'],
    [user, 'tlsKeyFile'],
    [peerTls === 'off' ? undefined : 'peerTls', 'tlsCaFile'],
    [lacksClientCa ? 'tlsClientCertificates' : undefined, 'tlsCaFile'],
  ];
  return needs.flatMap(([name, file]) =>
    name === undefined || settings[file] !== ''
      ? []
      : `Invalid ${file} "": ${name} needs it, give --${flagsOf(file)[0] ?? ''}`,
  );
}

/** Each value as a flag would give it, with its source: for `--print-config --json`. */
export function describeConfig(
  config: ResolvedConfig,
): { readonly name: SettingName; readonly value: string; readonly source: string }[] {
  return SETTING_NAMES.map((name) => ({
    name,
    value: settingOf(name).format(config.settings[name]),
    source: config.sources[name],
  }));
}

/** Shows each value with its source, for `--print-config`: `name = value  # source`. */
export function printConfig(config: ResolvedConfig): string {
  const rows = describeConfig(config).map(({ name, value, source }) => ({
    text: `${name} = ${value || '""'}`,
    source,
  }));
  const width = Math.max(...rows.map(({ text }) => text.length));
  return rows.map(({ text, source }) => `${text.padEnd(width)}  # ${source}\n`).join('');
}
