/**
 * Which WalrusUsers of a cluster a pass looks at (ADR 0521). The operator may not watch Secrets,
 * and each look reads one. So users with nothing to do take turns, a few in each pass.
 */
import type { WalrusUser } from '../api/walrusUser.ts';
import { authenticationOf, userNameOf } from '../api/walrusUser.ts';
import { withinGrant } from '../plan/grants/teamUsers.ts';
import { foundOf, userChange } from '../plan/security/users.ts';
import type { Visit } from './userKeeper.ts';

const TURNS_PER_PASS = 3;

export class UserSchedule {
  /** By UID, the longest ago first: what each user was when it was last found in order. */
  readonly #checked = new Map<string, string>();

  /** Returns the UIDs of the users that need no look in this pass. */
  selectResting(visit: Visit): ReadonlySet<string> {
    for (const [uid, fingerprint] of this.#checked) {
      const user = visit.unreported.get(uid);
      if (
        user === undefined ||
        !isIdle(visit, user) ||
        fingerprint !== takeFingerprint(visit, user)
      )
        this.#checked.delete(uid);
    }
    const uids = [...this.#checked.keys()];
    for (const uid of uids.slice(0, TURNS_PER_PASS)) this.#checked.delete(uid);
    return new Set(uids.slice(TURNS_PER_PASS));
  }

  note(visit: Visit, user: WalrusUser): void {
    this.#checked.set(user.metadata.uid, takeFingerprint(visit, user));
  }
}

/** A password from somebody else's Secret may be rotated at any time, so its user never rests. */
function isIdle({ cluster, known }: Visit, user: WalrusUser): boolean {
  const { metadata, spec, status } = user;
  const isReady =
    status?.conditions[0]?.status === 'True' && status.observedGeneration === metadata.generation;
  if (!isReady || spec.password !== undefined) return false;
  // Every certificate must be from a new CA before the confirmation is requested.
  const isCaNew = cluster.status?.certificates?.caPhase === 'TrustingNewCa';
  if (isCaNew && authenticationOf(user) === 'Certificate') return false;
  return userChange(withinGrant(cluster, user).user, foundOf(known, userNameOf(user))) === null;
}

function takeFingerprint({ cluster, ca, known }: Visit, user: WalrusUser): string {
  const { generation, annotations, finalizers } = user.metadata;
  const exists = known.names.has(userNameOf(user));
  return JSON.stringify([
    cluster.metadata.generation,
    cluster.status?.featureLevel,
    ca,
    generation,
    annotations,
    finalizers,
    exists,
  ]);
}
