/** Transactions in commands and snapshots. */
import {
  bool,
  field,
  list,
  nullable,
  struct,
  text,
  u16,
  u32,
  u64,
} from '../../../base/binary/fields.ts';
import type { Field } from '../../../base/binary/fields.ts';
import type { TransactionalId } from '../transactions.ts';
import type { StepOf, TransactionStep } from '../transactionSteps.ts';
import { I32, I64, LOG_INDEX } from './fields.ts';

const PRODUCER = { producerId: u64, producerEpoch: u16 } as const;
const PARTITION = { topic: text, topicId: u64, partition: u32 } as const;
const PARTITIONS = list(struct(PARTITION));
const OFFSET = { ...PARTITION, offset: I64, leaderEpoch: I32, text } as const;
const CLAIM = { transactionalId: text, ...PRODUCER, number: nullable(u32) } as const;
const NUMBERED = { transactionalId: text, producerId: u64, number: u32 } as const;

type StepType = TransactionStep['type'];

/** A step's type byte is its position here, from 1. Persisted: new ones go last. */
const STEP_FIELDS: { readonly [T in StepType]: Field<Omit<StepOf<T>, 'type'>> } = {
  Init: struct({
    transactionalId: text,
    expectedAt: LOG_INDEX,
    producer: nullable(struct(PRODUCER)),
    timeoutMs: u32,
  }),
  Add: struct({ ...CLAIM, partitions: PARTITIONS }),
  Stage: struct({
    ...CLAIM,
    group: text,
    offsets: list(struct(OFFSET)),
    unchangedSince: LOG_INDEX,
    isByMember: bool,
  }),
  End: struct({ ...CLAIM, isCommitted: bool }),
  Done: struct({ ...NUMBERED, partitions: PARTITIONS }),
  Abort: struct(NUMBERED),
  Expire: struct({ transactionalId: text, usedAtMs: u64 }),
  Commit: struct({
    ...CLAIM,
    partitions: list(struct({ topic: text, partition: u32, firstOffset: u64 })),
  }),
};
const STEP_TYPES = Object.keys(STEP_FIELDS) as StepType[];

function fieldsOf(type: StepType): Field<unknown> {
  return STEP_FIELDS[type];
}

export const STEP = field<TransactionStep>(
  `(u8 type: ${STEP_TYPES.map((type, at) => `${at + 1} ${type} ${STEP_FIELDS[type].layout}`).join('; ')})`,
  (writer, step) => fieldsOf(step.type).write(writer.u8(STEP_TYPES.indexOf(step.type) + 1), step),
  (reader) => {
    const number = reader.u8();
    const type = STEP_TYPES[number - 1] ?? reader.fail(`a step has type ${number}`);
    return { type, ...(fieldsOf(type).read(reader) as object) } as TransactionStep;
  },
);

const TRANSACTION = {
  ...PRODUCER,
  number: u32,
  startedAtMs: u64,
  ownsEpoch: bool,
  partitions: PARTITIONS,
} as const;

export const TRANSACTIONAL_ID: Field<TransactionalId> = struct({
  transactionalId: text,
  ...PRODUCER,
  previous: nullable(struct(PRODUCER)),
  timeoutMs: u32,
  initializedAt: LOG_INDEX,
  usedAtMs: u64,
  number: u32,
  wasCommitted: nullable(bool),
  open: nullable(
    struct({
      ...TRANSACTION,
      offsets: list(struct({ ...OFFSET, group: text, stagedAt: LOG_INDEX })),
    }),
  ),
  decided: list(struct({ ...TRANSACTION, isCommitted: bool })),
});
