/**
 * A job queue while its workers and the nodes are killed. One job in a hundred always fails. Every
 * other one must be done, and exactly the failing ones must be dead letters.
 */
import * as path from 'node:path';
import { messageOf } from '../../base/errors.ts';
import { type Client, connect } from '../../client/index.ts';
import { pause, waitFor } from '../../scripts/tools/wait.ts';
import { Cluster } from '../launcher/cluster.ts';
import { ClientProcess } from './clientProcess.ts';
import { PROGRAMS } from './groupClients.ts';
import { javaCommand } from './install.ts';
import type { Outcome, Run } from './outcome.ts';
import { checkMode } from './queueModes.ts';

const NODES = 3;
const PARTITIONS = 3;
const WORKERS = 3;
const BAD_EVERY = 100;
const STEADY_PAUSE_MS = 100;
const STEP_MS_MAX = 180_000;

/**
 * A program that takes addresses and a name for its topic and group, and prints each job it has
 * done.
 */
interface WorkerKind {
  readonly name: string;
  readonly command: readonly string[];
}

/** The library, Kafka's Java client and librdkafka. */
export function workerKindsOf({ java, python }: Run['installed']): WorkerKind[] {
  const program = (file: string): string => path.join(PROGRAMS, 'workers', file);
  return [
    { name: 'walrus', command: [process.execPath, program('walrus.mjs')] },
    { name: 'java', command: [...javaCommand(java), program('Worker.java')] },
    { name: 'confluent', command: [path.join(python, 'venv/bin/python'), program('confluent.py')] },
  ];
}

export async function runQueues(
  run: Run,
  kinds: readonly WorkerKind[],
  jobCount: number,
): Promise<void> {
  const { directory } = run;
  const cluster = await Cluster.start({
    nodesCount: NODES,
    directory,
    settings: ['--max-segment-entries', '2000'],
  });
  run.onEnd(() => cluster.end());
  const client = await connect({ addresses: cluster.addresses });
  run.onEnd(() => client.abort());
  for (const kind of kinds) {
    const trial = new QueueTrial(kind, { cluster, client, directory });
    run.report(
      await trial
        .run(jobCount)
        .catch((error: unknown) => ({ name: kind.name, problems: [messageOf(error)] })),
    );
    await ClientProcess.killAll();
    const startWorker = (queue: string, onDone: (job: string) => void): ClientProcess =>
      startWorkerOf(kind, { cluster, client, directory }, queue, onDone);
    for (const mode of ['ordered', 'scheduled'] as const) {
      const name = `${kind.name}-${mode}`;
      const problems = await checkMode({ client, startWorker }, name, mode).catch(
        (error: unknown) => [messageOf(error)],
      );
      run.report({ name, problems });
    }
  }
  run.report({ name: 'nodes', problems: cluster.failures });
}

interface Place {
  readonly cluster: Cluster;
  readonly client: Client;
  readonly directory: string;
}

function startWorkerOf(
  { command }: WorkerKind,
  { cluster, directory }: Place,
  queue: string,
  onDone: (job: string) => void,
): ClientProcess {
  return new ClientProcess(
    [...command, cluster.nodes.map(({ clientAddress }) => clientAddress).join(), queue],
    path.join(directory, 'logs', `${queue}.log`),
    onDone,
  );
}

function nameJob(index: number): string {
  return `${index % BAD_EVERY === 0 ? 'bad' : 'good'}-${index}`;
}

export class QueueTrial {
  readonly #kind: WorkerKind;
  readonly #place: Place;
  readonly #workers: ClientProcess[] = [];
  readonly #done = new Set<string>();
  #runCount = 0;

  constructor(kind: WorkerKind, place: Place) {
    this.#kind = kind;
    this.#place = place;
  }

  /** Works off so many jobs while workers and nodes are killed. */
  run(jobCount: number): Promise<Outcome> {
    const jobs = Array.from({ length: jobCount }, (_, at) => nameJob(at));
    return this.#runWith(() => this.#feedAndKill(jobs).then(() => jobs));
  }

