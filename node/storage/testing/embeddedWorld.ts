/** An embedded store on a simulated disk, through the lives of several processes. */
import assert from 'node:assert/strict';
import { isWalrusError } from '../../../base/errors.ts';
import { SeededRandom } from '../../../base/system/random.ts';
import { ManualClock } from '../../../base/testing/manualClock.ts';
import { SimDisk } from '../../sim/simDisk.ts';
import type { EmbeddedRecord } from '../../embedded/reader.ts';
import { readIfPossible } from '../../embedded/sideFiles.ts';
import { openEmbedded, type EmbeddedStore } from '../../embedded/store.ts';
import type { OpenEmbeddedOptions } from '../../embedded/storeFiles.ts';
import type { EmbeddedTopic } from '../../embedded/topic.ts';
import { arenaPath } from '../geometry.ts';
import { FaultyDisk } from './faultyDisk.ts';

const SETTLE_STEPS_MAX = 10_000;

export class EmbeddedWorld {
  readonly clock = new ManualClock();
  readonly random: SeededRandom;
  readonly disk: SimDisk;
  readonly faults: FaultyDisk;
  readonly logged: string[] = [];
  readonly backups = new Map<string, SimDisk>();
  readonly #options: Partial<OpenEmbeddedOptions>;

  constructor(options: Partial<OpenEmbeddedOptions> = {}, seed = 1) {
    this.#options = options;
    this.random = new SeededRandom(seed);
    this.disk = new SimDisk({ random: this.random.fork(), clock: this.clock });
    this.faults = new FaultyDisk(this.disk);
  }

  /** Kills the process, and opens the store in a new one. */
  restart(): EmbeddedStore {
    this.disk.kill();
    this.clock.clear();
    return this.open();
  }

  open(disk = this.faults.disk): EmbeddedStore {
    const { clock, random, backups } = this;
    return openEmbedded({
      disk,
      clock,
      random,
      logger: { log: (...entry) => void this.logged.push(JSON.stringify(entry)) },
      systemBootId: String(this.disk.counts.crashes),
      openDisk: (name) => backups.getOrInsertComputed(name, () => new SimDisk({ random, clock })),
      ...this.#options,
    });
  }

  /** Lets time pass until a promise has settled. */
  async settle<Result>(promise: Promise<Result>): Promise<Result> {
    const state = { isSettled: false };
    promise.finally(() => (state.isSettled = true)).catch(() => undefined);
    for (let step = 0; step < SETTLE_STEPS_MAX; step += 1) {
      await new Promise((resolve) => setImmediate(resolve));
      if (state.isSettled) return await promise;
      if (!this.clock.step()) break;
    }
    assert.fail('a promise hangs');
  }

  /** The position of a text in a file; -1 if it is not there. */
  find(text: string, path = arenaPath(0)): number {
    return Buffer.from(readIfPossible(this.disk, path).buffer).indexOf(text);
  }

  cut(path: string, sizeBytes: number): void {
    const file = this.disk.open(path);
    file.truncate(sizeBytes);
    file.sync();
  }
}

/** Reads a whole topic, and follows the advice of each error about damage. */
export function readPastDamage(topic: EmbeddedTopic): {
  records: EmbeddedRecord[];
  lost: [number, number][];
} {
  const records: EmbeddedRecord[] = [];
  const lost: [number, number][] = [];
  for (let next: number = topic.startOffset; next < topic.durableOffset;) {
    try {
      for (const record of topic.records(next)) {
        assert.equal(record.offset, next);
        records.push(record);
        next += 1;
      }
      assert.equal(next, topic.durableOffset);
    } catch (error) {
      if (!isWalrusError(error, 'CORRUPT_SEGMENT')) throw error;
      const nextOffset = Number(/continue at offset (\d+)/.exec(error.message)?.[1]);
      assert.deepEqual([error.details['offset'], error.details['nextOffset']], [next, nextOffset]);
      assert.ok(nextOffset > next);
      assert.doesNotMatch(error.message, /replica|--seeds/);
      lost.push([next, nextOffset]);
      next = nextOffset;
    }
  }
  return { records, lost };
}
