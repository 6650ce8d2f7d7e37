/**
 * Asks nodes through their admin API (protocol/admin). If a node cannot be reached or understood,
 * the answer is null: unknown, never false.
 */
import type { Team } from '../../base/cluster/teams.ts';
import { messageOf } from '../../base/errors.ts';
import { tlsProblem } from '../../base/certificates/tlsProblem.ts';
import type { TlsError } from '../../base/certificates/tlsProblem.ts';
import { exchange } from '../../client/io/httpExchange.ts';
import type { HttpResponse } from '../../client/io/httpExchange.ts';
import type {
  AdminError,
  BootstrapRequest,
  ClusterStatus,
  LeadershipRequest,
  NodeStatus,
  PasswordOrigin,
  RecoveryRequest,
  Verdict,
  VotersRequest,
} from '../../protocol/admin/types.ts';
import type { DescribeNodesResponse } from '../../protocol/client/describeNodes.ts';
import type { MarkDiskLostResponse } from '../../protocol/client/markDiskLost.ts';
import type { AdminAccess } from './clusterAccess.ts';

/**
 * Longer than a node waits for the metadata leader before it answers from memory
 * (node/admin/adminApi.ts).
 */
const ASK_TIMEOUT_MS = 3000;
/** A move of the leadership takes an election. */
const ACT_TIMEOUT_MS = 10_000;
const ANSWER_BYTES_MAX = 4 * 1024 * 1024;

/** A node or the API server has refused a risky action, or did not answer. */
export class AdminRefusal extends Error {
  override readonly name = 'AdminRefusal';
  readonly reason: string;

  constructor(reason: string, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.reason = reason;
  }
}

type OnFailure = (refusal: AdminRefusal) => void;

export interface AdminClient {
  /** @param onFailure - Is told why the answer is null. */
  node(host: string, onFailure?: OnFailure): Promise<NodeStatus | null>;
  cluster(host: string): Promise<ClusterStatus | null>;
  canRestart(host: string, nodeId: number): Promise<Verdict | null>;
  /** As the metadata leader has it; null also for nodes of release 0.1.0, which do not know it. */
  nodes(host: string): Promise<DescribeNodesResponse | null>;
  /** @throws {AdminRefusal} */
  bootstrap(host: string, request: BootstrapRequest): Promise<void>;
  /** @throws {AdminRefusal} */
  transferLeadership(host: string, request: LeadershipRequest): Promise<void>;
  /** @throws {AdminRefusal} */
  recover(host: string, request: RecoveryRequest): Promise<void>;
  /** @throws {AdminRefusal} */
  setVoters(host: string, request: VotersRequest): Promise<void>;
  /** @throws {AdminRefusal} */
  setZone(host: string, nodeId: number, zone: string): Promise<void>;
  /**
   * Creates a user, or gives it another password.
   * @param verifiers - What checks the password.
   * @throws {AdminRefusal}
   */
  putUser(host: string, name: string, verifiers: unknown): Promise<void>;
  /**
   * Sets what clients of further listeners are told for a node, by the listener's name.
   * @throws {AdminRefusal}
   */
  setListeners(
    host: string,
    nodeId: number,
    addresses: Readonly<Record<string, string>>,
  ): Promise<void>;
  /** @returns null if the node does not respond. */
  passwordOrigin(host: string, name: string): Promise<PasswordOrigin | null>;
  /** @throws {AdminRefusal} */
  setPasswordOrigin(host: string, name: string, isGenerated: boolean): Promise<void>;
  /** Replaces the teams. @throws {AdminRefusal} */
  setTeams(host: string, teams: readonly Team[]): Promise<void>;
  /** Tells one node which nodes are to hold no sole replica. @throws {AdminRefusal} */
  evacuate(host: string, nodes: readonly number[]): Promise<void>;
  /** Begins or cancels a decommission. @throws {AdminRefusal} */
  setLeaving(host: string, nodeId: number, isLeaving: boolean): Promise<void>;
  /**
   * @param isConfirmed - false: only tells what the cluster would lose.
   * @throws {AdminRefusal}
   */
  markDiskLost(host: string, diskId: string, isConfirmed: boolean): Promise<MarkDiskLostResponse>;
}

interface AdminRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  readonly body?: unknown;
}

export interface HttpAdminClientOptions {
  readonly port: number;
  /** Headers of each request: the token that nodes ask for. */
  readonly headers?: () => Readonly<Record<string, string>>;
  /** How to reach a node; without it, by HTTP. */
  readonly accessOf?: (host: string) => AdminAccess;
  /** A node that does not answer within this time cannot be asked. */
  readonly askTimeoutMs?: number;
}

export class HttpAdminClient implements AdminClient {
  readonly #port: number;
  readonly #headers: () => Readonly<Record<string, string>>;
  readonly #accessOf: (host: string) => AdminAccess;
  readonly #askTimeoutMs: number;

  constructor({
    port,
    headers = () => ({}),
    accessOf = () => ({ tls: null, token: '' }),
    askTimeoutMs = ASK_TIMEOUT_MS,
  }: HttpAdminClientOptions) {
    this.#port = port;
    this.#headers = headers;
    this.#accessOf = accessOf;
    this.#askTimeoutMs = askTimeoutMs;
  }

  async node(host: string, onFailure?: OnFailure): Promise<NodeStatus | null> {
    return await this.#ask<NodeStatus>(host, 'node', onFailure);
  }

