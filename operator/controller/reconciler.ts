/**
 * One pass over one cluster: observe, desired, plan, apply, status. Each pass reads everything
 * again.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../base/system/clock.ts';
import type { Logger } from '../../base/system/log.ts';
import { between, randomHex } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import { withoutInitialStatus } from '../api/initialStatus.ts';
import { MESSAGE_BYTES_MAX, cutText } from '../api/text.ts';
import { OPERATOR_ANNOTATION, operatorOf } from '../api/walrusCluster.ts';
import type { WalrusCluster, WalrusClusterStatus } from '../api/walrusCluster.ts';
import type { Applier } from '../apply/applier.ts';
import type { EventRecorder } from '../apply/events.ts';
import { desired } from '../desired/desired.ts';
import { isMonitoring } from '../desired/monitoring.ts';
import type { Desired, OperatorDefaults } from '../desired/types.ts';
import { isKubeError, isRefusal } from '../kube/api.ts';
import type { KubeError } from '../kube/api.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import type { Observer } from '../observe/observer.ts';
import type { Observed } from '../observe/types.ts';
import { answerOf } from '../plan/answers.ts';
import { followsStatefulSet, refusal } from '../plan/children.ts';
import { isUsable } from '../plan/security/certificates.ts';
import { difference } from '../plan/containment.ts';
import { advertisedHosts } from '../plan/listeners.ts';
import { plan } from '../plan/plan.ts';
import { BUSY, PATIENCE_MS } from '../plan/refusedAction.ts';
import type { RefusedAction } from '../plan/refusedAction.ts';
import { statusOf } from '../plan/status.ts';
import { POLL_MS } from '../plan/step.ts';
import type { Finding } from '../plan/step.ts';
import { tlsStage } from '../plan/security/tls.ts';
import { allowsWeakerAccess } from '../plan/security/weakerAccess.ts';
import { transitions } from '../plan/transitions.ts';
import { toUntouchedStatus, whyUntouched } from '../plan/versions/untouched.ts';
import { findUnusableVersion } from '../plan/versions/wantedVersion.ts';
import { deletesClaim } from '../plan/volumes/keptVolumes.ts';
import { isOfVolumes, refusedVolumes } from '../plan/volumes/volumes.ts';
import type { Event, Plan, RiskyAction, Write } from '../plan/types.ts';
import { Departures } from './departures.ts';
import { keepEvacuation } from './evacuationKeeper.ts';
import { keepListeners } from './listenerKeeper.ts';
import { OptionalWrites } from './optionalWrites.ts';
import type { RetiringHosts } from './retiringHosts.ts';
import { resumeVolumes } from './resumption.ts';
import type { Kept, SecurityKeeper } from './securityKeeper.ts';
import { keepTeams } from './teamKeeper.ts';
import { VolumeKeeper } from './volumeKeeper.ts';
import type { ZoneKeeper } from './zoneKeeper.ts';
import { findInvalidSettings } from './invalidSettings.ts';

const CLUSTER_ID_BYTES = 16;
/** The shortest pause between two passes, as a share of the longest one. */
const RESYNC_SHARE_MIN = 0.8;

/** For problems that somebody has to fix, such as a hook, permissions or a second budget. */
const LASTING: ReadonlySet<string> = new Set([
  'Refused',
  'HasVolumes',
  'LastCopies',
  'NoSuchClass',
  'WouldBeStranded',
]);
/** The entries of deleted clusters are not removed one by one. */
const REFUSED_MAX = 1000;
const ANSWERS_MAX = 10_000;

/** A write that the API server refuses. */
interface Refused {
  readonly error: KubeError;
  readonly finding: Finding;
}

/** An applied object that differs from what was wanted. */
interface Change {
  /** `namespace/name`. */
  readonly cluster: string;
  readonly kind: string;
  readonly name: string;
  readonly field: string;
}

/** The results of a pass's writes. */
interface Written {
  readonly refused: readonly Refused[];
  /** For writes that delay nothing. */
  readonly remarks: readonly Finding[];
}

export interface ReconcilerOptions {
  /** `namespace/name` of this installation. */
  readonly lease: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly defaults: OperatorDefaults;
  readonly observer: Observer;
  readonly applier: Applier;
  readonly events: EventRecorder;
  readonly security: SecurityKeeper;
  readonly zones: ZoneKeeper;
  readonly retiringHosts: RetiringHosts;
  readonly logger: Logger;
  /** Called for each risky action that was taken, for the metrics. */
  readonly onAction: (action: RiskyAction) => void;
  /** The longest pause between two passes over a cluster in which nothing happens. */
  readonly resyncMs: number;
  /**
   * An object differs from what was applied, because of a hook or because others have added to a
   * list. For the log.
   */
  readonly onChangedAnswer: (change: Change) => void;
}

