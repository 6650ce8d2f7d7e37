/**
 * The client at the other end of a connection. A front end authenticates it and passes it to the
 * services, which decide what it may do.
 */
import { WalrusError } from '../../base/errors.ts';
import type { LoginPolicy } from '../../base/access/logins.ts';
import type { ByteStream } from '../../base/system/network.ts';
import type { ApiName } from '../../protocol/client/apis.ts';
import { Authenticator } from './authenticator.ts';
import type { Caller } from './authorizer.ts';
import { callerOf } from './authorizer.ts';
import { ClientLabel } from './clientLabel.ts';
import { ConnectionQuota } from './quotas/connectionQuota.ts';
import type { QuotaOwner } from './quotas/connectionQuota.ts';
import type { Security } from './security.ts';

/** What the audit log calls a request. */
export type RequestName =
  | ApiName
  | 'AlterCluster'
  | 'RestoreTopic'
  | 'ReadSchemas'
  | 'RegisterSchema'
  | 'ImportSchemas'
  | 'DeleteSchemas'
  | 'ConfigureSchemas'
  | 'FindCoordinator'
  | 'AddPartitionsToTxn'
  | 'AddOffsetsToTxn'
  | 'TxnOffsetCommit'
  | 'EndTxn'
  | 'AbortTransaction'
  | 'DescribeTransactions'
  | 'ListTransactions';

export interface PrincipalOptions extends QuotaOwner {
  /** The listener that the client connected to; null for the default one. */
  readonly listener: string | null;
  /** Default: that of the listener. */
  readonly login?: LoginPolicy | undefined;
}

export class Principal {
  readonly #security: Security;
  #hasCaughtUp = false;
  readonly caller: Readonly<Caller>;
  readonly authenticator: Authenticator;
  readonly quota: ConnectionQuota;
  readonly client = new ClientLabel();
  readonly listener: string | null;
  /** For the audit log: what the client's protocol calls requests, where that differs. */
  requestNames: Readonly<Partial<Record<RequestName, string>>> = {};

  constructor(
    security: Security,
    peer: Pick<ByteStream, 'remoteAddress' | 'security'>,
    options: PrincipalOptions,
  ) {
    const caller = callerOf(peer);
    this.#security = security;
    this.caller = caller;
    this.authenticator = new Authenticator(
      caller,
      security,
      options.login ?? security.loginOf(options.listener),
    );
    this.quota = new ConnectionQuota(security, caller, options);
    this.listener = options.listener;
  }

  /** Notes the id that the client gives itself, which selects quotas. */
  setClientId(id: string): void {
    this.client.setId(id);
    this.quota.setClientId(id);
  }

  /** Returns why the connection must close, or null. A client may get in by reconnecting. */
  expiry(): WalrusError | null {
    // Such a node stops once it has caught up (start/accessModeWatch.ts).
    const message = this.#security.isTooWeak()
      ? 'This node lacks the security settings of its cluster: connect to another node'
      : this.authenticator.session.expiry;
    return message === null ? null : new WalrusError('CONNECTION_FAILED', message);
  }

  /** Returns a retriable error while a denial might be wrong: clients treat denials as final. */
  uncertainty(): WalrusError | null {
    if (!this.#security.authorizer.isEnforced) return null;
    this.#hasCaughtUp ||= this.#security.hasCaughtUp();
    if (this.#hasCaughtUp) return this.expiry();
    const message = 'Cannot check the ACLs: this node is starting and may lack the latest ones';
    return new WalrusError('METADATA_UNAVAILABLE', `${message}, try again`);
  }

  /** Returns an error if the listener requires a login, and the client has none. */
  missingLogin(what: string): WalrusError | null {
    if (!this.authenticator.isOwed) return null;
    this.#auditRefusal(what, 'required authentication');
    const message =
      'This listener requires authentication: connect with a password, a token or a client certificate';
    return new WalrusError('AUTHENTICATION_FAILED', message);
  }

  /** Counts the connection. Returns an error if it exceeds the user's connection quota. */
  overload(what: string): WalrusError | null {
    const overload = this.quota.refusal();
    if (overload !== null) this.#auditRefusal(what, 'limit of connections');
    return overload;
  }

  #auditRefusal(what: string, on: string): void {
    const { user, address } = this.caller;
    this.#security.authorizer.audit.record({
      event: 'refusal',
      user,
      address,
      outcome: 'refused',
      what,
      on,
    });
  }
}