  async cluster(host: string): Promise<ClusterStatus | null> {
    return await this.#ask<ClusterStatus>(host, 'cluster');
  }

  async canRestart(host: string, nodeId: number): Promise<Verdict | null> {
    return await this.#ask<Verdict>(host, `nodes/${nodeId}/can-restart`);
  }

  async nodes(host: string): Promise<DescribeNodesResponse | null> {
    return await this.#ask<DescribeNodesResponse>(host, 'nodes');
  }

  async bootstrap(host: string, request: BootstrapRequest): Promise<void> {
    await this.#send(host, { method: 'POST', path: 'bootstrap', body: request });
  }

  async transferLeadership(host: string, request: LeadershipRequest): Promise<void> {
    await this.#send(host, { method: 'POST', path: 'leadership', body: request });
  }

  async recover(host: string, request: RecoveryRequest): Promise<void> {
    await this.#send(host, { method: 'POST', path: 'recover', body: request });
  }

  async setVoters(host: string, request: VotersRequest): Promise<void> {
    await this.#send(host, { method: 'POST', path: 'voters', body: request });
  }

  async setZone(host: string, nodeId: number, zone: string): Promise<void> {
    await this.#send(host, { method: 'PUT', path: `nodes/${nodeId}/zone`, body: { zone } });
  }

  async putUser(host: string, name: string, verifiers: unknown): Promise<void> {
    const path = `users/${encodeURIComponent(name)}`;
    await this.#send(host, { method: 'PUT', path, body: verifiers });
  }

  async setListeners(
    host: string,
    nodeId: number,
    addresses: Readonly<Record<string, string>>,
  ): Promise<void> {
    const path = `nodes/${nodeId}/listeners`;
    await this.#send(host, { method: 'PUT', path, body: { addresses } });
  }

  async passwordOrigin(host: string, name: string): Promise<PasswordOrigin | null> {
    return await this.#ask<PasswordOrigin>(host, `users/${encodeURIComponent(name)}/origin`);
  }

  async setPasswordOrigin(host: string, name: string, isGenerated: boolean): Promise<void> {
    const path = `users/${encodeURIComponent(name)}/origin`;
    await this.#send(host, { method: 'PUT', path, body: { isGenerated } });
  }

  async setTeams(host: string, teams: readonly Team[]): Promise<void> {
    await this.#send(host, { method: 'PUT', path: 'teams', body: { teams } });
  }

  async evacuate(host: string, nodes: readonly number[]): Promise<void> {
    await this.#send(host, { method: 'PUT', path: 'evacuation', body: { nodes } });
  }

  async setLeaving(host: string, nodeId: number, isLeaving: boolean): Promise<void> {
    const method = isLeaving ? 'POST' : 'DELETE';
    await this.#send(host, { method, path: `nodes/${nodeId}/decommission` });
  }

  async markDiskLost(
    host: string,
    diskId: string,
    isConfirmed: boolean,
  ): Promise<MarkDiskLostResponse> {
    const body = { confirm: isConfirmed };
    const answer = await this.#send(host, { method: 'POST', path: `disks/${diskId}/lost`, body });
    return answer as MarkDiskLostResponse;
  }

  async #ask<T>(host: string, path: string, onFailure?: OnFailure): Promise<T | null> {
    try {
      return (await this.#send(host, { method: 'GET', path })) as T;
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error;
      onFailure?.(error);
      return null;
    }
  }

  async #send(host: string, request: AdminRequest): Promise<unknown> {
    const timeoutMs = request.method === 'GET' ? this.#askTimeoutMs : ACT_TIMEOUT_MS;
    const signal = AbortSignal.timeout(timeoutMs);
    try {
      const response = await this.#exchange(host, request, signal);
      const { status } = response;
      const answer: unknown = JSON.parse(response.body.toString());
      if (status === 200) return answer;
      // A node of an earlier version does not know the request, and so gives neither.
      const { reason, code = 'NotSupported', message } = answer as Partial<AdminError>;
      throw new AdminRefusal(reason ?? code, message ?? `${host} returned ${status}`);
    } catch (error) {
      if (error instanceof AdminRefusal) throw error;
      throw failureOf(host, error, signal.aborted ? timeoutMs : null);
    }
  }

  #exchange(
    host: string,
    { method, path, body }: AdminRequest,
    signal: AbortSignal,
  ): Promise<HttpResponse> {
    const { tls, token } = this.#accessOf(host);
    const own = token === '' ? this.#headers() : { 'x-walrus-admin-token': token };
    const name = host.includes(':') ? `[${host}]` : host;
    const origin = `${tls === null ? 'http' : 'https'}://${name}:${this.#port}`;
    return exchange(origin, {
      ...(tls !== null && { ca: tls.ca, servername: tls.serverName }),
      method,
      path: `/admin/v1/${path}`,
      headers: { ...own, 'Content-Type': 'application/json' },
      signal,
      body: body === undefined ? '' : JSON.stringify(body),
      responseBytesMax: ANSWER_BYTES_MAX,
    });
  }
}

/** @param waitedMs - null unless the time is over. */
function failureOf(host: string, error: unknown, waitedMs: number | null): AdminRefusal {
  const problem = tlsProblem(error as TlsError);
  if (problem !== null) {
    return new AdminRefusal('TlsFailed', `no secure connection with ${host}: ${problem}`, error);
  }
  const why = waitedMs === null ? `: ${messageOf(error)}` : ` within ${waitedMs} ms`;
  return new AdminRefusal('NoAnswer', `${host} is not responding${why}`, error);
}
