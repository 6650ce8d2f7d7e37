/** Every setting that asks for protection, alone and in pairs, has its effect or is rejected. */
import { describe, expect, test } from '@jest/globals';
import { SeededRandom } from '../../../base/system/random.ts';
import { SILENT } from '../../../base/system/log.ts';
import { resolveConfig } from '../../config/config.ts';
import { listenersOf } from '../../config/listenerSecurity.ts';
import { flagsOf } from '../../config/settings.ts';
import type { NodeSettings, SECTIONS, SettingName } from '../../config/settings.ts';
import { AuditLog } from '../../security/auditLog.ts';
import { RealClock } from '../process/realClock.ts';
import { admissionOptionsOf } from '../web/webRoutes.ts';
import { adminGateOptionsOf } from './accessOptions.ts';

const FILES = '--tls-cert-file=a --tls-key-file=a --tls-ca-file=a';
const TOKEN = '--admin-token-file=a';

type SecuritySetting = keyof typeof SECTIONS.TLS | keyof (typeof SECTIONS)['Access control'];
type Effect = (settings: NodeSettings) => boolean;

const hasTls: Effect = (settings) => listenersOf(settings).every(({ tls }) => tls !== 'off');
const usesFiles: Effect = (settings) =>
  hasTls(settings) || settings.peerTls !== 'off' || settings.httpTls !== 'off';
const verifiesClients: Effect = (settings) =>
  listenersOf(settings).every(({ certificates }) => certificates !== 'none');
const closesAdminApi: Effect = (settings) =>
  adminGateOptionsOf(settings, new AuditLog(SILENT, new RealClock())).mode === 'on';
const closesHttp: Effect = (settings) =>
  closesAdminApi(settings) && admissionOptionsOf(settings, new SeededRandom(1)).requiresUser;
const requiresTls: Effect = (settings) =>
  listenersOf(settings).every(({ tls }) => tls === 'required');
const checksUsers: Effect = ({ accessControl, clientAuthentication }) =>
  accessControl === 'on' || clientAuthentication === 'required';

/** By value. A setting without any only refines a protection that another one turns on. */
const EFFECTS: Record<SecuritySetting, Record<string, Effect>> = {
  clientTls: { optional: hasTls, required: requiresTls },
  peerTls: { required: ({ peerTls, tlsCaFile }) => peerTls === 'required' && tlsCaFile !== '' },
  httpTls: { required: ({ httpTls, tlsKeyFile }) => httpTls === 'required' && tlsKeyFile !== '' },
  tlsCertFile: { a: usesFiles },
  tlsKeyFile: { a: usesFiles },
  tlsCaFile: { a: usesFiles },
  tlsClientCertificates: {
    optional: verifiesClients,
    required: (all) => requiresTls(all) && verifiesClients(all) && closesHttp(all),
  },
  tlsClientCaFile: { a: verifiesClients },
  tlsPrincipalMappingRules: {},
  tlsReservedUsers: {},
  tlsClientUserPrefix: {},
  accessControl: { on: closesAdminApi },
  allowWeakerAccessControl: {},
  aclSemantics: {},
  clientAuthentication: {
    required: (all) => listenersOf(all).every(({ login }) => login.isRequired) && closesHttp(all),
  },
  clientMechanisms: {},
  clientPlaintextCredentials: {},
  superUsers: { ann: ({ accessControl }) => accessControl === 'on' },
  oidcIssuers: {},
  adminTokenFile: { a: closesAdminApi },
  auditFile: {},
};

const ASKS: readonly (readonly [string, Effect])[] = [
  ...Object.entries(EFFECTS).flatMap(([name, effects]) =>
    Object.entries(effects).map(
      ([value, effect]) => [`--${flagsOf(name as SettingName)[0]}=${value}`, effect] as const,
    ),
  ),
  ['WALRUS_TLS=true', hasTls],
  ['WALRUS_ADMIN_TOKEN=secret', closesAdminApi],
  ...['PASSWORD', 'PASSWORD_FILE', 'NEW_PASSWORD', 'TOKEN', 'TOKEN_FILE'].map(
    (name) => [`WALRUS_${name}=secret`, checksUsers] as const,
  ),
];

/** Takes variables and flags, as a shell does. */
function resolve(line: string): ReturnType<typeof resolveConfig> {
  const words = [...new Set(line.split(' ').filter((word) => word !== ''))];
  const variables = words.filter((word) => !word.startsWith('--'));
  return resolveConfig({
    argv: words.filter((word) => word.startsWith('--')),
    env: Object.fromEntries(variables.map((word) => word.split('=') as [string, string])),
  });
}