export class Reconciler {
  readonly #options: ReconcilerOptions;
  /** What was refused in the last pass over a cluster, by its UID. */
  readonly #refused = new Map<string, RefusedAction & { readonly sinceMs: number }>();
  readonly #optional = new OptionalWrites();
  readonly #answers = new Set<string>();
  readonly #departures: Departures;
  readonly #volumes: VolumeKeeper;

  constructor(options: ReconcilerOptions) {
    this.#options = options;
    this.#departures = new Departures(options);
    this.#volumes = new VolumeKeeper(options);
  }

  /**
   * @returns the pause until the next pass in ms; null if the cluster has changed.
   * @throws {KubeError}, {Deposed}
   */
  async reconcile(stored: WalrusCluster): Promise<number | null> {
    const cluster = withoutInitialStatus(stored);
    const { lease, observer, defaults, resyncMs } = this.#options;
    const operator = operatorOf(cluster);
    if (operator !== null && operator !== lease) {
      await this.#leave(cluster, operator);
      return null;
    }
    const unstaged = desired(cluster, { defaults });
    const observed = await observer.observe(cluster, unstaged);
    const untouched = whyUntouched(observed);
    if (untouched !== null) {
      await this.#report(cluster, toUntouchedStatus(observed, untouched), []);
      return resyncMs;
    }
    if (operator !== null) return this.#prepare(observed, unstaged);
    // The claim is based on the version that was read. If several operators try, one wins, and it
    // begins once it has read that it did.
    if (cluster.status === undefined) await this.#claimNew(observed);
    else await this.#annotate(cluster, {});
    return null;
  }

