/** A node with users and ACLs, on virtual time, and clients for it. */
import * as crypto from 'node:crypto';
import type { Access, Acl, UserRecord } from '../../base/access/access.ts';
import { assert, assertDefined } from '../../base/assert.ts';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { FEATURE_LEVEL_MAX } from '../../base/cluster/features.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { LogFields } from '../../base/system/log.ts';
import { SeededRandom } from '../../base/system/random.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { AnyApi } from '../../protocol/client/codec.ts';
import type { AnyRequest } from '../../protocol/client/frames.ts';
import {
  isSignedBy,
  makeVerifier,
  provePassword,
  scramMathOf,
  startScram,
} from '../../protocol/scram.ts';
import type { ScramMechanism } from '../../protocol/scram.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { Client } from '../../client/client.ts';
import type { ClientOptions } from '../../client/clientOptions.ts';
import type { SecurityOptions } from '../security/security.ts';
import type { TokenVerifier } from '../security/tokenVerifier.ts';
import { SimBinaryClient } from '../sim/simBinaryClient.ts';
import { SimClients, clientAddressOf } from '../sim/simClients.ts';
import { SimCluster } from '../sim/simCluster.ts';
import type { SimClusterOptions } from '../sim/simCluster.ts';
import { SimKafkaClient } from '../sim/simKafkaClient.ts';
import { SimClock, SimProcess } from '../sim/simProcess.ts';
import type { MutableMetadata } from '../state/mutableMetadata.ts';
import type { AccessOptions } from '../security/authorizer.ts';
import { AuditLog } from '../security/auditLog.ts';
import type { ServerLimits } from '../server/serverContext.ts';
import { AccessAdmin } from '../services/admin/accessAdmin.ts';

const REFUSALS = ['NOT_AUTHORIZED', 'AUTHENTICATION_FAILED', 'CONNECTION_FAILED'] as const;
export const math = scramMathOf(crypto);
export const MECHANISM = 'SCRAM-SHA-256';

const SALTED = { salt: encodeUtf8('0123456789abcdef'), iterations: 4096 };

/** A user with this password for both mechanisms. */
export function userWith(name: string, password: string): UserRecord {
  return {
    name,
    sha256: makeVerifier(math, 'SCRAM-SHA-256', password, SALTED),
    sha512: makeVerifier(math, 'SCRAM-SHA-512', password, SALTED),
  };
}

export const ANN = userWith('ann', 'right');

interface SecuredOptions extends Partial<SimClusterOptions> {
  readonly limits?: Partial<ServerLimits>;
  readonly security?: Partial<SecurityOptions>;
  readonly verifyToken?: TokenVerifier;
}

/** A cluster, by default of one node, with the users ann and bob, whose passwords are "right". */
export class SecuredNode {
  /** What the wall clocks of its clients start at. */
  readonly clientWall = { offsetMs: 0 };
  readonly cluster: SimCluster;
  readonly clients: SimClients;
  /** What the audit log got. */
  readonly audit: LogFields[] = [];

  constructor(
    mode: AccessOptions['mode'],
    { limits = {}, security, verifyToken, ...options }: SecuredOptions = {},
  ) {
    this.cluster = new SimCluster({
      seed: 1,
      nodeCount: 1,
      config: { metadataVoters: 1 },
      ...options,
    });
    this.clients = new SimClients(this.cluster, limits, (clock) => ({
      mode,
      superUsers: ['root'],
      verifyToken,
      issuerNames: verifyToken === undefined ? [] : ['corp'],
      scram: math,
      random: new SeededRandom(1),
      audit: new AuditLog(
        { log: (_level, _message, fields = {}) => void this.audit.push(fields) },
        clock,
      ),
      ...security,
    }));
  }

  async start(): Promise<this> {
    await this.cluster.startAll();
    await this.cluster.runUntil(() => this.metadata.featureLevel === FEATURE_LEVEL_MAX, 60_000);
    for (const name of ['ann', 'bob']) await this.putUser(name);
    const root = this.binary('root');
    const topic = { name: 'orders', partitions: 1, ifNotExists: true };
    await this.wait(root.call(APIS.CreateTopic, topic));
    return this;
  }

  /** Changes users and ACLs through the first node, which leads the metadata. */
  get admin(): AccessAdmin {
    const parts = assertDefined(this.cluster.machines[0]?.parts, 'The first node runs');
    return new AccessAdmin(parts.metadata);
  }

  /** @param password - Default: "right". */
  async putUser(name: string, password?: string): Promise<void> {
    const user = password === undefined ? { ...ANN, name } : userWith(name, password);
    await this.wait(this.admin.putUser(user));
  }

  async deleteUser(name: string): Promise<void> {
    await this.wait(this.admin.deleteUser(name));
  }

  get metadata(): MutableMetadata {
    return this.cluster.machines[0]?.parts?.metadata.state as MutableMetadata;
  }