function problemsOf(line: string): string {
  return resolve(line).errors.join('\n');
}

test.each(ASKS)('%s has its effect in every pair that a node accepts', (ask, hasEffect) => {
  const others = ['', ...ASKS.map(([other]) => other)];
  const bases = ['', FILES, TOKEN, `${FILES} ${TOKEN}`, `${FILES} --peer-tls=required`];
  const accepted = [...bases, `${FILES} --client-tls=required --peer-tls=required`]
    .flatMap((base) => others.map((other) => `${base} --client-listeners=out=9094 ${other} ${ask}`))
    .filter((line) => problemsOf(line) === '');
  expect(accepted).not.toEqual([]);
  expect(accepted.filter((line) => !hasEffect(resolve(line).settings))).toEqual([]);
});

test('required certificates that a listener inherits need its required TLS', () => {
  const node = `${FILES} ${TOKEN} --client-tls=required --tls-client-certificates=required`;
  const listener = `${node} --client-listeners=out=9094 --client-listener-settings=out.clientTls`;
  expect(problemsOf(`${listener}=optional`)).toContain('it needs out.clientTls=required');
  expect(problemsOf(`${listener}=off`)).toBe('');
});

test('a rejection does not repeat a secret', () => {
  const problems = problemsOf('WALRUS_ADMIN_TOKEN=hunter2 WALRUS_PASSWORD=hunter2');
  expect(problems).toMatch(/WALRUS_ADMIN_TOKEN.*\n.*WALRUS_PASSWORD/);
  expect(problems).not.toContain('hunter2');
});

test.each([
  'WALRUS_ADDR=a:9091 WALRUS_USER=ann WALRUS_CONTEXT=west WALRUS_TLS=false',
  'WALRUS_ADMIN_TOKEN= WALRUS_TLS= WALRUS_PASSWORD=',
  'WALRUS_TLS_SERVICE_HOST=10.0.0.7 WALRUS_TLS_PORT=tcp://10.0.0.7:443',
  'WALRUS_TLS=true WALRUS_TLS_CA_FILE=a --client-tls=off',
  'WALRUS_PASSWORD=secret --super-users=ann --access-control=off',
  `WALRUS_ADMIN_TOKEN=secret ${TOKEN}`,
  `WALRUS_TLS=true ${FILES} --client-listeners=out=9094 --client-listener-settings=out.clientTls=required`,
  `${FILES} --peer-tls=required`,
])('%s asks for nothing that is missing', (line) => {
  expect(problemsOf(line)).toBe('');
});

describe('beyond loopback', () => {
  const ALL = '--client-host=10.0.0.1 --peer-host=10.0.0.1 --http-host=10.0.0.1';
  const LOGIN = `--client-authentication=required ${TOKEN}`;

  test.each([
    '--client-host=10.0.0.1',
    '--peer-host=node-1',
    '--http-host=127.0.0.1.example.com',
    '--client-host=:: --client-advertise-host=localhost',
    `--peer-host=10.0.0.1 ${TOKEN}`,
    `--http-host=10.0.0.1 ${TOKEN} --http-api`,
    `${ALL} ${FILES} ${TOKEN} --client-tls=required --peer-tls=required --http-tls=required`,
    `${ALL} ${LOGIN} --client-listeners=a=9094 --client-listener-settings=a.clientAuthentication=optional`,
    `${ALL} WALRUS_ACCESS_CONTROL=`,
  ])('%s is open, and must be told so', (line) => {
    expect(problemsOf(line)).toContain('--access-control off to run it open');
    expect(problemsOf(`${line} --access-control=off`)).toBe('');
  });

  test.each([
    '--client-host=localhost --peer-host=127.0.0.2 --http-host=::1',
    `--http-host=10.0.0.1 ${TOKEN}`,
    `--peer-host=10.0.0.1 ${FILES} --peer-tls=required`,
    `${ALL} ${LOGIN}`,
    `${ALL} ${FILES} ${TOKEN} --client-tls=required --tls-client-certificates=required`,
    `${ALL} ${TOKEN} --access-control=on`,
    `${ALL} --access-control=log`,
    `${ALL} WALRUS_ACCESS_CONTROL=off`,
  ])('%s starts', (line) => {
    expect(problemsOf(line)).toBe('');
  });
});
