/**
 * Which nodes and links are unwell, from the evidence of all nodes (U1). A node must be much worse
 * than most others, so load on all nodes makes none unwell. Pure.
 */
import type { HealthEvidence, Symptom } from '../../../protocol/peer/health.ts';

/** How many times more than the others a node must lose. */
export const WORSE_FACTOR = 4;

export interface Observations {
  readonly nodeIds: readonly number[];
  /** By the node that has reported it. The others have lost no time. */
  readonly evidence: ReadonlyMap<number, HealthEvidence>;
  /** Of the nodes that name theirs. */
  readonly hosts: ReadonlyMap<number, string>;
  /** The lost time that matters. */
  readonly lostMsMin: number;
}

/** @returns null if the node is well. A paused node also stalls its links, so that comes first. */
export function symptomOf(nodeId: number, observations: Observations): Symptom | null {
  const { nodeIds, evidence, lostMsMin } = observations;
  const others = nodeIds.filter((id) => id !== nodeId);
  if (others.length < 2) return null;
  const isWorse = (ownMs: number, othersMs: () => number[], leastMs = lostMsMin): boolean =>
    ownMs >= leastMs && ownMs >= WORSE_FACTOR * limitOfMost(othersMs());
  const isWorseIn = (cause: 'pausedMs' | 'diskMs'): boolean => {
    const lostBy = (id: number): number => evidence.get(id)?.[cause] ?? 0;
    return isWorse(lostBy(nodeId), () => others.map(lostBy));
  };
  if (isWorseIn('pausedMs')) return 'Paused';
  if (isWorseIn('diskMs')) return 'Disk';
  const linksMs = others.map((id) => lostBetween([nodeId, id], evidence));
  // Random loss hits links unevenly. One that has lost enough counts, if most are not much better.
  const worstMs = Math.max(...linksMs);
  const leastMs = worstMs < lostMsMin ? lostMsMin : Math.min(lostMsMin, worstMs / WORSE_FACTOR);
  const amongOthers = (): number[] =>
    pairsOf(baselineOf(nodeId, observations)).map((pair) => lostBetween(pair, evidence));
  return isWorse(reachedByMost(linksMs), amongOthers, leastMs) ? 'Network' : null;
}

/** Whether a node loses little time, apart from what the suspect costs it. */
export function isWellBeside(
  nodeId: number,
  suspectId: number,
  observations: Observations,
): boolean {
  const { nodeIds, evidence, lostMsMin } = observations;
  const { pausedMs = 0, diskMs = 0 } = evidence.get(nodeId) ?? {};
  const peers = nodeIds.filter((id) => id !== nodeId && id !== suspectId);
  const linksMs = reachedByMost(peers.map((id) => lostBetween([nodeId, id], evidence)));
  return Math.max(pausedMs, diskMs, linksMs) < lostMsMin;
}

/** The nodes whose links show what is normal. Those on a node's host share its network. */
function baselineOf(nodeId: number, { nodeIds, hosts }: Observations): number[] {
  const others = nodeIds.filter((id) => id !== nodeId);
  const elsewhere = others.filter((id) => !hosts.has(id) || hosts.get(id) !== hosts.get(nodeId));
  return elsewhere.length >= 2 ? elsewhere : others;
}

export type Link = readonly [number, number];

/** The links between these nodes that stall often, or have been silent for that long. */
export function stalledLinks({ nodeIds, evidence, lostMsMin }: Observations): Link[] {
  return pairsOf(nodeIds).filter((link) => stalledMsOf(link, evidence) >= lostMsMin);
}

/** The one link between these nodes that is much worse than all others; null if there is none. */
export function onlyBadLink(observations: Observations): Link | null {
  const { nodeIds, evidence } = observations;
  const [link] = stalledLinks(observations);
  if (link === undefined || nodeIds.length <= 2) return null;
  const stalledMs = stalledMsOf(link, evidence);
  const alike = pairsOf(nodeIds).filter(
    (each) => WORSE_FACTOR * stalledMsOf(each, evidence) > stalledMs,
  );
  return alike.length === 1 ? link : null;
}

function stalledMsOf(link: Link, evidence: Observations['evidence']): number {
  return Math.max(0, ...reportsOn(link, evidence).flatMap((each) => [each.lostMs, each.silentMs]));
}

/** In the worse direction. */
function lostBetween(link: Link, evidence: Observations['evidence']): number {
  return Math.max(0, ...reportsOn(link, evidence).map(({ lostMs }) => lostMs));
}

function reportsOn([a, b]: Link, evidence: Observations['evidence']): HealthEvidence['links'] {
  const seenBy = (observer: number, peer: number): HealthEvidence['links'] =>
    evidence.get(observer)?.links.filter(({ nodeId }) => nodeId === peer) ?? [];
  return [...seenBy(a, b), ...seenBy(b, a)];
}

function pairsOf(nodeIds: readonly number[]): Link[] {
  return nodeIds.flatMap((a) => nodeIds.filter((b) => a < b).map((b): Link => [a, b]));
}

/** The highest value that more than half reach. */
function reachedByMost(values: readonly number[]): number {
  return values.toSorted((a, b) => b - a)[values.length >> 1] ?? 0;
}

/** The lowest value that more than half stay within. */
export function limitOfMost(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0;
}
