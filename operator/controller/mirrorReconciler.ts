/**
 * One pass over the WalrusMirrors of one cluster. Failovers come first, so that they depend on
 * nothing but the cluster.
 */
import type { Clock } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import { offsetsText } from '../../base/cluster/mirrorTroubles.ts';
import { mirrorLagMs } from '../../base/cluster/mirrors.ts';
import type { MirroredTopics } from '../../protocol/client/mirrors.ts';
import type { MirrorJudgement } from '../api/mirrorReasons.ts';
import type { WalrusMirror } from '../api/walrusMirror.ts';
import { MirrorChildren } from '../apply/mirrorChildren.ts';
import type { OperatorDefaults } from '../desired/types.ts';
import type { KubeApi } from '../kube/api.ts';
import { assertHeld } from '../kube/lease.ts';
import type { Term } from '../kube/lease.ts';
import { isSilence } from '../observe/topicClient.ts';
import type { ConnectTopics, TopicClient } from '../observe/topicClient.ts';
import { dueFailovers, judgeMirror, mirrorFacts, ownTopics } from '../plan/mirrors.ts';
import type { MirrorFacts } from '../plan/mirrors.ts';
import { readyCondition } from '../plan/readyCondition.ts';
import { RETRY_MS, reach } from './place.ts';
import type { Place, Reachable } from './place.ts';
import { Reports } from './reports.ts';
import type { ReportsOptions } from './reports.ts';

export interface MirrorReconcilerOptions extends ReportsOptions {
  readonly api: Pick<KubeApi, 'request'>;
  readonly clock: Clock;
  readonly term: Term;
  /** `namespace/name` of this installation. */
  readonly lease: string;
  readonly connect: ConnectTopics;
  readonly defaults: OperatorDefaults;
  /** How often to refresh the lag, and to look for changed Secrets. */
  readonly resyncMs: number;
}

export class MirrorReconciler {
  readonly #options: MirrorReconcilerOptions;
  readonly #reports: Reports;

  constructor(options: MirrorReconcilerOptions) {
    this.#options = options;
    this.#reports = new Reports(options);
  }

  /**
   * @returns the pause until the next pass in ms; null: only after a change.
   * @throws {KubeError}, {Deposed}
   */
  async reconcile(given: Place, mirrors: readonly WalrusMirror[]): Promise<number | null> {
    const { lease, resyncMs } = this.#options;
    const place = reach(given, lease, mirrors[0]);
    if ('retryMs' in place) {
      if (place.why !== null)
        for (const mirror of mirrors) await this.#updateStatus(mirror, place.why);
      return place.retryMs;
    }
    const found = new Map<WalrusMirror, MirroredTopics | MirrorJudgement>();
    for (const mirror of mirrors)
      found.set(mirror, await this.#applyFailovers(place, mirror).catch(failure));
    let pauseMs = resyncMs;
    for (const [mirror, own] of found) {
      const [status] = await ('topics' in own
        ? this.#updateWorkers(place, mirror, own)
        : this.#updateStatus(mirror, own));
      if (status !== 'True') pauseMs = Math.min(resyncMs, RETRY_MS);
    }
    return pauseMs;
  }

  /** @returns the mirror's topics, after its failovers. */
  async #applyFailovers(
    { cluster, addresses, access }: Reachable,
    mirror: WalrusMirror,
  ): Promise<MirroredTopics> {
    const client = await this.#options.connect(addresses, access);
    try {
      const own = ownTopics(mirror, await client.admin.listMirrors());
      if (cluster.spec.paused || !(await this.#failOver(client, mirror, own))) return own;
      return ownTopics(mirror, await client.admin.listMirrors());
    } finally {
      client.abort();
    }
  }

  /** @returns whether any failover was due. */
  async #failOver(
    { admin }: TopicClient,
    declared: WalrusMirror,
    own: MirroredTopics,
  ): Promise<boolean> {
    const { term, events } = this.#options;
    const due = dueFailovers(declared, own);
    for (const { topic, mirror } of due) {
      assertHeld(term);
      await admin.failOverMirror(topic, { offsetGap: declared.spec.offsetGap });
      const seconds = Math.ceil(mirrorLagMs(mirror, own.nowMs) / 1000);
      const message = `Failed over ${topic}. Its last known lag was ${mirror.lagRecords} records, and up to ${seconds}s. Its ${offsetsText(mirror, own.nowMs)}`;
      await events.record(declared, { type: 'Normal', reason: 'FailedOver', message });
    }
    return due.length > 0;
  }

  async #updateWorkers(
    { cluster, access }: Reachable,
    mirror: WalrusMirror,
    own: MirroredTopics,
  ): Promise<MirrorJudgement> {
    const options = { ...this.#options, acceptsTls: access.tls !== null };
    const workers = await new MirrorChildren(options, cluster, mirror).keep();
    const facts = { ...mirrorFacts(own), readyWorkers: workers.readyWorkers };
    return await this.#updateStatus(mirror, judgeMirror(mirror, own, workers), facts);
  }

  /** Without facts, the lag is removed: an old one would look reassuring. */
  async #updateStatus(
    mirror: WalrusMirror,
    judgement: MirrorJudgement,
    facts: MirrorFacts = {},
  ): Promise<MirrorJudgement> {
    const conditions = [readyCondition(mirror, judgement, this.#options.clock.wallMs())];
    const observedGeneration = mirror.metadata.generation;
    await this.#reports.write(mirror, { observedGeneration, ...facts, conditions });
    return judgement;
  }
}

function failure(error: unknown): MirrorJudgement {
  if (!isWalrusError(error)) throw error;
  if (isSilence(error)) return ['Unknown', 'ClusterUnreachable', error.message];
  return ['False', 'Refused', error.message];
}
