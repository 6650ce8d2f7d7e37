/**
 * Completes the drain of a shared host (ADR 0350). The disruption budget never allows more than one
 * eviction, because it cannot tell hosts apart. That eviction selects the host, and uses up the
 * budget until its pod returns. The operator then deletes the other pods there. Without an
 * operator, the drain waits.
 */
import { isMoving } from '../../api/move.ts';
import { listed } from '../../api/text.ts';
import { awaitsEvacuation } from '../drains/soleReplicas.ts';
import type { Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Step } from '../step.ts';
import type { Operation } from '../types.ts';
import { handOverFrom } from './hostRestart.ts';
import { whyHostNeeded, whyHostsUnknown } from './hostVerdict.ts';

/** Plans the next step of a drain; null if none waits for the operator. */
export function finishDrain(situation: Situation): Step | null {
  const { cluster, drainingHosts = [] } = situation.observed;
  // A move cordons hosts too, and keeps every replica.
  if (isMoving(cluster)) return null;
  return drainingHosts.flatMap((host) => vacate(situation, host) ?? [])[0] ?? null;
}

function vacate(situation: Situation, host: string): Step | null {
  const pods = situation.observed.pods
    .filter(({ nodeName, isDeleting }) => nodeName === host && !isDeleting)
    .map(({ name, uid }) => ({ name, uid }));
  const [first] = pods;
  if (first === undefined) return null;
  const blockedBy = whyNotNow(situation, host);
  const step = `stopping the other nodes on the host ${host}, which is being drained`;
  const operation: Operation = { kind: 'Recover', ordinal: null, step, blockedBy };
  if (blockedBy !== null) return { operation, requeueAfterMs: POLL_MS, isLast: false };
  const message = `Stopping ${listed(pods.map(({ name }) => name))}: the host ${host} is being drained`;
  return (
    handOverFrom(situation, host, 'Recover') ?? {
      risky: { type: 'VacateHost', host, pods },
      operation,
      events: [{ type: 'Normal', reason: 'VacatingHost', message, subject: first.uid }],
      requeueAfterMs: POLL_MS,
      isLast: true,
    }
  );
}

function whyNotNow(situation: Situation, host: string): string | null {
  const { observed, places } = situation;
  // Kubernetes knows of a deleted pod before the metadata leader does.
  const away = places.find(
    ({ member, isWhole }) => member !== null && member.host !== host && !isWhole,
  );
  if (away !== undefined) return `node ${away.ordinal}, on another host, is down or catching up`;
  const running = places.filter(({ pod }) => pod?.nodeName === host && !pod.isDeleting);
  if (awaitsEvacuation(situation, running)) return 'topics with one replica are still on it';
  return whyHostsUnknown(situation) ?? whyHostNeeded(observed.admin.cluster, host);
}
