/** Java and librdkafka get tokens from an issuer, and produce for longer than one lasts. */
import fs from 'node:fs';
import path from 'node:path';
import { makeCertificate, writeCertificate } from '../../base/testing/certificates.ts';
import { TestIssuer } from '../../node/io/oidc/testing/testIssuer.ts';
import { outputOf } from './clientProcess.ts';
import { javaCommand } from './install.ts';
import type { Run } from './outcome.ts';
import { startWalrus } from './servers.ts';

const LIFETIME_SECONDS = 30;
/** At five a second. */
const RECORD_COUNT = '175';
const SEGMENT_RECORDS = 1000;
const PACKAGE = 'org.apache.kafka.common.security.oauthbearer';

/** Runs both clients against a node that serves only the token's user. */
export async function runOauth(run: Run): Promise<void> {
  const directory = fs.mkdtempSync(path.join(run.directory, 'oauth-'));
  const issuer = await new TestIssuer().start();
  run.onEnd(() => issuer.stop());
  issuer.lifetimeSeconds = LIFETIME_SECONDS;
  const ca = makeCertificate({ name: 'ca' });
  const shown = makeCertificate({ name: 'node', issuer: ca, hosts: ['127.0.0.1'] });
  const { caFile, certFile, keyFile } = writeCertificate(directory, shown, ca);
  const settings = [
    ['--access-control', 'on', '--super-users', 'corp:ann', '--oidc-issuers', issuer.setting()],
    ['--client-tls', 'optional', '--tls-cert-file', certFile, '--tls-key-file', keyFile],
  ].flat();
  const cluster = await startWalrus(directory, SEGMENT_RECORDS, { count: 1, settings });
  run.onEnd(() => cluster.end());
  const place = [cluster.addresses.join(), caFile, `${issuer.url}/token`] as const;
  const check = async (name: string, command: string[], expected: string): Promise<void> => {
    const output = (await outputOf(command, path.join(directory, `${name}.log`))).join('\n');
    const isRight = new RegExp(`^${RECORD_COUNT} records sent[^]*${expected}`, 'm').test(output);
    run.report({ name: `oauth-${name}`, problems: isRight ? [] : [output] });
  };
  const python = path.join(run.installed.python, 'venv/bin/python');
  const program = path.join(import.meta.dirname, 'programs/oauth.py');
  await Promise.all([
    check('java', javaProducer(run, place), 'successful-reauthentication-total.*: [1-9]'),
    check('confluent', [python, program, ...place, RECORD_COUNT], String.raw`errors: \[\]`),
  ]);
}

function javaProducer(
  run: Run,
  [address, caFile, url]: readonly [string, string, string],
): string[] {
  const file = path.join(run.directory, 'oauth.properties');
  const properties = [
    `bootstrap.servers=${address}`,
    'security.protocol=SASL_SSL',
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${caFile}`,
    'sasl.mechanism=OAUTHBEARER',
    `sasl.jaas.config=${PACKAGE}.OAuthBearerLoginModule required;`,
    'sasl.oauthbearer.client.credentials.client.id=shop',
    'sasl.oauthbearer.client.credentials.client.secret=s',
    `sasl.login.callback.handler.class=${PACKAGE}.OAuthBearerLoginCallbackHandler`,
    `sasl.oauthbearer.token.endpoint.url=${url}`,
    'sasl.login.refresh.window.factor=0.5',
  ];
  fs.writeFileSync(file, properties.join('\n'));
  return [
    javaCommand(run.installed.java),
    `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${url}`,
    'org.apache.kafka.tools.ProducerPerformance',
    ['--topic', 'orders', '--num-records', RECORD_COUNT, '--throughput', '5'],
    ['--record-size', '1', '--print-metrics', '--command-config', file],
  ].flat();
}
