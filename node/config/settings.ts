/**
 * Every setting of a node, declared once: its name in the configuration file, from which its flag
 * (`maxFrameBytes` -> `--max-frame-bytes`) and its environment variable (`WALRUS_MAX_FRAME_BYTES`)
 * follow, its range, default and description. docs/reference/configuration.md is generated from
 * this table.
 */
import { ACCESS } from './settings/access.ts';
import { LIMITS } from './settings/limits.ts';
import { LISTENERS } from './settings/listeners.ts';
import type { Setting } from './kinds.ts';
import { OBJECT_STORE } from './settings/tiering.ts';
import { TLS } from './settings/tls.ts';
import { SPACE } from './settings/diskSpace.ts';
import { MAINTENANCE } from './settings/maintenance.ts';
import { TIMING } from './settings/timing.ts';
import { CLUSTER } from './settings/cluster.ts';
import { LOGGING } from './settings/logging.ts';
import { NETWORK } from './settings/network.ts';
import { IDENTITY } from './settings/identity.ts';
import { HTTP_API } from './settings/httpApi.ts';
import { SCHEMA_REGISTRY } from './settings/schemaRegistry.ts';

/** The sections of the documentation, in order. */
export const SECTIONS = {
  Identity: IDENTITY,
  Network: NETWORK,
  'Additional listeners': LISTENERS,
  TLS,
  'Access control': ACCESS,
  'HTTP API and console': HTTP_API,
  'Schema registry': SCHEMA_REGISTRY,
  Logging: LOGGING,
  Cluster: CLUSTER,
  Timing: TIMING,
  Limits: LIMITS,
  'Disk space': SPACE,
  Maintenance: MAINTENANCE,
  'Tiered storage': OBJECT_STORE,
} as const;

/** All settings by name. */
export const SETTINGS = {
  ...IDENTITY,
  ...NETWORK,
  ...LISTENERS,
  ...TLS,
  ...ACCESS,
  ...HTTP_API,
  ...SCHEMA_REGISTRY,
  ...LOGGING,
  ...CLUSTER,
  ...TIMING,
  ...LIMITS,
  ...SPACE,
  ...MAINTENANCE,
  ...OBJECT_STORE,
} as const;

type Settings = typeof SETTINGS;
export type SettingName = keyof Settings;

/** The values of all settings. Sizes are in bytes, times in milliseconds. */
export type NodeSettings = {
  readonly [Name in SettingName]: Settings[Name] extends Setting<infer Value> ? Value : never;
};

/**
 * Pairs of settings of which the first must be at least as large as the second, so that no single
 * request or connection can use up everything.
 */
export const NO_LESS_THAN = [
  ['maxConnectionInFlightBytes', 'maxFrameBytes'],
  ['maxNodeInFlightBytes', 'maxConnectionInFlightBytes'],
] as const satisfies readonly (readonly [SettingName, SettingName])[];

/** The names of all settings, in the order of the documentation. */
export const SETTING_NAMES = Object.keys(SETTINGS) as SettingName[];

/** A setting without its type, for code that treats all of them alike. */
export function settingOf(name: SettingName): Setting<unknown> {
  return SETTINGS[name];
}

/** The flags of a setting, the main one first, without dashes. */
export function flagsOf(name: SettingName): string[] {
  const { flag, aliases } = settingOf(name);
  return [
    flag ?? name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`),
    ...(aliases ?? []),
  ];
}

/** The environment variables of a setting, the main one first. */
export function variablesOf(name: SettingName): string[] {
  return flagsOf(name).map((flag) => `WALRUS_${flag.replaceAll('-', '_').toUpperCase()}`);
}
