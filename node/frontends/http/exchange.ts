/** What the HTTP front end needs from the outside. node/io implements it with express. */
import type { LoginPolicy } from '../../../base/access/logins.ts';
import type { Random } from '../../../base/system/random.ts';
import type { SignInIssuer } from '../../../protocol/http/access.ts';
import type { RegisteredSchema } from '../../../protocol/http/records.ts';

/** One request and its response. */
export interface Exchange {
  readonly method: string;
  /** The path below `API_PATH` and the query, as sent. */
  readonly url: string;
  /** `API_PATH` as the client sees it. */
  readonly basePath?: string;
  readonly remoteAddress: string;
  /** Whether the connection is local, or encrypted up to the node or a trusted proxy. */
  readonly isPrivate: boolean;
  /** The user that a client certificate names. */
  readonly certificateName?: string | null;
  /** @param name - In lower case. */
  header(name: string): string | undefined;
  /** @throws {WalrusError} CONNECTION_FAILED if it breaks off. */
  body(): AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  begin(status: number, headers: Readonly<Record<string, string>>): void;
  /** Calls back once the operating system has the bytes; perhaps never if the client is gone. */
  write(bytes: Uint8Array, onSent: () => void): void;
  /** A count that changes while the client takes bytes. */
  sendProgress(): number;
  end(): void;
  /** Closes the connection at once. */
  abort(): void;
  onClosed(listener: () => void): void;
}

/** Throws NOT_AUTHORIZED unless the caller may read one of these subjects. */
export type AuthorizeSubjects = (subjects: readonly string[]) => void;

export interface HttpApiOptions {
  readonly random: Random;
  /** Of the port. The bounds on requests follow it. */
  readonly connectionCountMax: number;
  /** Looks a schema up by its id; null without a registry. */
  readonly schemaOf:
    | ((id: number, authorize: AuthorizeSubjects | null) => Promise<RegisteredSchema>)
    | null;
  /** Finds a subject's latest schema in that registry; null if it has none. */
  readonly latestSchemaIdOf?: (subject: string) => Promise<number | null>;
  readonly signInIssuers?: readonly SignInIssuer[];
  readonly enforcesAcls: boolean;
  /** What the client port demands holds here too: TLS, and in place of a certificate, a user. */
  readonly requiresPrivacy: boolean;
  readonly requiresUser: boolean;
  readonly login?: LoginPolicy;
  /** Whether a verified password is remembered, for clients that cannot use a session. */
  readonly remembersPasswords?: boolean;
}
