/** Requests and responses of queues, for the tests of their codecs. */
import * as fc from 'fast-check';

const count = fc.nat(Number.MAX_SAFE_INTEGER);
const u32 = fc.nat(2 ** 32 - 1);
const name = fc.stringMatching(/^[A-Za-z0-9_-][A-Za-z0-9._-]{0,20}$/);
const empty = fc.constant({});

export const QUEUE_SAMPLES = {
  Receive: [
    fc.record({
      group: name,
      topic: name,
      maxRecords: u32,
      maxWaitMs: u32,
      mayCreate: fc.boolean(),
      freeSlots: u32,
    }),
    fc.record({
      lockId: name,
      lockDurationMs: u32,
      nodeId: u32,
      lacksSlots: fc.boolean(),
      mayPostpone: fc.boolean(),
      deliveries: fc.array(
        fc.record({
          partition: u32,
          ranges: fc.array(fc.record({ from: count, count: u32, deliveryCount: fc.nat(1000) })),
          batches: fc.uint8Array(),
        }),
      ),
    }),
  ],
  Acknowledge: [
    fc.record({
      group: name,
      topic: name,
      partition: u32,
      acks: fc.array(
        fc.record({
          lockId: name,
          from: count,
          count: u32,
          outcome: fc.constantFrom('accept', 'release', 'reject', 'renew', 'return'),
          reason: name,
          delayMs: u32,
        }),
      ),
      mayLinger: fc.boolean(),
    }),
    fc.record({ lockDurationMs: u32, lost: fc.array(u32) }),
  ],
  ListQueues: [empty, fc.record({ groups: fc.array(name) })],
  DescribeQueue: [
    fc.record({ group: name }),
    fc.record({
      configs: fc.array(fc.record({ name, value: name, isDefault: fc.boolean() })),
      partitions: fc.array(
        fc.record({
          topic: name,
          partition: u32,
          startOffset: count,
          backlog: fc.option(count),
          locked: u32,
          retrying: u32,
          awaitingDeadLetter: u32,
          failed: count,
          redrivable: u32,
          ready: fc.option(u32),
          waiting: u32,
          blockedKeys: u32,
          overdueMs: u32,
          runningMs: u32,
          oldestAgeMs: fc.option(count),
        }),
      ),
    }),
  ],
  AlterGroupConfigs: [
    fc.record({
      group: name,
      changes: fc.array(fc.record({ name, value: fc.option(name) })),
      isOfWorker: fc.boolean(),
    }),
    fc.record({
      conflicts: fc.array(fc.record({ name, value: fc.option(name), isKept: fc.boolean() })),
    }),
  ],
  ResetQueue: [
    fc.record({
      group: name,
      topic: name,
      starts: fc.array(fc.record({ partition: u32, offset: count })),
    }),
    empty,
  ],
  ListFailed: [
    fc.record({ group: name, skip: u32 }),
    fc.record({
      total: u32,
      records: fc.array(
        fc.record({
          topic: name,
          partition: u32,
          offset: count,
          deliveryCount: fc.nat(1000),
          failedAtMs: count,
          reason: name,
          key: fc.option(name),
        }),
      ),
    }),
  ],
  ResolveFailed: [
    fc.record({ group: name, action: fc.constantFrom('redrive', 'discard') }),
    fc.record({ redriven: u32, discarded: u32, left: u32 }),
  ],
  ListJobs: [
    fc.record({ group: name, state: fc.constantFrom('running', 'retrying', 'scheduled') }),
    fc.record({
      total: u32,
      jobs: fc.array(
        fc.record({
          topic: name,
          partition: u32,
          offset: u32,
          key: fc.option(name),
          deliveryCount: fc.nat(1000),
          atMs: u32,
          worker: name,
          error: name,
        }),
      ),
    }),
  ],
  FailJob: [
    fc.record({ group: name, topic: name, partition: u32, offset: u32, reason: name }),
    fc.record({ withinMs: u32 }),
  ],
  MarkLetters: [
    fc.record({
      group: name,
      topic: name,
      partitions: fc.array(
        fc.record({ partition: u32, spans: fc.array(fc.record({ from: count, to: count })) }),
      ),
    }),
    fc.record({
      keepsGaps: fc.boolean(),
      marks: fc.array(fc.record({ partition: u32, offset: count, text: name })),
    }),
  ],
  DeleteQueue: [fc.record({ group: name }), empty],
} as const;
