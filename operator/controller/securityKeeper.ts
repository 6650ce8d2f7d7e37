/**
 * Keeps what a cluster needs for TLS and access control: its Secrets, its first user, and the
 * operator's own user, with which it manages topics and users.
 */
import { messageOf } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { OPERATOR_USER, hasAccessControl } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import type { Applier } from '../apply/applier.ts';
import { SecretMaker } from '../apply/secretMaker.ts';
import { isRefusal } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import type { AdminClient } from '../observe/adminClient.ts';
import type { ClusterAccess } from '../observe/clusterAccess.ts';
import type { Observed } from '../observe/types.ts';
import { secretOrders, securityFindings } from '../plan/security/certificates.ts';
import type { SecretOrder } from '../plan/security/certificates.ts';
import { refusal } from '../plan/children.ts';
import type { Finding } from '../plan/step.ts';
import { keepFirstUser } from './firstUserKeeper.ts';
import { MetricsTokenKeeper } from './metricsTokenKeeper.ts';

/** What checks a password, as the admin API takes it. */
export type MakeVerifiers = (name: string, password: string) => unknown;

/** Somebody may have deleted the user, or changed its password. Nothing reports that. */
const KEPT_MS = 300_000;
/** The entries of deleted clusters are not removed one by one. */
const GIVEN_MAX = 1000;

interface Wanted {
  readonly password: string;
  /** The same ones change nothing in the cluster. Absent: new ones. */
  readonly verifiers?: unknown;
}

/** What the operator's user was given last. */
interface Given extends Wanted {
  readonly atMs: number;
}

/** What has come of a pass. */
export interface Kept {
  /** What is wrong, and delays nothing. */
  readonly remarks: readonly Finding[];
  /** Why pods could not start with what the spec asks for. */
  readonly refusals: readonly Finding[];
  /** Something has changed, so that the next pass should follow soon. */
  readonly hasChanged: boolean;
  /** A running cluster has just got its first certificate, which this pass has not observed. */
  readonly hasNewCertificate?: boolean;
}

export interface SecurityKeeperOptions {
  readonly api: Pick<KubeApi, 'request'>;
  readonly applier: Applier;
  readonly admin: AdminClient;
  readonly access: ClusterAccess;
  readonly makeVerifiers: MakeVerifiers;
  readonly logger: Logger;
}

export class SecurityKeeper {
  readonly #options: SecurityKeeperOptions;
  readonly #secrets: SecretMaker;
  readonly #metricsToken: MetricsTokenKeeper;
  /** By the UID of the cluster. */
  readonly #given = new Map<string, Given>();

  constructor(options: SecurityKeeperOptions) {
    this.#options = options;
    this.#secrets = new SecretMaker(options);
    this.#metricsToken = new MetricsTokenKeeper(options);
  }

  /**
   * @returns null if the cluster has changed, so that the pass must start over.
   * @throws {KubeError}, {Deposed}
   */
  async keep(observed: Observed): Promise<Kept | null> {
    const { cluster, security } = observed;
    const ofFirstUser = await keepFirstUser(this.#options, cluster);
    if (ofFirstUser === null) return null;
    const orders = secretOrders(observed);
    const refused = await this.#make(cluster, orders);
    const problems = [...securityFindings(observed), ...refused, ...ofFirstUser];
    const isMade = refused.length === 0 && orders.some(({ type }) => type === 'Access');
    // Without this Secret, pods do not start.
    if (!security.hasAccess && !isMade) {
      return { remarks: [], refusals: problems, hasChanged: false };
    }
    const isTold = await this.#keepUser(observed);
    const hasChanged = refused.length === 0 && (orders.length > 0 || !isTold);
    const remarks = [...problems, ...(await this.#metricsToken.keep(observed))];
    const isMissing = security.issued?.isWanted === true && security.certificate === null;
    const isFirst = isMissing && observed.statefulSet !== null;
    const isIssued = refused.length === 0 && orders.some(({ type }) => type === 'Certificate');
    return { remarks, refusals: [], hasChanged, hasNewCertificate: isFirst && isIssued };
  }

  /** @returns what the API server refuses. */
  async #make(cluster: WalrusCluster, orders: readonly SecretOrder[]): Promise<readonly Finding[]> {
    try {
      for (const order of orders) await this.#secrets.make(cluster, order);
      return [];
    } catch (error) {
      if (!isRefusal(error)) throw error;
      const of = { kind: 'Secret', name: `of ${cluster.metadata.name}` };
      return [refusal(of, error.message)];
    }
  }

  /** @returns false if it has to be tried again. */
  async #keepUser(observed: Observed): Promise<boolean> {
    const { cluster } = observed;
    const password = this.#options.access.clients(cluster)?.credentials?.password;
    const host = leaderOf(observed);
    if (cluster.spec.paused || !hasAccessControl(cluster)) return true;
    if (password === undefined || host === null) return true;
    const last = this.#given.get(cluster.metadata.uid);
    if (last?.password !== password)
      return await this.#setOperatorPassword(observed, host, { password });
    return (
      observed.nowMs - last.atMs < KEPT_MS ||
      (await this.#setOperatorPassword(observed, host, last))
    );
  }

  async #setOperatorPassword(
    { cluster, nowMs }: Observed,
    host: string,
    { password, verifiers = this.#options.makeVerifiers(OPERATOR_USER, password) }: Wanted,
  ): Promise<boolean> {
    const { admin, logger } = this.#options;
    const { uid, namespace, name } = cluster.metadata;
    const of = { cluster: `${namespace}/${name}` };
    try {
      await admin.putUser(host, OPERATOR_USER, verifiers);
      if (this.#given.size >= GIVEN_MAX) this.#given.clear();
      this.#given.set(uid, { password, verifiers, atMs: nowMs });
      logger.log('debug', "the operator's user has its password", of);
      return true;
    } catch (error) {
      // A new cluster has all features within seconds.
      if (!(error instanceof AdminRefusal)) throw error;
      const fields = { ...of, reason: messageOf(error) };
      logger.log('info', "the operator's user could not be created yet", fields);
      return false;
    }
  }
}

/** The address of the metadata leader. */
function leaderOf({ pods, admin }: Observed): string | null {
  const leader = admin.cluster?.leader.nodeId;
  return pods.find(({ ordinal }) => ordinal === leader)?.ip ?? null;
}
