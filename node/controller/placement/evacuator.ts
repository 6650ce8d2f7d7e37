/**
 * Moves the segments of topics with one replica off nodes whose hosts are about to be replaced
 * (ADR 0390). Unlike a decommission, it leaves their other replicas and their votes alone, so it
 * needs no spare node.
 */
import type { Clock } from '../../../base/system/clock.ts';
import type { NodeId } from '../../../base/units.ts';
import type { EvacuationProgress } from '../../../protocol/admin/replication.ts';
import type { Command } from '../../state/commands.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import { isMember, stagedSegments } from '../../state/queries.ts';
import type { ReplicaPlace, SegmentRecord } from '../../state/types.ts';
import { evacuation } from './movePlan.ts';
import type { MoveView } from './movePlan.ts';
import { acceptsSoleReplicas } from './placement.ts';
import type { Roller } from './roller.ts';

/** A pass looks at every segment with one replica, so with many of them it is rarer. */
const SEARCHED_PER_MS = 50;
/** Open segments of a node that are closed in one pass. Each delays producers for a moment. */
const CLOSE_COUNT_MAX = 32;

export interface EvacuatorOptions {
  readonly clock: Clock;
  readonly roller: Pick<Roller, 'ask'>;
  /** A rejected step is planned again. */
  readonly propose: (command: Command) => void;
}

export class Evacuator {
  readonly #options: EvacuatorOptions;
  /** Every node is told, so that the request outlasts a change of the metadata leader. */
  #nodeIds: readonly NodeId[] = [];
  /** Empty until a pass has run for the present request and leadership. */
  #progress: readonly EvacuationProgress[] = [];
  #nextMs = 0;

  constructor(options: EvacuatorOptions) {
    this.#options = options;
  }

  get nodeIds(): readonly NodeId[] {
    return this.#nodeIds;
  }

  get progress(): readonly EvacuationProgress[] {
    return this.#progress;
  }

  /** Replaces the nodes to evacuate. */
  request(nodeIds: readonly NodeId[]): void {
    this.#nodeIds = nodeIds;
    this.#progress = this.#progress.filter(({ nodeId }) => nodeIds.some((id) => id === nodeId));
  }

  /** This node has just begun to lead the metadata. */
  begin(): void {
    this.#progress = [];
  }

  /** Takes the next steps, as the metadata leader. */
  pass(view: MoveView): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#nodeIds.length === 0 || nowMs < this.#nextMs) return;
    const segments = unreplicatedSegments(view.metadata);
    this.#nextMs = nowMs + segments.length / SEARCHED_PER_MS;
    this.#progress = view.candidates
      .filter(({ isEvacuating }) => isEvacuating === true)
      .map(({ place }) => this.#evacuate(view, place, segments));
  }

  #evacuate(
    view: MoveView,
    place: ReplicaPlace,
    all: readonly SegmentRecord[],
  ): EvacuationProgress {
    const { roller, propose } = this.#options;
    const arriving = all.filter(
      ({ segmentId }) => view.metadata.moves.get(segmentId)?.to.diskId === place.diskId,
    );
    for (const { segmentId } of arriving)
      propose({ type: 'DropCopies', segmentId, places: [place] });
    const held = all.filter((segment) => isMember(segment, place.diskId));
    const open = held.filter(({ state }) => state === 'OPEN');
    const hasTarget = view.candidates.some(acceptsSoleReplicas);
    if (hasTarget) for (const segment of open.slice(0, CLOSE_COUNT_MAX)) roller.ask(segment);
    const ids = held.map(({ segmentId }) => segmentId);
    const { moves, unplaceable } = evacuation(view, [{ place, ids }]);
    for (const move of moves) propose(move);
    return {
      nodeId: place.nodeId,
      remaining: held.length + arriving.length,
      unplaceable: hasTarget ? unplaceable : held.length,
    };
  }
}

/** Includes the output of running compactions, which is about to replace its input. */
function unreplicatedSegments(metadata: IndexedMetadata): readonly SegmentRecord[] {
  const { topics, segments } = metadata;
  const listed = [...topics.values()]
    .filter(({ replication }) => replication.replicas === 1)
    .flatMap(({ partitions }) => partitions.flatMap((partition) => [...partition.segments]))
    .flatMap((id) => segments.get(id) ?? []);
  const staged = stagedSegments(metadata).filter(({ ensemble }) => ensemble.length === 1);
  return [...listed, ...staged];
}