  /** Feeds one worker until it is over. Nothing is killed, so no job may be done twice. */
  async runSteadily(isOver: () => boolean): Promise<Outcome> {
    const outcome = await this.#runWith(async () => {
      const producer = await this.#place.client.producer({ topic: this.#kind.name });
      const jobs: string[] = [];
      this.#startWorker();
      while (!isOver()) {
        const value = nameJob(jobs.length);
        jobs.push(value);
        await producer.send({ key: value, value });
        await pause(STEADY_PAUSE_MS);
      }
      await producer.close();
      return jobs;
    });
    const repeats = this.#runCount > this.#done.size ? ['jobs were done twice'] : [];
    return { ...outcome, problems: [...outcome.problems, ...repeats] };
  }

  /** Waits until another job is done. */
  progress(): Promise<void> {
    const { size } = this.#done;
    return this.#until('jobs get done', () => this.#done.size > size);
  }

  /** @param feed - Starts the workers, and returns the jobs that it has sent. */
  async #runWith(feed: () => Promise<readonly string[]>): Promise<Outcome> {
    const { name } = this.#kind;
    const { cluster, client } = this.#place;
    const deadLetterTopic = `${name}.dead`;
    const configs = {
      'share.auto.offset.reset': 'earliest',
      'share.record.lock.duration.ms': 5000,
      'share.retry.backoff.ms': 100,
      // The partitions of a killed Kafka worker wait this long.
      'share.session.timeout.ms': 10_000,
    };
    await cluster.insist('create a topic', (admin) =>
      admin.createTopic({ name, partitions: PARTITIONS, ifNotExists: true }),
    );
    await cluster.insist('configure the queue', (admin) =>
      admin.alterQueue(name, { deadLetterTopic, configs }),
    );
    const startMs = performance.now();
    const jobs = await feed();
    await this.#until('the queue is empty', async () => {
      const { partitions } = await cluster.insist('describe the queue', (admin) =>
        admin.describeQueue(name),
      );
      return partitions.every(({ backlog }) => backlog === 0);
    });
    const seconds = Math.round((performance.now() - startMs) / 1000);
    await Promise.all(this.#workers.map((worker) => worker.stop()));
    const letters: string[] = [];
    for await (const { value } of await client.consumer({
      topic: deadLetterTopic,
      until: 'latest',
    }))
      letters.push(String(value));
    const dead = new Set(letters);
    const wrong = jobs.filter((job) =>
      job.startsWith('bad') ? !dead.has(job) : dead.has(job) || !this.#done.has(job),
    );
    return {
      name,
      note: `${this.#done.size} jobs done in ${this.#runCount} runs, ${dead.size} failed with ${letters.length} dead letters, ${seconds} s`,
      problems: wrong.map((job) => `${job} is ${dead.has(job) ? 'a dead letter' : 'lost'}`),
    };
  }

  /** Each node dies with a worker, while a part of the jobs is being worked off. */
  async #feedAndKill(jobs: readonly string[]): Promise<void> {
    const { cluster, client } = this.#place;
    const producer = await client.producer({ topic: this.#kind.name, compression: 'zstd' });
    const partCount = Math.ceil(jobs.length / NODES);
    for (const [at, node] of cluster.nodes.entries()) {
      const reach = (part: number): Promise<void> =>
        this.#until('jobs get done', () => this.#done.size >= (at + part) * partCount);
      while (this.#workers.length < WORKERS) this.#startWorker();
      for (const value of jobs.slice(at * partCount, (at + 1) * partCount))
        await producer.send({ key: value, value });
      await reach(0.1);
      await Promise.all([node.kill(), this.#workers.shift()?.stop('SIGKILL')]);
      await reach(0.8);
      cluster.startNode(node);
      await cluster.waitUntilReady();
    }
    await producer.close();
  }

  #startWorker(): void {
    const onDone = (job: string): void => {
      this.#done.add(job);
      this.#runCount += 1;
    };
    this.#workers.push(startWorkerOf(this.#kind, this.#place, this.#kind.name, onDone));
  }

  async #until(what: string, isMet: () => boolean | Promise<boolean>): Promise<void> {
    await waitFor(what, STEP_MS_MAX, () => {
      const ended = this.#workers.find(({ hasEnded }) => hasEnded);
      if (ended !== undefined) throw new Error(`a worker has ended: ${ended.logTail}`);
      return isMet();
    });
  }
}
