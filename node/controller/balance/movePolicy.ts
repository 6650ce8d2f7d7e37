/**
 * Decides when planned moves happen: an imbalance must last, a moved partition rests, and moves by
 * load have a budget. It reads no clock and sends nothing.
 */
import { assert } from '../../../base/assert.ts';
import type { BalanceState } from '../../../base/cluster/balancing.ts';
import { LoadSheet, getLightCores } from './loadSheet.ts';
import { isStaying, planByCount, planByLoad, planReturns } from './movePlanner.ts';
import type { BalanceView, Move, PlanRequest } from './movePlanner.ts';
import { Newcomers } from './newcomers.ts';

const HOUR_MS = 3_600_000;
/** How long each imbalance must last. A node that has returned may be about to leave again. */
export const RETURN_DELAY_MS = 5000;
/** Topics are often deleted and created in a series. */
export const COUNT_DELAY_MS = 30_000;
/** Loads are smoothed already. Nodes that are added together arrive within this time. */
const LOAD_DELAY_MS = 12_000;
/** By then, a partition's load has been measured in its new place. */
export const REST_MS = 60_000;
/** A quiet night does not undo the placement of the day. */
const PLACED_BY_LOAD_MS = 24 * HOUR_MS;
/** Rollovers cost CPU too, so a busy cluster has one move per round for this many nodes. */
const STRAINED_NODES_PER_MOVE = 3;
/** No client has to follow a return, so it costs less. */
const RETURNS_PER_MOVE = 8;
/** The budget for an hour, or one move for each partition with traffic if that is more. */
export const HOURLY_MOVES_PER_NODE = 20;

/** One kind of imbalance over time. */
class Imbalance {
  readonly #plan: (request: PlanRequest) => Move[];
  readonly #timing: Readonly<Record<'delayMs' | 'intervalMs' | 'lingerMs', number>>;
  #sinceMs: number | null = null;
  #seenMs = -Infinity;
  #nextMs = -Infinity;

  /** @param timing - `lingerMs`: for how long begun moves may find no target, and still resume. */
  constructor(
    plan: (request: PlanRequest) => Move[],
    timing: Record<'delayMs' | 'intervalMs' | 'lingerMs', number>,
  ) {
    this.#plan = plan;
    this.#timing = timing;
  }

  get isPresent(): boolean {
    return this.#sinceMs !== null;
  }

  isDue(nowMs: number): boolean {
    return nowMs - (this.#sinceMs ?? nowMs) >= this.#timing.delayMs;
  }

  /** Returns the moves that are due. While paused, only a large imbalance remains one. */
  check(request: Omit<PlanRequest, 'hasBegun'>, nowMs: number, isPaused: boolean): Move[] {
    if (nowMs < this.#nextMs) return [];
    this.#nextMs = nowMs + this.#timing.intervalMs;
    const hasBegun = this.isDue(nowMs) && !isPaused;
    const moves = this.#plan({ ...request, hasBegun });
    if (moves.length > 0) {
      this.#sinceMs ??= nowMs;
      this.#seenMs = nowMs;
    } else if (!hasBegun || nowMs - this.#seenMs >= this.#timing.lingerMs) this.#sinceMs = null;
    return hasBegun ? moves : [];
  }
}

export class MovePolicy {
  readonly #returns = new Imbalance(planReturns, {
    delayMs: RETURN_DELAY_MS,
    intervalMs: 0,
    lingerMs: 0,
  });
  readonly #load = new Imbalance(planByLoad, {
    delayMs: LOAD_DELAY_MS,
    intervalMs: 2000,
    lingerMs: 10_000,
  });
  readonly #count = new Imbalance(planByCount, {
    delayMs: COUNT_DELAY_MS,
    intervalMs: 0,
    lingerMs: 0,
  });
  /** By partition: until when. */
  readonly #resting = new Map<string, number>();
  readonly #placedByLoad = new Map<string, number>();
  readonly #newcomers = new Newcomers();
  /** The used part of the budget, as the time at which it is whole again. */
  #refilledMs = -Infinity;
  #isOverBudget = false;

  get isLoadUneven(): boolean {
    return this.#load.isPresent;
  }

  getState(nowMs: number): BalanceState {
    const all = [this.#returns, this.#load, this.#count];
    if (this.#isOverBudget && this.#load.isDue(nowMs)) return 'Budget';
    if (all.some((each) => each.isDue(nowMs))) return 'Moving';
    return all.some(({ isPresent }) => isPresent) ? 'Waiting' : 'Balanced';
  }

  /** Leaves a partition alone for a while. */
  rest(key: string, nowMs: number): void {
    this.#resting.set(key, nowMs + REST_MS);
  }

  /**
   * Returns the moves to start. Call it only when the previous ones have ended.
   * @param isPaused - Only returns to advertised leaders continue, which complete a restart.
   */
  next(view: BalanceView, nowMs: number, isPaused: boolean): Move[] {
    // The founder of a cluster leads the metadata before any node is registered.
    if (view.nodes.length === 0) return [];
    this.#update(view, nowMs, isPaused || this.#isOverBudget);
    const request = {
      ...view,
      newcomerIds: this.#newcomers.ids,
      mayMove: (key: string) => !this.#resting.has(key) && view.mayMove(key),
      isPlacedByLoad: (key: string) => this.#placedByLoad.has(key),
    };
    const returns = this.#returns.check(request, nowMs, false);
    const hourlyCount = Math.max(HOURLY_MOVES_PER_NODE * view.nodes.length, view.loaded.length);
    const costMs = HOUR_MS / hourlyCount;
    this.#refilledMs = Math.max(this.#refilledMs, nowMs);
    const affordable = Math.floor((nowMs + HOUR_MS - this.#refilledMs) / costMs);
    assert(Number.isFinite(affordable), 'The budget is a number of moves');
    this.#isOverBudget = affordable <= 0;
    const byLoad = this.#load.check(request, nowMs, isPaused || this.#isOverBudget);
    const byCount = this.#count.check(request, nowMs, isPaused);
    const countMax = view.isStrained
      ? Math.ceil(view.nodes.length / STRAINED_NODES_PER_MOVE)
      : Infinity;
    // Each plan assumes that the others move nothing.
    if (returns.length > 0) return returns.slice(0, RETURNS_PER_MOVE * countMax);
    const paid = byLoad.slice(0, Math.min(affordable, countMax));
    this.#refilledMs += paid.length * costMs;
    for (const { key } of paid) {
      this.rest(key, nowMs);
      this.#placedByLoad.set(key, nowMs + PLACED_BY_LOAD_MS);
    }
    return this.#load.isDue(nowMs) && !this.#isOverBudget ? paid : byCount.slice(0, countMax);
  }

  #update(view: BalanceView, nowMs: number, isPaused: boolean): void {
    const { nodes, loaded, fixedLoads, isStrained } = view;
    const hasArrival = this.#newcomers.observe(nodes.filter(isStaying), nowMs, isPaused);
    // A node that is added at night gets its share by count.
    if (hasArrival) this.#placedByLoad.clear();
    for (const deadlines of [this.#resting, this.#placedByLoad])
      for (const [key, untilMs] of deadlines) if (untilMs <= nowMs) deadlines.delete(key);
    const sheet = new LoadSheet(nodes, loaded, fixedLoads);
    if (nodes.every(({ place }) => sheet.getLoad(place.nodeId) < getLightCores(isStrained))) return;
    for (const { key } of loaded) this.#placedByLoad.set(key, nowMs + PLACED_BY_LOAD_MS);
  }
}
