/** Raw requests of a transactional producer, in both versions of KIP-890. */
import { waitFor } from '../../../scripts/tools/wait.ts';
import { transactionalBatchOf } from '../batches.ts';
import { errorsIn } from './normalize.ts';
import { readLog } from './readLog.ts';
import type { Scenario } from './scenario.ts';
import { TIMEOUT_MS, scripted } from './session.ts';
import type { Session } from './session.ts';

const TRANSACTIONAL_KEY = 1;

/** Its transactional id, its topic and its group are all `session.prefix`. */
class Transactor {
  readonly #session: Session;
  #isVersion2: boolean;
  #producer = { producerId: -1, producerEpoch: -1 };
  #sequence = 0;

  constructor(session: Session, version: number) {
    this.#session = session;
    this.#isVersion2 = version === 2;
  }

  get #claim(): { transactionalId: string; producerId: number; producerEpoch: number } {
    return { transactionalId: this.#session.prefix, ...this.#producer };
  }

  async init(transactionTimeoutMs = TIMEOUT_MS): Promise<void> {
    const request = { transactionalId: this.#session.prefix, transactionTimeoutMs };
    const call = { version: 5, view: errorsIn };
    this.#adopt(await this.#session.observe('InitProducerId', request, call));
  }

  async send(value: string): Promise<void> {
    if (!this.#isVersion2) await this.add(this.#session.prefix);
    await this.produce(value);
  }

  async add(name: string): Promise<void> {
    const request = {
      v3AndBelowTransactionalId: this.#session.prefix,
      v3AndBelowProducerId: this.#producer.producerId,
      v3AndBelowProducerEpoch: this.#producer.producerEpoch,
      v3AndBelowTopics: [{ name, partitions: [0] }],
    };
    await this.#session.observe('AddPartitionsToTxn', request, { version: 3, shown: name });
  }

  async produce(value: string): Promise<void> {
    const { prefix } = this.#session;
    const producer = { ...this.#producer, baseSequence: this.#sequence };
    const records = transactionalBatchOf([{ timestampMs: 1, value }], producer);
    const topicData = [{ name: prefix, partitionData: [{ index: 0, records }] }];
    const request = { transactionalId: prefix, acks: -1, timeoutMs: TIMEOUT_MS, topicData };
    const call = { version: this.#isVersion2 ? 12 : 11, shown: value, writes: true };
    const response = await this.#session.observe('Produce', request, call);
    if (errorsIn(response).length === 0) this.#sequence += 1;
  }

  async sendOffset(committedOffset: number): Promise<void> {
    const group = this.#session.prefix;
    const claim = { ...this.#claim, groupId: group };
    const call = { shown: committedOffset, group };
    if (!this.#isVersion2)
      await this.#session.observe('AddOffsetsToTxn', claim, { ...call, version: 3 });
    const topics = [{ name: group, partitions: [{ partitionIndex: 0, committedOffset }] }];
    const version = this.#isVersion2 ? 5 : 3;
    await this.#session.observe('TxnOffsetCommit', { ...claim, topics }, { ...call, version });
  }

  /** @param isLost - The producer does not get the response. */
  async end(outcome: 'commit' | 'abort', isLost = false): Promise<void> {
    const request = { ...this.#claim, committed: outcome === 'commit' };
    const call = { version: this.#isVersion2 ? 5 : 3, shown: outcome, view: errorsIn };
    const response = await this.#session.observe('EndTxn', request, call);
    if (!isLost) this.#adopt(response);
    await reaches(this.#session, /^(?!Prepare)/);
  }

  /**
   * Continues as the producer that Flink makes from a checkpoint, which never learns of version 2.
   */
  resume(): void {
    this.#isVersion2 = false;
  }

  #adopt(response: { errorCode: number; producerId: number; producerEpoch: number }): void {
    if (response.errorCode !== 0 || response.producerId < 0) return;
    this.#producer = { producerId: response.producerId, producerEpoch: response.producerEpoch };
    this.#sequence = 0;
  }
}

async function reaches(session: Session, state: RegExp): Promise<void> {
  await waitFor(`the transaction is ${String(state)}`, TIMEOUT_MS, async () => {
    const found = await session.send('DescribeTransactions', {
      transactionalIds: [session.prefix],
    });
    return state.test(found.transactionStates[0]?.transactionState ?? '');
  });
}

/** Observes what consumers and administrators see. */
async function look(session: Session, when: string): Promise<void> {
  const { prefix, target } = session;
  for (const isolationLevel of [0, 1]) {
    const { records, ...ends } = await readLog(session, prefix, isolationLevel);
    const result = { ...ends, records: records.map(({ offset, value }) => `${offset}:${value}`) };
    target.observe({ action: `read at isolation level ${isolationLevel} ${when}`, result });
  }
  const topics = [{ name: prefix, partitionIndexes: [0] }];
  const stable = { groupId: prefix, topics, requireStable: true };
  await session.observe('OffsetFetch', stable, { group: prefix, version: 7, shown: when });
  await session.observe(
    'DescribeTransactions',
    { transactionalIds: [prefix] },
    {
      shown: when,
      view: ({ transactionStates }) =>
        transactionStates.map((each) => ({
          state: each.transactionState,
          hasTopic: each.topics.some(({ topic }) => topic === prefix),
        })),
    },
  );
  await session.observe(
    'DescribeProducers',
    { topics },
    {
      shown: when,
      view: ({ topics: [topic] }) =>
        topic?.partitions[0]?.activeProducers.map((each) => each.currentTxnStartOffset),
    },
  );
}

type Script = (session: Session, begin: () => Promise<Transactor>) => Promise<void>;

const SCRIPTS: Readonly<Record<string, Script>> = {
  async outcomes(session, begin) {
    const producer = await begin();
    for (const [index, outcome] of (['commit', 'abort', 'commit'] as const).entries()) {
      await producer.send(`${outcome}-a`);
      await producer.send(`${outcome}-b`);
      await producer.sendOffset(index + 1);
      await look(session, `before ${outcome} ${index}`);
      await producer.end(outcome);
      await look(session, `after ${outcome} ${index}`);
    }
  },
  async fencing(session, begin) {
    const zombie = await begin();
    await zombie.send('aborted');
    const successor = await begin();
    await reaches(session, /^(?!Prepare)/);
    await zombie.send('fenced');
    await zombie.sendOffset(1);
    await zombie.end('commit');
    await successor.send('committed');
    await successor.end('commit');
    await look(session, 'at the end');
  },
  async retries(session, begin) {
    const producer = await begin();
    await producer.end('commit');
    await producer.add('no-such-topic');
    await producer.send('once');
    await producer.end('commit', true);
    await producer.end('abort', true);
    await producer.end('commit');
    // Only in version 2 does a batch open a transaction.
    await producer.produce('unannounced');
    await look(session, 'at the end');
  },
  async resumed(session, begin) {
    const producer = await begin();
    await producer.send('once');
    producer.resume();
    await producer.end('commit');
    await producer.end('commit');
    await look(session, 'at the end');
  },
  async timeout(session, begin) {
    const producer = await begin();
    await producer.init(2 ** 30);
    await producer.init(3000);
    await producer.send('expired');
    await reaches(session, /^CompleteAbort$/);
    await producer.end('commit');
    await look(session, 'at the end');
  },
};

export const TRANSACTION_SCENARIOS: readonly Scenario[] = [1, 2].flatMap((version) =>
  Object.entries(SCRIPTS).map(([name, script]) =>
    scripted(`transactions-v${version}-${name}`, (session) =>
      script(session, async () => {
        const key = { key: session.prefix, keyType: TRANSACTIONAL_KEY };
        await session.send('FindCoordinator', key, { version: 3 });
        const producer = new Transactor(session, version);
        await producer.init();
        return producer;
      }),
    ),
  ),
);