  /**
   * Writing all children of a new cluster may take a while. So it gets its first status before: it
   * shows people that somebody manages the cluster. The cluster's id is written with the claim,
   * because the status changes the version that the next pass would need for it.
   */
  async #claimNew(observed: Observed): Promise<void> {
    const { cluster } = observed;
    const { defaults, random } = this.#options;
    const wanted = desired(cluster, { defaults });
    const newClusterId = randomHex(random, CLUSTER_ID_BYTES);
    const first = plan({ desired: wanted, observed, newClusterId });
    const identity = first.writes.find((write) => write.type === 'Annotate');
    await this.#annotate(cluster, identity?.annotations ?? {});
    await this.#report(cluster, statusOf(wanted, observed, first), first.events);
  }

  async #annotate(cluster: WalrusCluster, others: Readonly<Record<string, string>>): Promise<void> {
    const { applier, lease } = this.#options;
    const { resourceVersion } = cluster.metadata;
    const annotations = { ...others, [OPERATOR_ANNOTATION]: lease };
    await applier.write(cluster, { type: 'Annotate', annotations, resourceVersion });
  }

  async #leave(cluster: WalrusCluster, operator: string): Promise<void> {
    const { events, lease } = this.#options;
    const message = `The operator ${operator} manages this cluster (annotation ${OPERATOR_ANNOTATION}), so ${lease} leaves it alone. To hand it over, see "Several operators" in docs/kubernetes-runbook.md`;
    await events.record(cluster, { type: 'Warning', reason: 'OtherOperator', message });
  }

  /** Makes what pods depend on, before the plan may create any. */
  async #prepare(seen: Observed, unstaged: Desired): Promise<number | null> {
    const ofVolumes = await resumeVolumes(this.#options, seen);
    if (ofVolumes === null) return POLL_MS;
    const observed = { ...seen, volumeRetention: await this.#volumes.keep(seen) };
    const kept = await this.#options.security.keep(observed);
    if (kept === null) return null;
    // Pods that got their ACLs before their TLS would look like those of a half-open cluster.
    if (kept.hasNewCertificate === true) return POLL_MS;
    const refusals = [...ofVolumes, ...kept.refusals];
    return await this.#reconcileCluster(observed, unstaged, { ...kept, refusals });
  }

  async #reconcileCluster(observed: Observed, unstaged: Desired, kept: Kept): Promise<number> {
    const { defaults, random, resyncMs } = this.#options;
    const { cluster } = observed;
    const wanted = desired(cluster, {
      defaults,
      tls: tlsStage(observed, isUsable(observed)),
      allowsWeakerAccess: allowsWeakerAccess(observed, unstaged),
      nodesCount: observed.statefulSet?.replicas ?? 0,
      advertised: advertisedHosts(observed),
    });
    const newClusterId = randomHex(random, CLUSTER_ID_BYTES);
    const refusedAction = this.#refused.get(cluster.metadata.uid) ?? null;
    const answers = this.#answers;
    const given = {
      desired: wanted,
      observed,
      newClusterId,
      refusedAction,
      answers,
      remarks: kept.remarks,
      refusals: [
        ...kept.refusals,
        ...findInvalidSettings(cluster),
        ...findUnusableVersion(observed, wanted),
      ],
    };
    const first = plan(given);
    const { refused, remarks: ofWrites } = await this.#writeAll(observed, first.writes);
    const ofDepartures = await this.#departures.ask(observed, first.departure);
    const remarks = [...ofWrites, ...ofDepartures];
    const [failure] = refused;
    // Recorded like everything else before the pass fails because of it.
    const refusals = refused.map(({ finding }) => finding);
    const isTaken = refusals.length + remarks.length === 0;
    const next = isTaken
      ? first
      : plan({
          ...given,
          refusals: [...given.refusals, ...refusals],
          remarks: [...kept.remarks, ...remarks],
        });
    // Before an action that may take long, and after the writes, which depend on the
    // resourceVersion that was read.
    await this.#report(cluster, statusOf(wanted, observed, next), next.events);
    await keepEvacuation(this.#options, observed);
    if (failure !== undefined) throw failure.error;
    const changes = [
      kept.hasChanged,
      await keepListeners(this.#options, observed),
      await keepTeams(this.#options, observed),
    ];
    const isRefused = await this.#act(observed, next);
    if (next.risky === null) {
      await this.#options.zones.keep(observed);
      await this.#options.retiringHosts.drain(observed);
    }
    // Clusters whose passes began at the same moment, for example after a change of the leader,
    // must not stay in step for ever.
    const idleMs = between(random, Math.ceil(resyncMs * RESYNC_SHARE_MIN), resyncMs);
    if (changes.includes(true)) return POLL_MS;
    return isRefused ? idleMs : Math.min(next.requeueAfterMs ?? idleMs, resyncMs);
  }

  /**
   * Records the events before the status replaces the former state. An operator that dies in
   * between records the same events again.
   */
  async #report(
    cluster: WalrusCluster,
    status: WalrusClusterStatus,
    planned: readonly Event[],
  ): Promise<void> {
    const told = [...planned, ...transitions(cluster.status, status)];
    for (const event of told) await this.#options.events.record(cluster, event);
    if (!isDeepStrictEqual(status, cluster.status)) await this.#remember(cluster, status);
  }

  /**
   * The status holds what the next pass must know about this one. So if the status is refused, the
   * pass ends before its risky action.
   */
  async #remember(cluster: WalrusCluster, status: WalrusClusterStatus): Promise<void> {
    const { applier, events } = this.#options;
    try {
      await applier.writeStatus(cluster, status);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      const message =
        'The API server rejected the status of the cluster. Until that is fixed, no pod is restarted or added. If the ' +
        `CustomResourceDefinition is older than this operator, apply the chart's CRDs. The API server says: ${error.message}`;
      await events.record(cluster, { type: 'Warning', reason: 'StatusRefused', message });
      throw error;
    }
  }

  /**
   * A refused child does not stop the others from being created. But while the StatefulSet is
   * refused, those that are there stay as they are.
   */
  async #writeAll(observed: Observed, writes: readonly Write[]): Promise<Written> {
    const refused: Refused[] = [];
    const remarks: Finding[] = [];
    let isSetRefused = false;
    for (const write of writes) {
      if (isOptional(write)) {
        remarks.push(...(await this.#tryToWrite(observed, write)));
      } else if (!isSetRefused || !followsStatefulSet(observed, write)) {
        const refusals = await this.#write(observed.cluster, write);
        isSetRefused ||= refusals.length > 0 && childOf(write)?.kind === 'StatefulSet';
        refused.push(...refusals);
      }
    }
    return { refused, remarks };
  }

  async #write(cluster: WalrusCluster, write: Write): Promise<readonly Refused[]> {
    try {
      await this.#apply(cluster, write);
      return [];
    } catch (error) {
      const child = childOf(write);
      if (child === null || !isRefusal(error)) throw error;
      return [{ error, finding: refusal(child, error.message) }];
    }
  }

  /**
   * The result counts as done, even if it differs from what was wanted: the same write would give
   * the same result again.
   */
  async #apply(cluster: WalrusCluster, write: Write): Promise<void> {
    const actual = await this.#options.applier.write(cluster, write);
    if (write.type !== 'Apply' || actual === null) return;
    const { kind, metadata } = write.object;
    const field = difference(actual, write.object);
    if (field === null) return;
    if (this.#answers.size >= ANSWERS_MAX) this.#answers.clear();
    this.#answers.add(answerOf(write.object, actual));
    const { namespace, name } = cluster.metadata;
    const of = `${namespace}/${name}`;
    this.#options.onChangedAnswer({ cluster: of, kind, name: metadata.name, field });
  }

  async #tryToWrite({ cluster }: Observed, write: OptionalWrite): Promise<readonly Finding[]> {
    const { clock, events } = this.#options;
    // The wall clock may be put back.
    const nowMs = clock.monotonicMs();
    const { kind, name } = childOf(write);
    const key = `${cluster.metadata.uid} ${isOfVolumes(write) ? write.type : kind}/${name}`;
    const said = this.#optional.refusal(key, write, nowMs);
    if (said !== null) return remarksOf(write, said);
    try {
      await this.#apply(cluster, write);
      this.#optional.done(key);
      return [];
    } catch (error) {
      if (isOfVolumes(write) && isRefusal(error)) {
        // The condition about it is also an event.
        this.#optional.refused(key, { write, message: error.message, nowMs });
        return remarksOf(write, error.message);
      }
      if (isOfVolumes(write) || !isKubeError(error)) throw error;
      const message = `${kind} ${name} could not be written, and the operator retries: ${error.message}`;
      const reason = isMonitoring({ kind }) ? 'MonitoringRefused' : 'NoteRefused';
      this.#optional.refused(key, { write, message, nowMs });
      await events.record(cluster, { type: 'Warning', reason, message });
      return remarksOf(write, message);
    }
  }

  /**
   * @returns whether the write was refused again, for a reason that lasts. It is then tried less
   *   often.
   */
  async #act(observed: Observed, { risky, eventsOfRisky }: Plan): Promise<boolean> {
    const { applier, clock, events, onAction } = this.#options;
    const { cluster } = observed;
    const before = this.#refused.get(cluster.metadata.uid);
    this.#refused.delete(cluster.metadata.uid);
    if (risky === null) return false;
    if (deletesClaim(risky)) this.#volumes.forget(cluster);
    // The plan's events say why, so they precede those of the action's steps.
    const record = async (...steps: readonly Event[]): Promise<void> => {
      for (const event of [...eventsOfRisky, ...steps]) await events.record(cluster, event);
    };
    try {
      await applier.act(observed, risky, record);
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error;
      const sinceMs = before?.action.type === risky.type ? before.sinceMs : clock.monotonicMs();
      await this.#noteRefusal(cluster, { action: risky, error, sinceMs });
      return LASTING.has(error.reason) && before?.reason === error.reason;
    }
    onAction(risky);
    await record();
    return false;
  }

  /** A refusal is an answer. The next pass asks again, and its status says what was refused. */
  async #noteRefusal(
    cluster: WalrusCluster,
    { action, error, sinceMs }: { action: RiskyAction; error: AdminRefusal; sinceMs: number },
  ): Promise<void> {
    const { reason, message } = error;
    const isLong = this.#options.clock.monotonicMs() - sinceMs > PATIENCE_MS;
    const isLasting = LASTING.has(reason) || (isLong && reason !== BUSY);
    if (this.#refused.size >= REFUSED_MAX) this.#refused.clear();
    this.#refused.set(cluster.metadata.uid, { action, reason, message, isLasting, sinceMs });
    if (!isLasting) return;
    await this.#options.events.record(cluster, {
      type: 'Warning',
      reason: 'ActionRefused',
      message: `${action.type} was rejected, and the operator retries (${reason}: ${message})`,
    });
  }
}

