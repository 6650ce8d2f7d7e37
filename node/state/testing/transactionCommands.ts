/** Random steps of transactions, for commandGenerator.ts. */
import { between, chance, pick } from '../../../base/system/random.ts';
import type { Random } from '../../../base/system/random.ts';
import { logIndex } from '../../../base/units.ts';
import type { Command } from '../commands.ts';
import type { IndexedMetadata } from '../mutableMetadata.ts';
import { currentNumberOf } from '../transactions.ts';
import type { TransactionalId } from '../transactions.ts';
import type { TransactionStep } from '../transactionSteps.ts';

interface StepMaterial {
  readonly random: Random;
  readonly state: IndexedMetadata;
}

/** The transactions of `new` own their epoch. */
const IDS = ['old', 'new', 'new'];

export function makeSteps(source: StepMaterial): Command {
  const steps = Array.from({ length: between(source.random, 1, 8) }, () => makeStep(source));
  return { type: 'Transact', steps, nowMs: source.state.lastApplied };
}

function makeStep(source: StepMaterial): TransactionStep {
  const { random, state } = source;
  const transactionalId = pick(random, IDS);
  const record = state.transactions.byId.get(transactionalId);
  if (record !== undefined && chance(random, 0.95)) return pick(random, stepsFor(source, record));
  const expectedAt = record?.initializedAt ?? logIndex(0);
  return { type: 'Init', transactionalId, expectedAt, producer: null, timeoutMs: 1000 };
}

function stepsFor({ random, state }: StepMaterial, record: TransactionalId): TransactionStep[] {
  const { transactionalId, producerId, producerEpoch, usedAtMs, decided } = record;
  const number = currentNumberOf(record);
  const claim = {
    transactionalId,
    producerId,
    producerEpoch,
    number: transactionalId === 'old' ? number : null,
  };
  const partitions = [...state.topics.values()]
    .filter(() => chance(random, 0.6))
    .map(({ name, topicId }) => ({ topic: name, topicId, partition: 0 }));
  const offsets = partitions.map((each) => ({ ...each, offset: 3, leaderEpoch: -1, text: '' }));
  const add = { type: 'Add', ...claim, partitions } as const;
  return [
    add,
    add,
    {
      type: 'Stage',
      ...claim,
      group: 'staged',
      offsets,
      unchangedSince: state.lastApplied,
      isByMember: false,
    },
    { type: 'End', ...claim, isCommitted: true },
    { type: 'End', ...claim, isCommitted: false },
    {
      type: 'Commit',
      ...claim,
      partitions: partitions.map((each) => ({ ...each, firstOffset: 0 })),
    },
    { type: 'Done', transactionalId, producerId, number: decided[0]?.number ?? 0, partitions },
    { type: 'Abort', transactionalId, producerId, number },
    { type: 'Expire', transactionalId, usedAtMs },
  ];
}
