/**
 * Reads the records of compressed batches in a worker thread. It does not share the recompressor's,
 * because one topic's slow encoder would then delay the writes to all others.
 */
import path from 'node:path';
import type { Logger } from '../../../base/system/log.ts';
import type { InspectorCall, Inspector, RecordFacts } from '../../../protocol/producedBatch.ts';
import { CallThread } from './callThread.ts';

type Verdicts = readonly (RecordFacts | null)[];

export class InspectorThread implements Inspector {
  readonly #thread: CallThread<readonly InspectorCall[], Verdicts>;
  /** The calls of one request share a message. */
  #group: { readonly calls: InspectorCall[]; readonly verdicts: Promise<Verdicts> } | null = null;
  #isStarting = false;

  constructor(logger: Logger) {
    // The npm package runs compiled files.
    const file = new URL(`./inspectorWorker${path.extname(import.meta.url)}`, import.meta.url);
    this.#thread = new CallThread(file, ({ message: reason }) => {
      const message = 'the thread that checks compressed batches has failed, and starts again';
      logger.log('error', message, { reason });
    });
  }

  async inspect(call: InspectorCall): Promise<RecordFacts | null> {
    if (this.#thread.isCold) {
      void this.#start();
      return null;
    }
    this.#group ??= this.#newGroup();
    const { calls, verdicts } = this.#group;
    const index = calls.push(call) - 1;
    return (await verdicts)[index] ?? null;
  }

  close(): Promise<void> {
    return this.#thread.close();
  }

  /** No batch waits for this. */
  async #start(): Promise<void> {
    if (this.#isStarting) return;
    this.#isStarting = true;
    const verdicts = await this.#thread.call([]);
    // A thread that cannot even start is not tried again for each batch.
    this.#isStarting = verdicts === undefined;
  }

  #newGroup(): { readonly calls: InspectorCall[]; readonly verdicts: Promise<Verdicts> } {
    const calls: InspectorCall[] = [];
    const verdicts = Promise.resolve().then(async () => {
      this.#group = null;
      return (await this.#thread.call(calls)) ?? [];
    });
    return { calls, verdicts };
  }
}
