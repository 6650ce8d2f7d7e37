/** One direction of a client's slow network path. */
import { type Random, between, chance } from '../../base/system/random.ts';
import { KIB } from '../../base/units.ts';

/** The most that arrives at once. */
export const PIECE_BYTES_MAX = 16 * KIB;

export interface LinkProfile {
  readonly bytesPerMs: number;
  /** After a rest, this much passes at once, as socket buffers make it seem. */
  readonly bufferBytes: number;
  /** For each piece. */
  readonly pauseProbability: number;
  readonly pauseMsMax: number;
}

export class SimLink {
  readonly #profile: LinkProfile;
  readonly #random: Random;
  #freeMs = -Infinity;

  constructor(profile: LinkProfile, random: Random) {
    this.#profile = profile;
    this.#random = random;
  }

  /** Carries a piece. @returns how long the next one has to wait. */
  carry(sizeBytes: number, nowMs: number): number {
    const { bytesPerMs, bufferBytes, pauseProbability, pauseMsMax } = this.#profile;
    this.#freeMs =
      Math.max(this.#freeMs, nowMs - bufferBytes / bytesPerMs) + sizeBytes / bytesPerMs;
    const pauseMs = chance(this.#random, pauseProbability)
      ? between(this.#random, 0, pauseMsMax)
      : 0;
    return Math.max(this.#freeMs - nowMs, pauseMs);
  }
}
