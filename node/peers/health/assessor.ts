/** On the metadata leader: finds the unwell nodes (U1), and degrades them if that can help (U6). */
import { LogThrottle } from '../../../base/scheduling/logThrottle.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { NodeId } from '../../../base/units.ts';
import type { Symptom } from '../../../protocol/peer/health.ts';
import type { Metadata } from '../../state/types.ts';
import { GRACE_MS_MAX } from '../starvation.ts';
import type { Starvation } from '../starvation.ts';
import type { PeerRpc } from '../types.ts';
import { WINDOW_MS } from './lostTime.ts';
import type { Probation } from './probation.ts';
import { Saturation } from './saturation.ts';
import { isWellBeside, onlyBadLink, symptomOf } from './verdict.ts';
import type { Observations } from './verdict.ts';

/** The links of a node that returns reconnect one by one, within this time. */
const RETURN_MS_MAX = 6000;
/** A node that loses half of its time is worse than any busy one. */
const SEVERE_MS_MIN = WINDOW_MS / 2;
/** On a crowded host, the busiest node alone can be paused for half of its time. */
const SEVERE_PAUSED_MS_MIN = 0.75 * WINDOW_MS;
const LOG_INTERVAL_MS = 60_000;

export interface AssessorOptions {
  readonly logger: Logger;
  readonly rpc: PeerRpc;
  readonly self: { readonly nodeId: NodeId };
  readonly metadata: { readonly state: Metadata };
  readonly starvation: Pick<Starvation, 'requestedMs'>;
  readonly bounds: { note(name: 'WithheldDegradations'): void };
}

export class Assessor {
  readonly #options: AssessorOptions;
  readonly #probation: Probation;
  readonly #saturation: Saturation;
  readonly #logThrottle = new LogThrottle(LOG_INTERVAL_MS);
  /** When nobody heard a node, if that was within RETURN_MS_MAX. */
  readonly #unheardMs = new Map<number, number>();
  /** Of the current assessment. */
  #nowMs = 0;

  constructor(options: AssessorOptions, probation: Probation) {
    this.#options = options;
    this.#probation = probation;
    this.#saturation = new Saturation(options.rpc);
  }

  /**
   * Call it with each sample while any node loses time.
   * @param running - The nodes that some live node hears.
   */
  assess(observations: Observations, running: readonly number[], nowMs: number): void {
    const { metadata } = this.#options;
    this.#nowMs = nowMs;
    this.#saturation.poll(metadata.state.nodes.values(), this.#nowMs);
    this.#updateUnheard(observations.nodeIds, running);
    const unwell = this.#findUnwell(observations);
    for (const [id, symptom] of unwell) {
      const why = this.#isDegraded(id) ? null : this.#whyWithhold(id, symptom, observations);
      if (why === null || this.#isSevere(id, symptom, observations)) continue;
      unwell.delete(id);
      this.#noteWithheld(id, symptom, why);
    }
    this.#probation.judge(unwell, observations.nodeIds.length, this.#nowMs);
  }

  #updateUnheard(nodeIds: readonly number[], running: readonly number[]): void {
    for (const id of nodeIds) if (!running.includes(id)) this.#unheardMs.set(id, this.#nowMs);
    for (const [id, atMs] of this.#unheardMs)
      if (this.#nowMs - atMs >= RETURN_MS_MAX) this.#unheardMs.delete(id);
  }

  #findUnwell(observations: Observations): Map<number, Symptom> {
    const unwell = new Map<number, Symptom>();
    for (const id of observations.nodeIds) {
      const symptom = symptomOf(id, observations);
      if (symptom !== null) unwell.set(id, symptom);
    }
    // Nodes forward requests, so a link can be spared only if one of its ends leads nothing.
    const settled = observations.nodeIds.filter((id) => !this.#unheardMs.has(id));
    const link = unwell.size > 0 ? null : onlyBadLink({ ...observations, nodeIds: settled });
    const end =
      link?.find((id) => this.#isDegraded(id)) ??
      link?.findLast((id) => id !== this.#options.self.nodeId);
    if (end !== undefined) unwell.set(end, 'Link');
    return unwell;
  }

  #whyWithhold(suspectId: number, symptom: Symptom, observations: Observations): string | null {
    const { nodeIds } = observations;
    // A shortage of CPU follows the work, so it needs nodes that request no grace at all.
    const lacksCpu = symptom === 'Paused' || this.#isStarved(suspectId, GRACE_MS_MAX);
    const graceMs = lacksCpu ? 1 : GRACE_MS_MAX;
    const able = nodeIds.filter(
      (id) =>
        id !== suspectId &&
        this.#hasCapacity(id, graceMs) &&
        isWellBeside(id, suspectId, observations),
    );
    if (2 * able.length <= nodeIds.length) return 'too few nodes are well and have spare capacity';
    const isCoolingDown = this.#probation.isCoolingDown(suspectId, this.#nowMs);
    return isCoolingDown ? 'the last degradation may only have moved the stalls' : null;
  }

  #hasCapacity(nodeId: number, graceMs: number): boolean {
    const isStarved = this.#isStarved(nodeId, graceMs);
    const isSilent = this.#unheardMs.get(nodeId) === this.#nowMs;
    return !isStarved && !isSilent && !this.#saturation.has(nodeId);
  }

  #isStarved(nodeId: number, graceMs: number): boolean {
    return this.#options.starvation.requestedMs(nodeId) >= graceMs;
  }

  #isSevere(nodeId: number, symptom: Symptom, observations: Observations): boolean {
    const { nodeIds } = observations;
    const starved = nodeIds.filter((id) => this.#isStarved(id, GRACE_MS_MAX));
    const isHostOverloaded = symptom === 'Paused' && 2 * starved.length > nodeIds.length;
    const lostMsMin = Math.max(
      observations.lostMsMin,
      isHostOverloaded ? SEVERE_PAUSED_MS_MIN : SEVERE_MS_MIN,
    );
    return this.#findUnwell({ ...observations, lostMsMin }).has(nodeId);
  }

  #isDegraded(nodeId: number): boolean {
    return this.#probation.of(nodeId, this.#nowMs) !== null;
  }

  #noteWithheld(unwellNodeId: number, symptom: Symptom, why: string): void {
    if (!this.#logThrottle.allows(this.#nowMs)) return;
    const { bounds, logger } = this.#options;
    bounds.note('WithheldDegradations');
    logger.log('warn', 'an unwell node stays in service', { unwellNodeId, symptom, why });
  }
}
