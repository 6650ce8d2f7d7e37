/** Who may do what with a subject. `T-key` and `T-value` follow the ACLs of topic T. */
import type { Access, Operation } from '../../../base/access/access.ts';
import { WalrusError } from '../../../base/errors.ts';
import { topicOfSubject } from '../../../base/schemas/subjects.ts';
import { onCluster, onTopic } from '../../security/guard.ts';
import type { Guard } from '../../security/guard.ts';
import type { Principal, RequestName } from '../../security/principal.ts';
import { GLOBAL } from '../../state/schemas/schemaTable.ts';
import type { Schemas } from '../../state/schemas/schemaTable.ts';

/** Permission for an operation on a subject, or on the global settings. */
export function onSubject(operation: Operation, subject: string): Access {
  if (subject === GLOBAL) return onCluster(operation);
  const topic = topicOfSubject(subject);
  return topic === null
    ? { operation, resource: 'subject', name: subject }
    : onTopic(operation, topic);
}

/** The checks of one request that reads schemas. */
export class SchemaAccess {
  readonly #guard: Guard;
  readonly #principal: Principal;
  readonly #request: RequestName;

  /** @throws {WalrusError} if the principal may make no request at all. */
  constructor(guard: Guard, principal: Principal, request: RequestName) {
    guard.authorize(principal, request, []);
    this.#guard = guard;
    this.#principal = principal;
    this.#request = request;
  }

  /** For lists, which leave out the other subjects. */
  shows(subject: string): boolean {
    return !this.#guard.isEnforced || this.#allows(subject);
  }

  /** @param operation - What a denial says is missing. */
  requireSubject(subject: string, operation: 'Read' | 'Write' = 'Read'): void {
    if (!this.#allows(subject))
      this.#guard.authorize(this.#principal, this.#request, [onSubject(operation, subject)]);
  }

  /** A version is also readable through a readable schema that references it. */
  requireVersion(schemas: Schemas, name: { subject: string; version: number }): void {
    if (this.#allows(name.subject) || this.#reaches(schemas, schemas.referrersOf(name))) return;
    this.requireSubject(name.subject);
  }

  /** Whether an id is readable through any subject that has it or references it. */
  allowsId(schemas: Schemas, id: number): boolean {
    return this.#reaches(schemas, [id]);
  }

  requireId(schemas: Schemas, id: number): void {
    if (!this.allowsId(schemas, id)) this.denyId(id, schemas.subjectsWith(id));
  }

  /** Audits that none of an id's subjects is readable, and throws if ACLs are enforced. */
  denyId(id: number, subjects: Iterable<string>): void {
    const [subject = GLOBAL] = [...subjects].sort();
    const denial = this.#guard.denial(this.#principal, this.#request, [onSubject('Read', subject)]);
    if (denial === null) return;
    if (denial.code !== 'NOT_AUTHORIZED') throw denial;
    // Whoever counts through the ids must not learn the names of other teams' topics.
    throw new WalrusError(
      'NOT_AUTHORIZED',
      `The user ${this.#principal.caller.user} is not authorized: schema ${id} needs Read or Write on a topic or subject that uses it`,
    );
  }

  #allows(subject: string): boolean {
    return (['Read', 'Write'] as const).some((operation) =>
      this.#guard.wouldAllow(this.#principal, onSubject(operation, subject)),
    );
  }

  /** Whether one of these schemas, or one that references them, is in a readable subject. */
  #reaches(schemas: Schemas, ids: Iterable<number>): boolean {
    // The loop also visits what it adds, each id once.
    const visited = new Set(ids);
    for (const id of visited) {
      for (const subject of schemas.subjectsWith(id)) {
        if (this.#allows(subject)) return true;
        for (const referrer of listReferrers(schemas, subject, id)) visited.add(referrer);
      }
    }
    return false;
  }
}

/** The schemas that reference an id through a subject. */
function listReferrers(schemas: Schemas, subject: string, id: number): number[] {
  const versions = schemas.versionsOf(subject).filter((each) => each.id === id);
  return versions.flatMap(({ version }) => [...schemas.referrersOf({ subject, version })]);
}
