/** The settings that all nodes of a local cluster share. */
import { WalrusError } from '../../base/errors.ts';
import { requiresPeerSecret } from '../../node/config/accessMode.ts';
import { flagsOf } from '../../node/config/settings.ts';
import type { NodeSettings, SettingName } from '../../node/config/settings.ts';
import { readNodeConfig } from '../input/nodeConfig.ts';

/** Settings as a configuration file has them. */
export type SettingValues = {
  readonly [Name in SettingName]?: string | number | boolean | readonly string[];
};

/** They apply where the user sets nothing. */
const DEVELOPMENT_DEFAULTS: SettingValues = {
  // Also in a container, where the node listens beyond loopback.
  accessControl: 'off',
  autoCreateTopics: true,
  httpApi: true,
  schemaRegistry: true,
  groupInitialRebalanceDelay: 0,
  groupMinSessionTimeout: '100ms',
  shutdownTimeout: '3s',
};

/** In the cluster's directory. */
export const TOKEN_FILE = 'admin-token';

export interface NodeSetup {
  readonly flags: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** What both resolve to. */
  readonly settings: NodeSettings;
  /** The schema registry's port on node 1, if the user has set one. */
  readonly registryPort: number | undefined;
  /** The nodes are secured, and the user has given them no way to authenticate each other. */
  readonly needsToken: boolean;
}

/** Writes settings as flags of the form `--name=value`. */
export function toFlags(values: SettingValues): string[] {
  return Object.entries(values).flatMap(([name, value]) =>
    [value].flat().map((item) => `--${flagsOf(name as SettingName)[0] ?? name}=${item}`),
  );
}

/**
 * Adds the defaults for development, and checks the settings before any process starts.
 * @throws {WalrusError} INVALID_CONFIG
 */
export async function nodeSetupOf(
  given: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<NodeSetup> {
  const { sources, settings: chosen } = await readNodeConfig(given, env);
  const defaults = Object.entries(DEVELOPMENT_DEFAULTS).filter(
    ([name]) => sources[name as SettingName] === 'default',
  );
  const flags = [...given, ...toFlags(Object.fromEntries(defaults))];
  const needsToken = requiresPeerSecret(chosen) && chosen.adminTokenFile === '';
  // Each node gets its own ports later, and the cluster its token.
  const later = toFlags({
    clientPort: 0,
    peerPort: 0,
    httpPort: 0,
    ...(needsToken && { adminTokenFile: TOKEN_FILE }),
  });
  const { settings, errors } = await readNodeConfig([...flags, ...later], env);
  if (errors.length > 0)
    throw new WalrusError('INVALID_CONFIG', errors.map(({ message }) => message).join('; '));
  const isPortSet = sources.schemaRegistryPort !== 'default' && chosen.schemaRegistryPort !== 0;
  const registryPort = isPortSet ? chosen.schemaRegistryPort : undefined;
  return { flags, env, settings, registryPort, needsToken };
}

/** Returns a setup that lets anonymous plaintext clients do anything; null if this one does. */
export function unsecured(setup: NodeSetup): NodeSetup | null {
  const { accessControl, clientAuthentication, clientTls, tlsClientCertificates } = setup.settings;
  const open = toFlags({
    ...(accessControl === 'on' && { accessControl: 'off' }),
    ...(clientAuthentication === 'required' && { clientAuthentication: 'optional' }),
    ...(clientTls === 'required' && { clientTls: 'optional' }),
    ...(tlsClientCertificates === 'required' && { tlsClientCertificates: 'optional' }),
  });
  if (open.length === 0) return null;
  const replaced = new Set(open.map((flag) => flag.split('=')[0]));
  return {
    ...setup,
    needsToken: false,
    flags: [...setup.flags.filter((flag) => !replaced.has(flag.split('=')[0])), ...open],
  };
}