type OptionalWrite = Exclude<Write, { type: 'Annotate' | 'Keep' }>;

/**
 * Whether nothing waits for a write: it only helps people to observe the cluster, is for the
 * cluster's next life, or changes volumes.
 */
function isOptional(write: Write): write is OptionalWrite {
  if (isOfVolumes(write)) return true;
  if (write.type === 'NoteClaim') return write.isPrecaution;
  const child = childOf(write);
  return child !== null && isMonitoring(child);
}

function remarksOf(write: OptionalWrite, why: string): readonly Finding[] {
  const message = cutText(why, MESSAGE_BYTES_MAX);
  if (isOfVolumes(write)) return [refusedVolumes(write, message)];
  return write.type === 'NoteClaim' ? [] : [{ type: 'Monitored', reason: 'Refused', message }];
}

interface Child {
  readonly kind: string;
  readonly name: string;
}

function childOf(write: OptionalWrite): Child;
function childOf(write: Write): Child | null;
function childOf(write: Write): Child | null {
  if (write.type === 'Apply') return { kind: write.object.kind, name: write.object.metadata.name };
  if (write.type === 'NoteClaim' || write.type === 'GrowClaim')
    return { kind: 'PersistentVolumeClaim', name: write.name };
  if (write.type === 'DropClaim') return { kind: 'PersistentVolumeClaim', name: write.claim.name };
  if (write.type === 'LabelSpare') return { kind: 'Pod', name: write.name };
  if (write.type === 'ReplaceSet') return { kind: 'StatefulSet', name: write.name };
  return write.type === 'Delete' ? write : null;
}
