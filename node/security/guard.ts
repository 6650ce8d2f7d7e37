/** One connection: who is at its other end, and what the requests may do. */
import type { Access } from '../../base/access.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { AnyRequest } from '../../protocol/client/frames.ts';
import type { ListGroupsResponse } from '../../protocol/client/listGroups.ts';
import type { MetadataResponse } from '../../protocol/client/metadata.ts';
import { isBootRegistered } from '../start/clusterEntry.ts';
import type { ConnectionQuota } from './quotas/connectionQuota.ts';
import type { ServerContext } from '../start/serverContext.ts';
import type { Authorizer, Caller } from './authorizer.ts';
import { changeOf, isSigningIn, nameOf, needsOf, topicOf } from './requirements.ts';
import type { ClientCall } from './requirements.ts';
import { Authenticator } from './authenticator.ts';

export class Guard {
  readonly signIn: Authenticator;
  readonly #access: Authorizer;
  readonly #caller: Caller;
  readonly #pace: ConnectionQuota;
  readonly #parts: ServerContext['parts'];
  #hasNodeStarted = false;
  /** By the name of a request, the topic for which it was allowed last. */
  readonly #known = new Map<string, string | null>();
  #knownAt = -1;
  #knownUser = '';
  #allowedAt: number | null = null;

  constructor({ access, passwords, parts }: ServerContext, caller: Caller, pace: ConnectionQuota) {
    this.#access = access;
    this.#caller = caller;
    this.#pace = pace;
    this.#parts = parts;
    this.signIn = new Authenticator(caller, passwords, access.audit);
  }

  /** What was allowed is allowed while this is the same. */
  get version(): number {
    return this.#access.version;
  }

  /** The version by which the last request was allowed; null if it was not. */
  get allowedAt(): number | null {
    return this.#allowedAt;
  }

  /** Why a request is refused; null if it is served. Every protocol asks for each request. */
  refusal(call: ClientCall): WalrusError | null {
    this.#allowedAt = null;
    const overload = isSigningIn(call) ? null : this.overload(nameOf(call));
    if (overload !== null) return overload;
    const { version, isOff } = this.#access;
    if (!isOff && !this.#isKnown(call, version)) {
      const missing = this.#access.missing(this.#caller, needsOf(call));
      if (missing.length > 0) {
        return this.uncertainty() ?? this.#access.refuse(this.#caller, nameOf(call), missing);
      }
      this.#known.set(nameOf(call), topicOf(call));
    }
    this.#allowedAt = version;
    return null;
  }

  /**
   * Why the connection has to close; null if it need not. Its user was deleted, and another one has
   * the name now: a client that knows the new password gets in by connecting again.
   */
  expiry(): WalrusError | null {
    const { user, account } = this.#caller;
    if (account?.isRevoked !== true || !this.#access.isEnforced) return null;
    if (!this.#parts.metadata.metadata.users.has(user)) return null;
    const message = `The user ${user} has been replaced: connect and authenticate again`;
    return new WalrusError('CONNECTION_FAILED', message);
  }

  /** A retriable error while a denial might be wrong, because clients take denials as final. */
  uncertainty(): WalrusError | null {
    if (!this.#access.isEnforced) return null;
    const { metadata, identity } = this.#parts;
    this.#hasNodeStarted ||= isBootRegistered(metadata.metadata, identity);
    if (this.#hasNodeStarted) return this.expiry();
    const message = 'Cannot check the ACLs: this node is starting and may lack the latest ones';
    return new WalrusError('METADATA_UNAVAILABLE', `${message}, try again`);
  }

  /** Whether the same was allowed before, to the same user and by the same rules. */
  #isKnown(call: ClientCall, version: number): boolean {
    const { user } = this.#caller;
    if (version !== this.#knownAt || user !== this.#knownUser) {
      this.#known.clear();
      this.#knownAt = version;
      this.#knownUser = user;
      return false;
    }
    const topic = topicOf(call);
    return topic !== null && this.#known.get(nameOf(call)) === topic;
  }

  /** Counts the connection, and says why the user may not have it; null if that is no problem. */
  overload(what: string): WalrusError | null {
    const overload = this.#pace.refusal();
    if (overload === null) return null;
    const { user, address } = this.#caller;
    const on = 'limit of connections';
    this.#access.audit.record({ event: 'refusal', user, address, outcome: 'refused', what, on });
    return overload;
  }

  /**
   * Serves a request if the caller may send it, and notes it if it changes something.
   * @throws {WalrusError} NOT_AUTHORIZED, and what `serve` throws.
   */
  async serve<Answer>(call: ClientCall, serve: () => Promise<Answer>): Promise<Answer> {
    const refusal = this.refusal(call);
    if (refusal !== null) throw refusal;
    try {
      const answer = await serve();
      this.served(call, 'done');
      return answer;
    } catch (error) {
      if (isWalrusError(error)) this.served(call, error.code);
      throw error;
    }
  }

  /** The response with what the caller may know of. */
  visible(name: AnyRequest['name'], response: unknown): unknown {
    if (this.#access.isOff) return response;
    if (name === 'Metadata') {
      const all = response as MetadataResponse;
      return { ...all, topics: all.topics.filter((topic) => this.#shows('topic', topic.name)) };
    }
    if (name === 'ListGroups') {
      const { groups } = response as ListGroupsResponse;
      return { groups: groups.filter((group) => this.#shows('group', group)) };
    }
    return response;
  }

  #shows(resource: 'topic' | 'group', name: string): boolean {
    return this.permits({ operation: 'Describe', resource, name });
  }

  /** Whether a request that needs this would be served. Nothing is audited. */
  permits(access: Access): boolean {
    return this.#access.permits(this.#caller, access);
  }

  /**
   * Notes a request in the audit log if it changes something.
   * @param outcome - 'done', or an error code.
   */
  served(call: ClientCall, outcome: string): void {
    if (this.#access.isOff) return;
    const change = changeOf(call);
    if (change === null) return;
    const { user, address } = this.#caller;
    const what = nameOf(call);
    this.#access.audit.record({ event: 'change', user, address, outcome, what, on: change });
  }
}