  /** @param certificateName - undefined: without TLS. */
  binary(certificateName?: string): SimBinaryClient {
    return new SimBinaryClient(this.#dial(certificateName), this.#address);
  }

  kafka(certificateName?: string): SimKafkaClient {
    return new SimKafkaClient(this.#dial(certificateName), this.#address);
  }

  text(certificateName?: string | null) {
    this.#dial(certificateName);
    return this.clients.text(this.#machine);
  }

  #dial(certificateName?: string | null) {
    this.clients.tls = certificateName === undefined ? null : { certificateName };
    return this.clients.streams;
  }

  /** Clients connect to the last node. */
  get #machine() {
    const machine = this.cluster.machines.at(-1);
    if (machine === undefined) throw new Error('no machine');
    return machine;
  }

  get #address(): string {
    return clientAddressOf(this.#machine);
  }

  get nowMs(): number {
    return this.cluster.scheduler.nowMs;
  }

  async wait<T>(promise: Promise<T>): Promise<T> {
    return await this.cluster.settled(promise);
  }

  async run(forMs: number): Promise<void> {
    const untilMs = this.nowMs + forMs;
    await this.cluster.runUntil(() => this.nowMs >= untilMs, forMs + 1000);
  }

  /** What one client does while its certificate has expired. */
  async withExpiredCertificate<T>(use: () => Promise<T>): Promise<T> {
    this.clients.refusal = new WalrusError('TLS_FAILED', 'Connection refused: it has expired');
    try {
      return await use();
    } finally {
      this.clients.refusal = null;
    }
  }

  /** The code of the error; 'served' unless the client was rejected. */
  async outcome(client: SimBinaryClient, { name, request }: AnyRequest): Promise<string> {
    try {
      await this.wait(client.call(APIS[name] as AnyApi, request));
    } catch (error) {
      if (isWalrusError(error, ...REFUSALS)) return error.code;
      if (!isWalrusError(error)) throw error;
    }
    return 'served';
  }

  async authenticate(client: SimBinaryClient, user: string, password: string): Promise<void> {
    const start = startScram(user, 'nonce');
    const say = (message: Uint8Array) =>
      this.wait(client.call(APIS.Authenticate, { mechanism: MECHANISM, message }));
    const challenge = await say(start.message);
    const proof = provePassword(math, MECHANISM, { start, password }, challenge.message);
    const last = await say(proof.message);
    const isProven = last.isDone && isSignedBy(proof, last.message);
    assert(isProven, 'The node must prove that it knows the password, too');
  }

  /** Authenticates a Kafka client. Resolves to the last error code, or to 'closed'. */
  async sasl(
    client: SimKafkaClient,
    mechanism: ScramMechanism | 'PLAIN',
    { user = 'ann', password = 'right' } = {},
  ): Promise<number | 'closed'> {
    const say = (authBytes: Uint8Array) =>
      client.call(KAFKA_APIS.SaslAuthenticate, 2, { authBytes });
    try {
      await client.call(KAFKA_APIS.SaslHandshake, 1, { mechanism });
      if (mechanism === 'PLAIN') return (await say(encodeUtf8(`\0${user}\0${password}`))).errorCode;
      const start = startScram(user, 'nonce');
      const { authBytes } = await say(start.message);
      const proof = provePassword(math, mechanism, { start, password }, authBytes);
      return (await say(proof.message)).errorCode;
    } catch (error) {
      if (isWalrusError(error, 'CONNECTION_FAILED')) return 'closed';
      throw error;
    }
  }

  /** @param certificateName - undefined: without TLS. Until the next client connects. */
  library(options: Partial<ClientOptions>, certificateName?: string, process?: SimProcess): Client {
    const world = {
      clock: new SimClock(this.cluster.scheduler, process ?? new SimProcess(), this.clientWall),
      random: new SeededRandom(2),
      network: this.#dial(certificateName).network(process ?? null),
      scram: math,
    };
    return new Client(world, { addresses: [this.#address], ...options });
  }

  /** What is needed and every other right on that type of resource, except one. */
  allowWithout(principal: string, needs: readonly Access[], missing: Access): void {
    this.allow(principal, needs);
    const name = missing.name === '' ? '*' : missing.name;
    const denial: Acl = { ...missing, name, principal, pattern: 'literal', effect: 'deny' };
    this.metadata.addAcl({ ...denial, name: '*', operation: 'All', effect: 'allow' });
    this.metadata.addAcl(denial);
  }

  /** Exactly what is needed, and nothing else. */
  allow(principal: string, needs: readonly Access[]): void {
    for (const acl of [...this.metadata.acls]) this.metadata.removeAcl(acl);
    for (const { operation, resource, name } of needs) {
      const acl: Acl = {
        principal,
        resource,
        operation,
        pattern: 'literal',
        effect: 'allow',
        name: name === '' ? '*' : name,
      };
      this.metadata.addAcl(acl);
    }
  }
}
