/**
 * Reads that the operator's role may not allow: an operator of one namespace sees neither hosts nor
 * volumes. They pause after a denial, because many denied requests raise an alert.
 */
import { isKubeError } from '../kube/api.ts';

export const FORBIDDEN_PAUSE_MS = 600_000;

export class OptionalReads {
  #forbiddenUntilMs = 0;

  /** @returns undefined if the read is denied, or one was lately. @throws {KubeError} */
  async attempt<T>(nowMs: number, read: () => Promise<T>): Promise<T | undefined> {
    if (nowMs < this.#forbiddenUntilMs) return undefined;
    try {
      return await read();
    } catch (error) {
      if (!isKubeError(error, 403)) throw error;
      this.#forbiddenUntilMs = nowMs + FORBIDDEN_PAUSE_MS;
      return undefined;
    }
  }
}
