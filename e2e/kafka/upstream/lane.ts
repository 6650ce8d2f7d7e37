/** A JVM that runs one job at a time (Worker.java). It is replaced after a hang or a leak. */
import { EventEmitter, on } from 'node:events';
import { ClientProcess } from '../clientProcess.ts';
import { type TestCluster, makeWhole, versionFlags } from './clusters.ts';
import type { Entry, Job, Result } from './results.ts';

const SILENCE_MS_MAX = 180_000;
const EXIT_CHECK_MS = 1000;

type Message =
  | { readonly type: 'begin'; readonly value: string }
  | { readonly type: 'result'; readonly value: Result }
  | { readonly type: 'stop' | 'start'; readonly value: number }
  | { readonly type: 'heal' | 'done' | 'leaked' | 'silent' };

export class Lane {
  readonly #java: readonly string[];
  readonly #logFile: string;
  readonly #events = new EventEmitter();
  #worker: ClientProcess | null = null;

  constructor(java: readonly string[], logFile: string) {
    this.#java = java;
    this.#logFile = logFile;
  }

  /** After a hang, the rest of the job is still due. */
  async run(job: Job, cluster: TestCluster, record: (entry: Entry) => void): Promise<void> {
    const { id, profile, alone, skip = [] } = job;
    this.#worker ??= new ClientProcess(
      [...this.#java, ...(await versionFlags(cluster)), 'upstream.Worker'],
      this.#logFile,
      (line) => line.startsWith('{') && this.#events.emit('message', JSON.parse(line)),
    );
    this.#worker.write(JSON.stringify({ id, profile, alone, skip, addresses: cluster.addresses }));
    const hanging = await this.#follow(id, cluster, record);
    if (hanging === null) {
      record({ finished: id });
      return;
    }
    await this.close();
    const detail = `the JVM exited, or was silent for ${SILENCE_MS_MAX} ms: see ${this.#logFile}`;
    record({ id: hanging, profile, alone, status: 'failed', lines: [0], detail });
    if (alone) await makeWhole(cluster);
  }

  /** Serves the worker until its job ends. @returns the id of what hangs, or null. */
  async #follow(
    id: string,
    cluster: TestCluster,
    record: (entry: Entry) => void,
  ): Promise<string | null> {
    const timer = setTimeout(
      () => this.#events.emit('message', { type: 'silent' }),
      SILENCE_MS_MAX,
    );
    const watch = setInterval(() => {
      if (this.#worker?.hasEnded === true) this.#events.emit('message', { type: 'silent' });
    }, EXIT_CHECK_MS);
    let running: string | null = id;
    for await (const [message] of on(this.#events, 'message') as AsyncIterable<[Message]>) {
      timer.refresh();
      if (message.type === 'begin') running = message.value;
      else if (message.type === 'result') record(message.value);
      else if (message.type === 'stop' || message.type === 'start')
        await cluster[message.type](message.value);
      else if (message.type === 'heal') await makeWhole(cluster);
      else {
        if (message.type === 'leaked') await this.close();
        if (message.type !== 'silent') running = null;
        break;
      }
      this.#worker?.write('ok');
    }
    clearTimeout(timer);
    clearInterval(watch);
    return running;
  }

  async close(): Promise<void> {
    await this.#worker?.stop('SIGKILL');
    this.#worker = null;
  }
}
