/**
 * Finds settings and variables that look like protection, but protect nothing on their own.
 *
 * Each may also be innocent: commands in the same shell or pod read the same variables. The user
 * tells the two apart by giving the setting that decides, even if its value is `off`.
 */
import { listenersOf } from './listenerSecurity.ts';
import { flagsOf } from './settings.ts';
import type { NodeSettings, SettingName } from './settings.ts';

export interface GivenSettings {
  readonly settings: NodeSettings;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Whether a flag, a variable or the file has this setting. */
  readonly isGiven: (name: SettingName) => boolean;
}

const TLS_FILES = ['tlsCertFile', 'tlsKeyFile', 'tlsCaFile'] as const;
const CREDENTIAL_VARIABLES = [
  'WALRUS_PASSWORD',
  'WALRUS_PASSWORD_FILE',
  'WALRUS_NEW_PASSWORD',
  'WALRUS_TOKEN',
  'WALRUS_TOKEN_FILE',
];

/** Returns a problem for each. None repeats a variable's value, which may be a secret. */
export function impliedProtectionProblems(given: GivenSettings): string[] {
  return [...tlsProblems(given), ...adminTokenProblems(given), ...accessProblems(given)];
}

function tlsProblems({ settings, env, isGiven }: GivenSettings): string[] {
  if (isGiven('clientTls') || listenersOf(settings).some(({ tls }) => tls !== 'off')) return [];
  const remedy = 'give --client-tls required, or --client-tls off for a port without TLS';
  if (!['', 'false'].includes(env['WALRUS_TLS']?.trim().toLowerCase() ?? ''))
    return [onlyForCommands('WALRUS_TLS', remedy)];
  const file = TLS_FILES.find((name) => settings[name] !== '');
  if (file === undefined || settings.peerTls !== 'off' || settings.httpTls !== 'off') return [];
  return [`Invalid ${file} "${settings[file]}": no port uses TLS; ${remedy}`];
}

function adminTokenProblems({ env, isGiven }: GivenSettings): string[] {
  if (!env['WALRUS_ADMIN_TOKEN'] || isGiven('adminTokenFile')) return [];
  const remedy = `put the token into a file, and give --${flagsOf('adminTokenFile')[0]}`;
  return [onlyForCommands('WALRUS_ADMIN_TOKEN', remedy)];
}

function accessProblems({ settings, env, isGiven }: GivenSettings): string[] {
  if (isGiven('accessControl')) return [];
  const remedy = 'give --access-control on, or --access-control off to let everybody do everything';
  if (settings.superUsers.length > 0)
    return [`Invalid superUsers "${settings.superUsers.join()}": ACLs are not enforced; ${remedy}`];
  const variable = CREDENTIAL_VARIABLES.find((name) => env[name]);
  if (variable === undefined || isGiven('clientAuthentication')) return [];
  return [onlyForCommands(variable, remedy)];
}

function onlyForCommands(variable: string, remedy: string): string {
  return `The variable ${variable} is for commands, and does not protect a node: unset it, or ${remedy}`;
}
