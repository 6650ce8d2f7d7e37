/** The secured listeners of the mirror suite's broker, and the client properties for them. */
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import type { AccessPlan } from '../../../mirror/check/importAccess.ts';
import { TestIssuer } from '../../../node/io/oidc/testing/testIssuer.ts';
import { outputOf } from '../clientProcess.ts';
import { expectEqual } from '../frameworks/site.ts';
import type { Run } from '../outcome.ts';
import type { Variant } from '../servers.ts';
import { expectMatch } from './sides.ts';
import type { Sides } from './sides.ts';

const PASSWORD = 'test-password';
const PACKAGE = 'org.apache.kafka.common.security';
const PLAIN = `${PACKAGE}.plain.PlainLoginModule required`;
const SCRAM = `${PACKAGE}.scram.ScramLoginModule required`;
const OAUTH = `${PACKAGE}.oauthbearer.OAuthBearerLoginModule required`;
/** Each worker outlives several sessions. */
const SESSION_MS = 15_000;
const TOKEN_SECONDS = 3600;

/**
 * What docs/reference/mirror-sources.md says that a worker needs, and a quota that throttles it.
 */
export const GRANTS = [
  `user mirror SCRAM-SHA-256 ${PASSWORD}`,
  `user mirror SCRAM-SHA-512 ${PASSWORD}`,
  ...['read topic *', 'describe_configs topic *', 'describe group *'].map(
    (each) => `allow User:mirror ${each}`,
  ),
  'allow User:CN=kafka describe topic *',
  'quota mirror 400000',
];

/** Makes the stores. The legacy one is converted as its error advises. */
export async function securedBroker({ directory }: Run): Promise<Variant> {
  const file = (name: string): string => path.join(directory, name);
  const keytool = (flags: string, ...args: string[]): Promise<unknown> =>
    outputOf(
      ['keytool', '-J-XX:TieredStopAtLevel=1', ...flags.split(' '), ...args],
      file('keytool.log'),
    );
  const generate = '-genkeypair -keyalg RSA -dname CN=kafka -ext san=ip:127.0.0.1';
  await keytool(
    `-J-Dkeystore.pkcs12.legacy ${generate} -storepass ${PASSWORD} -keystore`,
    file('legacy'),
  );
  for (const type of ['PKCS12', 'JKS']) {
    const convert = `-importkeystore -srcstorepass ${PASSWORD} -deststorepass ${PASSWORD} -deststoretype ${type}`;
    await keytool(convert, '-srckeystore', file('legacy'), '-destkeystore', file(type));
  }
  const logins = {
    plain: `${PLAIN} user_mirror="${PASSWORD}"`,
    'scram-sha-256': SCRAM,
    'scram-sha-512': SCRAM,
    oauthbearer: `${OAUTH} unsecuredLoginStringClaim_sub="broker"`,
  };
  const settings = [
    ...store('key', file('JKS')),
    ...store('trust', file('JKS')),
    'ssl.client.auth=required',
    `listener.name.sasl_ssl.sasl.enabled.mechanisms=${Object.keys(logins).join().toUpperCase()}`,
    ...Object.entries(logins).map(
      ([name, login]) => `listener.name.sasl_ssl.${name}.sasl.jaas.config=${login};`,
    ),
    `connections.max.reauth.ms=${SESSION_MS}`,
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:ANONYMOUS',
  ];
  return { settings, protocols: ['SASL_SSL', 'SSL'] };
}

function store(kind: 'key' | 'trust', file: string): string[] {
  return [`ssl.${kind}store.location=${file}`, `ssl.${kind}store.password=${PASSWORD}`];
}

function flagsFor(sides: Sides, protocol: string, lines: readonly string[]): string[] {
  const file = sides.file(`client-${randomUUID()}.properties`);
  const servers = `bootstrap.servers=${sides.broker.addressOf(protocol)}`;
  fs.writeFileSync(
    file,
    [servers, `security.protocol=${protocol}`, ...store('trust', 'JKS'), ...lines].join('\r\n'),
  );
  return ['--from-config', file];
}

/** Returns the flags that name the source, for the user `mirror`. */
export function passwordFlags(
  sides: Sides,
  mechanism = 'SCRAM-SHA-512',
  password = PASSWORD,
): string[] {
  const login = `sasl.jaas.config=${mechanism === 'PLAIN' ? PLAIN : SCRAM} \\`;
  return flagsFor(sides, 'SASL_SSL', [
    `sasl.mechanism=${mechanism}`,
    login,
    `  username="mirror" password="${password}";`,
  ]);
}

async function tokenFlags(sides: Sides): Promise<string[]> {
  const issuer = await new TestIssuer().start();
  sides.run.onEnd(() => issuer.stop());
  // Kafka's default validator takes only unsigned tokens.
  const parts = [{ alg: 'none' }, { sub: 'mirror', exp: Date.now() / 1000 + TOKEN_SECONDS }];
  issuer.overrides = {
    access_token: parts
      .map((part) => `${Buffer.from(JSON.stringify(part)).toString('base64url')}.`)
      .join(''),
  };
  return flagsFor(sides, 'SASL_SSL', [
    'sasl.mechanism=OAUTHBEARER',
    `sasl.oauthbearer.token.endpoint.url=${issuer.url}/token`,
    `sasl.jaas.config=${OAUTH} clientId="mirror" clientSecret="${PASSWORD}" extension_pool="a";`,
  ]);
}

/** Runs `mirror check` with each kind of credentials, and with common mistakes. */
export async function checkCredentials(sides: Sides): Promise<string> {
  const working = [
    passwordFlags(sides, 'PLAIN'),
    passwordFlags(sides, 'SCRAM-SHA-256'),
    await tokenFlags(sides),
  ];
  for (const flags of working) {
    expectMatch(
      'the report',
      await sides.cli(0, 'check', ...flags),
      /"billing".*"unchecked".*SCRAM users/,
    );
  }
  const mistakes = [
    [1, flagsFor(sides, 'SSL', store('key', 'PKCS12')), /"denied".*the records of codecs/],
    [1, passwordFlags(sides, 'SCRAM-SHA-512', 'wrong'), /AUTHENTICATION_FAILED/],
    [4, ['--from', sides.broker.addressOf('SSL')], /security.protocol/],
    [4, ['--from', sides.broker.saslAddress], /requires SASL/],
  ] as const;
  for (const [code, flags, pattern] of mistakes)
    expectMatch('the failure', await sides.cli(code, 'check', ...flags), pattern);
  return 'PLAIN, SCRAM, OAUTHBEARER and mTLS';
}

/** Plans an import, applies it, and finds nothing left. */
export async function importAccess(sides: Sides): Promise<string> {
  const map = sides.file('principals.json');
  fs.writeFileSync(map, JSON.stringify({ 'User:CN=kafka': 'kafka' }));
  const counts: number[] = [];
  for (const flags of [[], ['--principal-map', map, '--apply'], ['--principal-map', map]]) {
    const plan = await sides.cli(0, 'import-access', '--from', sides.broker.address, ...flags);
    counts.push((plan as AccessPlan).acls.length, (plan as AccessPlan).quotas.length);
  }
  expectEqual('the ACLs and quotas of each plan', counts, [4, 1, 6, 1, 0, 0]);
  return 'ACLs and a quota';
}
