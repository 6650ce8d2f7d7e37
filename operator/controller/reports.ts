/**
 * Writes down how declared objects are: in their status, and as an event if one is not as wanted.
 * An object that has changed since it was read is looked at again first: its status remembers what
 * the operator has made for it.
 */
import { isDeepStrictEqual } from 'node:util';
import { isOfTeam } from '../api/declared.ts';
import type { WalrusMirror } from '../api/walrusMirror.ts';
import type { WalrusTopic } from '../api/walrusTopic.ts';
import type { WalrusUser } from '../api/walrusUser.ts';
import type { Applier } from '../apply/applier.ts';
import type { EventRecorder } from '../apply/events.ts';
import { isKubeError } from '../kube/api.ts';

export interface ReportsOptions {
  readonly applier: Applier;
  readonly events: EventRecorder;
}

export class Reports {
  readonly #options: ReportsOptions;

  constructor(options: ReportsOptions) {
    this.#options = options;
  }

  /**
   * @returns the object with this status.
   * @throws {KubeError} also for a conflict; {Deposed}
   */
  async write<T extends WalrusTopic | WalrusUser | WalrusMirror>(
    object: T,
    status: NonNullable<T['status']>,
  ): Promise<T> {
    if (isDeepStrictEqual(status, object.status)) return object;
    const [before] = object.status?.conditions ?? [];
    const [ready] = status.conditions;
    if (ready?.status === 'False' && before?.reason !== ready.reason) {
      const { reason, message } = ready;
      await this.#options.events.record(object, { type: 'Warning', reason, message });
    }
    try {
      const { resourceVersion } = object.metadata;
      const written = await this.#options.applier.writeStatus(object, status, resourceVersion);
      const metadata = { ...object.metadata, ...(written['metadata'] as object) };
      return { ...object, metadata, status };
    } catch (error) {
      // It is deleted; or it is a team's, which must not hold up the others, and needs no memory.
      const isHarmless = isKubeError(error) && (error.status === 404 || isOfTeam(object));
      if (!isHarmless) throw error;
      return object;
    }
  }
}
