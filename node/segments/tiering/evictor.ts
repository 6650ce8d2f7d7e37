/** The metadata leader's rounds of evictions. */
import type { StoreProblem } from '../../../base/objectStore.ts';
import { inTurns, visitEach } from '../../../base/sliced.ts';
import { isRemoteDeleted } from '../../../base/tieringConfigs.ts';
import type { NodeFacts } from '../../../protocol/peer/nodeFacts.ts';
import type { Controller } from '../../controller/controller.ts';
import type { Command } from '../../state/commands.ts';
import { segmentsToDelete } from '../../state/queries.ts';
import { uploadedTo } from '../../state/tiering/remoteLog.ts';
import { EvictionPlan } from './evictionPlan.ts';
import { allPartitions, weightOfPartition } from './partitions.ts';
import type { VisitedPartition } from './partitions.ts';
import type { TieringContext } from './settings.ts';
import type { Stores } from './stores.ts';

const COMMANDS_AT_ONCE = 32;
const LOST_STORE: readonly StoreProblem[] = ['WrongStore', 'NoSuchBucket', 'NotConfigured'];

export interface EvictorOptions extends TieringContext {
  readonly stores: Stores;
  readonly controller: Pick<Controller, 'facts' | 'sessions'>;
}

export class Evictor {
  readonly #options: EvictorOptions;
  /** Reports of free space that a round has acted on. The next one waits for newer ones. */
  readonly #seen = new WeakSet<NodeFacts>();

  constructor(options: EvictorOptions) {
    this.#options = options;
  }

  /** @throws {WalrusError} The failures of a proposal. */
  async round(): Promise<void> {
    const { clock, metadata: service, controller, stores } = this.#options;
    const { metadata } = service;
    const nowMs = controller.facts.wallMs();
    if (nowMs === null || metadata.awaitedNodes.size > 0) return;
    const plan = new EvictionPlan(metadata, {
      nowMs,
      disks: this.#disks(),
      isStoreHealthy: stores.isWritable,
    });
    // The disks may have the only records, whatever the metadata says.
    const isLost = LOST_STORE.some((problem) => problem === stores.failures.own);
    const drops: Command[] = [];
    const visit = (each: VisitedPartition): void => {
      if (uploadedTo(each.record) === 0) return;
      if (isRemoteDeleted(each.settings)) drops.push({ type: 'DropRemoteLog', ...each.at });
      else if (!isLost) plan.add(each);
    };
    await inTurns(clock, visitEach(allPartitions(metadata), visit, weightOfPartition));
    const commands = [...drops, ...(await inTurns(clock, plan.finish()))];
    for (let at = 0; at < commands.length; at += COMMANDS_AT_ONCE) {
      await Promise.all(
        commands.slice(at, at + COMMANDS_AT_ONCE).map((each) => service.propose(each)),
      );
    }
  }

  #disks(): NodeFacts[] {
    const {
      metadata: { metadata },
      controller: { facts, sessions },
    } = this.#options;
    return [...metadata.nodes.keys()].flatMap((id) => {
      const known = facts.of(id);
      if (known === undefined || this.#seen.has(known) || !sessions.isAlive(id)) return [];
      this.#seen.add(known);
      const deleting = segmentsToDelete(metadata, known.diskId);
      const bytes = deleting.reduce((sum, { sizeBytes }) => sum + (sizeBytes ?? 0), 0);
      const space = bytes > 0 ? 'Enough' : known.space;
      return {
        ...known,
        space,
        usedBytes: known.usedBytes - bytes,
        freeBytes: known.freeBytes + bytes,
      };
    });
  }
}
