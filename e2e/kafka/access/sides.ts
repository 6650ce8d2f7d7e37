/** A Kafka broker and a Walrus cluster with the same listeners, users and mapping rules. */
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { inspect } from 'node:util';
import {
  encodeSubject,
  makeCertificate,
  writeCertificate,
} from '../../../base/testing/certificates.ts';
import type { CertificateFiles } from '../../../base/testing/certificates.ts';
import { freePorts } from '../../../base/testing/ports.ts';
import { EFFECTS, OPERATION_CODES, PATTERNS, RESOURCES } from '../../../protocol/kafka/aclCodes.ts';
import { waitFor } from '../../../scripts/tools/wait.ts';
import { LOOPBACK } from '../../launcher/serverProcess.ts';
import { errorsIn } from '../differential/normalize.ts';
import { credentialOf } from '../differential/userScenarios.ts';
import type { Run } from '../outcome.ts';
import { startKafka, startWalrus } from '../servers.ts';
import { Wire } from '../wire.ts';
import type { ApiName, Origin, Request, Response } from '../wire.ts';

export const PASSWORD = 'secret';
export const TOPICS = ['a', 'ab', 'b'];
export const TIMEOUT_MS = 60_000;
const RULES = 'RULE:^CN=(.*?),OU=Services,.*$/$1/L,DEFAULT';
const ADMIN = 'CN=admin,O=Acme';
const CA = makeCertificate({ name: 'ca' });
const SERVER = makeCertificate({ name: 'server', issuer: CA, hosts: ['127.0.0.1'] });

export type Listener = 'PLAINTEXT' | 'SASL_PLAINTEXT' | 'SSL';

export class Side {
  readonly addressOf: (listener: Listener) => string;
  readonly #admin = new Wire(null, holderOf('/O=Acme/CN=admin'));

  constructor(run: Run, addressOf: (listener: Listener) => string) {
    this.addressOf = addressOf;
    run.onEnd(() => this.#admin.close());
  }

  /** Sends a request as a super user. @throws {Error} if it fails. */
  async send<Name extends ApiName>(
    name: Name,
    version: number,
    request: Request<Name>,
  ): Promise<Response<Name>> {
    const response = await this.#admin.send(this.addressOf('SSL'), name, version, request);
    if (errorsIn(response).length > 0)
      throw new Error(`${name} failed: ${inspect(response, { depth: 4 })}`);
    return response;
  }

  /** Waits until earlier changes apply: both systems apply them in order. */
  async settle(): Promise<void> {
    const principal = `User:${randomUUID()}`;
    await this.send('CreateAcls', 3, { creations: [{ ...MARKER, principal }] });
    await waitFor('the changes apply', TIMEOUT_MS, async () => {
      const { resources } = await this.send('DescribeAcls', 3, {
        ...ALL_ACLS,
        principalFilter: principal,
      });
      return resources.length > 0;
    });
  }
}

export const ALL_ACLS = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
};
export const MARKER = {
  resourceType: RESOURCES.topic,
  resourceName: 'marker',
  resourcePatternType: PATTERNS.literal,
  host: '*',
  operation: OPERATION_CODES.All,
  permissionType: EFFECTS.allow,
};

/** A client whose certificate has this subject. */
export function holderOf(subject: string): Origin {
  const { certificate, key } = makeCertificate({
    name: subject,
    subject: encodeSubject(subject),
    issuer: CA,
  });
  return { tls: { ca: CA.certificate, cert: certificate, key } };
}

/** Starts both. */
export async function startSides(run: Run): Promise<readonly [kafka: Side, walrus: Side]> {
  const files = writeCertificate(run.directory, SERVER, CA);
  const walrus = await walrusSide(run, files);
  const sides = [await kafkaSide(run, files), walrus] as const;
  for (const side of sides) {
    await waitFor('ACLs for subjects are accepted', TIMEOUT_MS, () =>
      side.send('CreateAcls', 3, { creations: [{ ...MARKER, principal: `User:${ADMIN}` }] }).then(
        () => true,
        () => false,
      ),
    );
    await side.send('AlterUserScramCredentials', 0, {
      upsertions: ['ann', 'bob'].map((name) => credentialOf(name, PASSWORD)),
    });
    await side.send('CreateTopics', 5, {
      timeoutMs: TIMEOUT_MS,
      topics: TOPICS.map((name) => ({ name, numPartitions: 1, replicationFactor: 1 })),
    });
  }
  return sides;
}

async function kafkaSide(run: Run, { caFile }: CertificateFiles): Promise<Side> {
  const keyStore = path.join(run.directory, 'server.pem');
  fs.writeFileSync(keyStore, SERVER.key + SERVER.certificate);
  const settings = [
    'ssl.keystore.type=PEM',
    `ssl.keystore.location=${keyStore}`,
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${caFile}`,
    'ssl.client.auth=required',
    `ssl.principal.mapping.rules=${RULES}`,
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    // The broker has a certificate too, so that ANONYMOUS need not be a super user.
    `super.users=User:${ADMIN};User:CN=server`,
    'inter.broker.listener.name=SSL',
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SSL:SSL',
    'auto.create.topics.enable=false',
    'quota.window.num=2',
  ];
  const [broker] = await startKafka(run.directory, run.installed.java, {
    settings,
    protocols: ['SSL'],
  });
  return new Side(run, (listener) => broker?.addressOf(listener) ?? '');
}

async function walrusSide(run: Run, files: CertificateFiles): Promise<Side> {
  const [sasl = 0, ssl = 0] = await freePorts(2);
  const settings = [
    ['--access-control', 'on', '--acl-semantics', 'kafka', '--super-users', `"${ADMIN}"`],
    ['--tls-cert-file', files.certFile, '--tls-key-file', files.keyFile],
    ['--tls-ca-file', files.caFile, '--tls-principal-mapping-rules', RULES],
    ['--client-listeners', `sasl=${sasl},ssl=${ssl}`, '--client-listener-settings'],
    'sasl.clientAuthentication=required,ssl.clientTls=required,ssl.tlsClientCertificates=required',
  ].flat();
  const cluster = await startWalrus(run.directory, 1000, { count: 1, settings });
  run.onEnd(() => cluster.end());
  const addresses = {
    PLAINTEXT: cluster.addresses.join(),
    SASL_PLAINTEXT: `${LOOPBACK}:${sasl}`,
    SSL: `${LOOPBACK}:${ssl}`,
  };
  return new Side(run, (listener) => addresses[listener]);
}
