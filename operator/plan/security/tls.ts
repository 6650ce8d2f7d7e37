/**
 * How TLS is turned on, off, or given other certificates in a running cluster. Pure. Pods are
 * changed one at a time, so old and new ones must understand each other all the time:
 *
 * - `Optional` understands everything; `Disabled` and `Required` do not understand each other.
 * - Nodes with certificates of different authorities refuse each other, unless TLS between them is
 *   `Optional`.
 *
 * So the pods get what the spec asks for only when all that run, or may be created again,
 * understand it. Until then, they get `Optional`.
 */
import { NO_TLS, TLS_PORTS, hasTls, wantedTls } from '../../api/security.ts';
import type { PodTls, TlsMode, TlsModes, TlsPort, TlsStage } from '../../api/security.ts';
import { firstStage, tlsOfPod } from '../../desired/security.ts';
import type { Observed, PodView, StatefulSetView } from '../../observe/types.ts';
import { isUsable } from './certificates.ts';
import type { Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Step } from '../step.ts';

const RANKS = { Disabled: 0, Optional: 1, Required: 2 } as const;

type Seen = Pick<Observed, 'cluster' | 'statefulSet' | 'pods'>;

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
  const next = nextTls({ wanted, present, inPlay, isUsable });
  const isHttps = [next, ...pods.map(({ tls }) => tls)].every(
    ({ http, secretName }) => http !== 'Disabled' && secretName === next.secretName,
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
}

function nextTls(change: Change): PodTls {
  const { wanted, present, inPlay, isUsable } = change;
  const secretName = nextSecret(change);
  const isShared = inPlay.tls.every((each) => !hasTls(each) || each.secretName === secretName);
  // An exchange opens ports, so it does not begin before there is a certificate to end it with.
  const isExchanged = (isUsable && secretName !== wanted.secretName) || !isShared;
  const modes = Object.fromEntries(
    TLS_PORTS.map((port) => {
      // Clients bring their own authorities.
      const isHeld = isExchanged && port !== 'clients' && wanted[port] === 'Required';
      return [port, nextMode(port, isHeld ? 'Optional' : wanted[port], change)];
    }),
  ) as Record<TlsPort, TlsMode>;
  return hasTls(modes) ? { ...modes, secretName } : present === NO_TLS ? present : NO_TLS;
}

/** Another one only while no node insists on certificates of the former authority. */
function nextSecret({ wanted, present, inPlay, isUsable }: Change): string {
  const isWanted = wanted.secretName !== '' && isUsable;
  if (!hasTls(present)) return wanted.secretName;
  const insists = ({ nodes, http }: TlsModes): boolean =>
    nodes === 'Required' || http === 'Required';
  const mayChange = inPlay.isComplete && !inPlay.tls.some(insists);
  return isWanted && mayChange ? wanted.secretName : present.secretName;
}

function nextMode(port: TlsPort, wanted: TlsMode, { present, inPlay, isUsable }: Change): TlsMode {
  const now = present[port];
  const isUnderstood = inPlay.tls.every((each) => Math.abs(RANKS[each[port]] - RANKS[wanted]) <= 1);
  const isSafe = wanted === now || (inPlay.isComplete && isUnderstood);
  const next = isSafe ? wanted : 'Optional';
  return !isUsable && RANKS[next] > RANKS[now] ? now : next;
}

/** Not everything that the spec asks for is in the template yet: more changes follow this one. */
export function followTls({ observed, statefulSet }: Situation): Step | null {
  if (statefulSet === null) return null;
  const wanted = wantedTls(observed.cluster);
  const present = templateTls(statefulSet);
  if (
    wanted.secretName === present.secretName &&
    TLS_PORTS.every((port) => wanted[port] === present[port])
  )
    return null;
  const step = 'changing TLS: the next step follows once all nodes have this one';
  const blockedBy = isUsable(observed) ? null : 'the certificate is not there yet';
  return {
    operation: { kind: 'Roll', ordinal: null, step, blockedBy },
    requeueAfterMs: POLL_MS,
    isLast: false,
  };
}
