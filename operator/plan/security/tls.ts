/**
 * Stages TLS changes so that old and new pods stay connected during a rolling restart. Pure.
 * `Disabled` is incompatible with `Required`, so pods get `Optional` until every pod that runs or
 * may be re-created is compatible with the spec. Likewise, they get another certificate only once
 * all of them trust a bundle of both CAs, and keep the bundle until all have that certificate.
 */
import { NO_TLS, TLS_PORTS, hasTls, wantedTls } from '../../api/security.ts';
import type { PodTls, TlsMode, TlsModes, TlsPort, TlsStage } from '../../api/security.ts';
import { namesOf } from '../../desired/names.ts';
import { firstStage, tlsOfPod } from '../../desired/security.ts';
import type { Observed, PodView, StatefulSetView } from '../../observe/types.ts';
import { isUsable } from './certificates.ts';
import type { Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Step } from '../step.ts';

const RANKS = { Disabled: 0, Optional: 1, Required: 2 } as const;

type Seen = Pick<Observed, 'cluster' | 'statefulSet' | 'pods' | 'security'>;

/** What pods have, or may get when they are created again. */
interface InPlay {
  readonly tls: readonly PodTls[];
  /** Kubernetes may create pods with a template that none of the known pods has. */
  readonly isComplete: boolean;
}

/**
 * What new pods get now.
 * @param isUsable - Whether the certificate that the spec names can be used. Otherwise, no port
 *   gets more TLS than it has, and none gets less unless the spec asks for less.
 */
export function tlsStage(seen: Seen, isUsable: boolean): TlsStage {
  const { cluster, statefulSet, pods } = seen;
  const wanted = wantedTls(cluster);
  const inPlay = inPlayOf(seen);
  const present = statefulSet === null ? inPlay.tls[0] : templateTls(statefulSet);
  if (present === undefined) return firstStage(cluster);
  const bundle = seen.security.isBundleDue ? null : namesOf(cluster).bundle;
  const next = nextTls({ wanted, present, inPlay, isUsable, bundle });
  const isHttps = [next, ...pods.map(({ tls }) => tls)].every(
    ({ http, secretName }) =>
      http !== 'Disabled' && (secretName === next.secretName || next.bundleName !== undefined),
  );
  return { ...next, isHttps };
}

export function templateTls({ object }: StatefulSetView): PodTls {
  const { template } = object['spec'] as { readonly template: { readonly spec: object } };
  return tlsOfPod(template.spec);
}

function inPlayOf({ statefulSet, pods }: Seen): InPlay {
  const ofPods = pods.map(({ tls }) => tls);
  if (statefulSet === null) return { tls: ofPods, isComplete: true };
  const { currentRevision, updateRevision, observedGeneration, generation } = statefulSet;
  const isKnown = observedGeneration === generation;
  const isSeen = ({ revision }: PodView): boolean => revision === currentRevision;
  return {
    tls: [templateTls(statefulSet), ...ofPods],
    isComplete: isKnown && (currentRevision === updateRevision || pods.some(isSeen)),
  };
}

interface Change {
  readonly wanted: PodTls;
  readonly present: PodTls;
  readonly inPlay: InPlay;
  readonly isUsable: boolean;
  /** The name of the bundle; null while it lacks a CA. */
  readonly bundle: string | null;
}

function nextTls(change: Change): PodTls {
  const { wanted, present } = change;
  const modes = Object.fromEntries(
    TLS_PORTS.map((port) => [port, nextMode(port, wanted[port], change)]),
  ) as Record<TlsPort, TlsMode>;
  if (!hasTls(modes)) return NO_TLS;
  const secretName = nextSecret(change);
  const bundleName = needsBundle(secretName, change) ? (present.bundleName ?? change.bundle) : null;
  return { ...modes, secretName, ...(bundleName !== null && { bundleName }) };
}

/** Clients have trust stores of their own, so their port does not count. */
function verifiesNodes({ nodes, http }: TlsModes): boolean {
  return nodes !== 'Disabled' || http !== 'Disabled';
}

/** Switches Secrets only while every node trusts the next CA. */
function nextSecret({ wanted, present, inPlay, isUsable, bundle }: Change): string {
  if (!hasTls(present)) return wanted.secretName;
  const trusts = (each: PodTls): boolean =>
    !verifiesNodes(each) || each.secretName === wanted.secretName || each.bundleName === bundle;
  const mayChange =
    wanted.secretName !== '' && isUsable && inPlay.isComplete && inPlay.tls.every(trusts);
  return mayChange ? wanted.secretName : present.secretName;
}

function needsBundle(secretName: string, { wanted, present, inPlay, isUsable }: Change): boolean {
  if (!inPlay.isComplete) return present.bundleName !== undefined;
  const coming = isUsable && wanted.secretName !== '' ? [wanted] : [];
  const isShared = [...inPlay.tls, ...coming].every(
    (each) => !hasTls(each) || each.secretName === secretName,
  );
  return !isShared && [wanted, ...inPlay.tls].some(verifiesNodes);
}

function nextMode(port: TlsPort, wanted: TlsMode, { present, inPlay, isUsable }: Change): TlsMode {
  const now = present[port];
  const isUnderstood = inPlay.tls.every((each) => Math.abs(RANKS[each[port]] - RANKS[wanted]) <= 1);
  const isSafe = wanted === now || (inPlay.isComplete && isUnderstood);
  const next = isSafe ? wanted : 'Optional';
  return !isUsable && RANKS[next] > RANKS[now] ? now : next;
}

/** Reports that further TLS stages are pending. */
export function followTls({ observed, statefulSet }: Situation): Step | null {
  if (statefulSet === null) return null;
  const wanted = wantedTls(observed.cluster);
  const present = templateTls(statefulSet);
  if (
    wanted.secretName === present.secretName &&
    present.bundleName === undefined &&
    TLS_PORTS.every((port) => wanted[port] === present[port])
  )
    return null;
  const step = 'changing TLS: the next step follows once all nodes have this one';
  const blockedBy = isUsable(observed) ? null : 'the certificate is not available yet';
  return {
    operation: { kind: 'Roll', ordinal: null, step, blockedBy },
    requeueAfterMs: POLL_MS,
    isLast: false,
  };
}
