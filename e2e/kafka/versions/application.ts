/** One client's program, with a busy and a quiet topic, and what has gone wrong with it. */
import { checkHistory } from '../../history/check.ts';
import type { Outcome, ReadRecord } from '../../history/history.ts';
import { ClientProcess } from '../clientProcess.ts';
import type { Observer, StoredRecord } from './observer.ts';
import type { Step, Symptom } from './results.ts';

export const PARTITION_COUNT = 3;
const RECORDS_PER_TICK = 3;

interface Topic {
  readonly name: string;
  /** By the record's value. */
  readonly sent: { readonly step: Step | null; outcome: Outcome }[];
  readonly read: Set<number>;
  /** By partition, the last offset read. @platformatic/kafka 1.x resumes after a committed one. */
  readonly positions: Map<number, number>;
  /** The first value that was sent during the current check. */
  firstProbe: number;
  /** By partition, the offset at which a record of the current check was read. */
  readonly probeOffsets: Map<number, number>;
}

export class Application {
  readonly name: string;
  /** Symptoms outside the steps are under null. */
  readonly symptoms = new Map<Step | null, Set<Symptom>>();
  step: Step | null = null;
  readonly #command: (group: string) => string[];
  readonly #logFile: string;
  readonly #busy: Topic;
  readonly #quiet: Topic;
  #process: ClientProcess | null = null;
  #group = '';
  #startCount = 0;
  #isChecking = false;

  /** @param command - Returns the command for a group, without the topics. */
  constructor(name: string, command: (group: string) => string[], logFile: string) {
    this.name = name;
    this.#busy = createTopic(`${name}-busy`);
    this.#quiet = createTopic(`${name}-quiet`);
    this.#command = command;
    this.#logFile = logFile;
  }

  get #topics(): Topic[] {
    return [this.#busy, this.#quiet];
  }

  get topicNames(): string[] {
    return this.#topics.map(({ name }) => name);
  }

  /** Each process continues in a new group, so that it does not wait for the last one's session. */
  async start(observer: Observer): Promise<void> {
    await this.stop();
    this.#startCount += 1;
    this.#group = `${this.name}-${this.#startCount}`;
    if (this.#startCount > 1) await observer.commitOffsets(this.#group, this.#topics);
    const command = [...this.#command(this.#group), ...this.topicNames];
    this.#process = new ClientProcess(command, this.#logFile, (line) => this.#onLine(line));
  }

  async stop(): Promise<void> {
    const process = this.#process;
    this.#process = null;
    await process?.stop('SIGKILL');
  }

  #note(symptom: Symptom, step = this.step): void {
    this.symptoms.set(step, new Set(this.symptoms.get(step)).add(symptom));
  }

  #onLine(line: string): void {
    const [event, name, ...numbers] = line.split(' ');
    const [value = 0, partition = 0, offset = 0] = numbers.map(Number);
    const topic = this.#topics.find((each) => each.name === name);
    const sent = topic?.sent[value];
    if (event === 'crashed' || event === 'failed') this.#note(event);
    if (topic === undefined || sent === undefined) return;
    if (event === 'acked') sent.outcome = 'acknowledged';
    if (event === 'read') noteRead(topic, { value, partition, offset });
  }

  /** Sends a few records. The quiet topic gets them only during a check. */
  tick(): void {
    for (const { name, sent } of this.#isChecking ? this.#topics : [this.#busy]) {
      const values = Array.from(
        { length: RECORDS_PER_TICK },
        () => sent.push({ step: this.step, outcome: 'unknown' }) - 1,
      );
      this.#process?.write(`${name} ${values.join(' ')}`);
    }
  }

  /** From now on, a new record has to be written, read and committed in every partition. */
  beginCheck(): void {
    this.#isChecking = true;
    for (const topic of this.#topics) {
      topic.firstProbe = topic.sent.length;
      topic.probeOffsets.clear();
    }
  }

  /** Returns what the check still waits for, or null once it has passed. */
  async pollCheck(observer: Observer): Promise<Symptom | null> {
    if (this.#process?.hasEnded === true) {
      this.#note('crashed');
      await this.start(observer);
    }
    if (this.#topics.some(({ probeOffsets }) => probeOffsets.size < PARTITION_COUNT))
      return 'stalled';
    const committed = await observer.readOffsets(this.#group);
    const isCommitted = this.#topics.every(({ name, probeOffsets }) =>
      [...probeOffsets].every(
        ([index, offset]) => (committed.get(`${name}/${index}`) ?? 0) > offset,
      ),
    );
    return isCommitted ? null : 'uncommitted';
  }

  /** Whether the first check has passed. */
  get hasStarted(): boolean {
    return this.symptoms.get(null)?.has('stalled') !== true;
  }

  /** After a failure the program is replaced, so that the next step has a fair start. */
  async endCheck(failure: Symptom | null, observer: Observer): Promise<void> {
    this.#isChecking = false;
    if (failure === null) return;
    this.#note(failure);
    await this.start(observer);
  }

  /** Compares the log with what the program has reported. @returns what no client may cause. */
  async compareWithLog(observer: Observer): Promise<string[]> {
    const problems = [];
    for (const topic of this.#topics) {
      const log = await observer.readTopic(topic.name);
      const copies = Map.groupBy(log, ({ value }) => value);
      for (const [value, { step, outcome }] of topic.sent.slice(0, topic.firstProbe).entries()) {
        const count = copies.get(value)?.length ?? 0;
        if (count === 0 && outcome === 'acknowledged') this.#note('lost', step);
        if (count > 1) this.#note('duplicated', step);
        const isPassed = ({ partition, offset }: StoredRecord): boolean =>
          offset < (topic.positions.get(partition) ?? 0);
        if (copies.get(value)?.some(isPassed) === true && !topic.read.has(value))
          this.#note('skipped', step);
      }
      problems.push(...findDamage(topic, log));
    }
    return problems;
  }
}

function noteRead(topic: Topic, { value, partition, offset }: StoredRecord): void {
  topic.read.add(value);
  topic.positions.set(partition, offset);
  if (value >= topic.firstProbe && !topic.probeOffsets.has(partition))
    topic.probeOffsets.set(partition, offset);
}

function createTopic(name: string): Topic {
  return {
    name,
    sent: [],
    read: new Set(),
    positions: new Map(),
    firstProbe: 0,
    probeOffsets: new Map(),
  };
}

function findDamage({ name, sent }: Topic, log: readonly StoredRecord[]): string[] {
  const events = log.map(({ value, ...place }): ReadRecord => ({
    type: 'record',
    writer: 0,
    sequence: value,
    ...place,
  }));
  const findings = checkHistory({
    topic: name,
    writers: [{ id: 0, outcomes: sent.map(({ outcome }) => outcome) }],
    // Most clients are not idempotent by default. Losses and duplicates are symptoms.
    readers: [{ name, events, allowed: ['lost', 'duplicate', 'reordered'] }],
  });
  return findings
    .filter(({ isAllowed }) => !isAllowed)
    .map(({ anomaly, examples }) => `${name}: ${anomaly}: ${examples.join('; ')}`);
}
