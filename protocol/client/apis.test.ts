import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { OPERATIONS, RESOURCES } from '../../base/access/access.ts';
import { concatBytes, encodeUtf8, toHex } from '../../base/binary/bytes.ts';
import { WalrusError } from '../../base/errors.ts';
import type { ErrorCode } from '../../base/errors.ts';
import { ERROR_CODES } from '../../base/errors.ts';
import { NUMERIC_CONFIG_NAMES } from '../../base/configs/storedConfigs.ts';
import { effort } from '../../base/testing/effort.ts';
import { QUOTA_NAMES } from '../../base/access/quotas.ts';
import { nodeId, offset, segmentId } from '../../base/units.ts';
import { fuzz } from '../testing/fuzz.ts';
import type { ApiName } from './apis.ts';
import { APIS, apiNameOf, checkVersion, spokenVersions } from './apis.ts';
import type { AnyApi } from './codec.ts';
import {
  REQUEST_HEADER_BYTES,
  RESPONSE_HEADER_BYTES,
  correlationIdOf,
  decodeRequest,
  decodeRequestHeader,
  decodeResponse,
  encodeFailure,
  encodeRequest,
  encodeResponse,
} from './frames.ts';
import { CLIENT_SAMPLES } from '../testing/clientSamples.ts';
import { MIRROR_SAMPLES } from '../testing/mirrorSamples.ts';
import { QUEUE_SAMPLES } from '../testing/queueSamples.ts';

fc.configureGlobal({ ...fc.readConfigureGlobal(), numRuns: effort(30, 100) });

const count = fc.nat(Number.MAX_SAFE_INTEGER);
const u32 = fc.nat(2 ** 32 - 1);
const u8 = fc.nat(255);
const text = fc.string({ unit: 'grapheme' });
const name = fc.stringMatching(/^[A-Za-z0-9_-][A-Za-z0-9._-]{0,20}$/);
const anOffset = count.map(offset);
const node = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }).map(nodeId);
const segment = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }).map(segmentId);
const bytes = fc.uint8Array({ maxLength: 200 });
const hex = fc.stringMatching(/^[0-9a-f]{32}$/);
const empty = fc.constant({});

function maybe<T>(value: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> {
  return fc.option(value, { nil: undefined });
}

function list<T>(value: fc.Arbitrary<T>): fc.Arbitrary<T[]> {
  return fc.array(value, { maxLength: 4 });
}

/** Some configs or quotas, in the order of their declaration. */
function namedValues(
  value: fc.Arbitrary<number | null>,
  names: readonly string[] = NUMERIC_CONFIG_NAMES,
): fc.Arbitrary<object> {
  const named = names.map((each) => [each, value] as const);
  return fc.record(Object.fromEntries(named), { requiredKeys: [], noNullPrototype: true });
}

const topicPartition = { topic: name, partition: u32 };
const lostRanges = list(
  fc.record({
    ...topicPartition,
    segmentId: segment,
    from: anOffset,
    to: fc.option(anOffset),
    obstacle: fc.option(text),
  }),
);
const share = list(fc.record(topicPartition));
const groupMember = fc.record({ memberId: text, clientName: text, address: text, reads: share });
const place = fc.record({ nodeId: node, diskId: hex });
const lossy = fc.record({ from: anOffset, to: anOffset });
const failure = fc
  .record({
    code: fc.constantFrom(...(Object.keys(ERROR_CODES) as ErrorCode[])),
    message: text,
    details: fc.dictionary(
      fc.stringMatching(/^[a-zA-Z]{1,9}$/),
      fc.oneof(
        text,
        fc.boolean(),
        fc.double({ noNaN: true }).filter((n) => !Object.is(n, -0)),
      ),
      { maxKeys: 4, noNullPrototype: true },
    ),
  })
  .map(({ code, message, details }) => new WalrusError(code, message, { details }));

const segmentDescription = fc.record({
  segmentId: segment,
  state: fc.constantFrom('OPEN', 'RECOVERING', 'SEALED', 'DELETED'),
  baseOffset: anOffset,
  endOffset: maybe(anOffset),
  epoch: count,
  leader: place,
  ensemble: list(place),
  damagedNodes: list(node),
  digest: maybe(fc.stringMatching(/^[0-9a-f]{16}$/)),
  isUnderReplicated: fc.boolean(),
  lossy: maybe(lossy),
  openedAtMs: count,
  sealedAtMs: maybe(count),
});

const positionLag = fc.record(
  {
    topic: name,
    partition: u32,
    offset: anOffset,
    logStartOffset: anOffset,
    isBelowStart: fc.boolean(),
    endOffset: anOffset,
    lag: count,
    behindMs: count,
    unmovedMs: count,
    isAbandoned: fc.boolean(),
  },
  { requiredKeys: ['topic', 'partition', 'offset', 'logStartOffset', 'isBelowStart'] },
);

const someBytes = fc.uint8Array({ maxLength: 64 });
const verifier = fc.record({
  salt: someBytes,
  iterations: u32,
  storedKey: someBytes,
  serverKey: someBytes,
});
const rule = fc.record({
  principal: text,
  resource: fc.constantFrom(...RESOURCES),
  pattern: fc.constantFrom('literal', 'prefix'),
  name: text,
  operation: fc.constantFrom(...OPERATIONS),
  effect: fc.constantFrom('allow', 'deny'),
});

const producerFields = { producerId: count, producerEpoch: u8 };
const producer = fc.record(producerFields);
const claim = fc.record({ transactionalId: text, ...producerFields });
const transaction = fc.record({
  transactionalId: text,
  ...producerFields,
  state: fc.constantFrom('Empty', 'Ongoing', 'PrepareAbort', 'CompleteCommit'),
  timeoutMs: u32,
  startedAtMs: fc.option(count),
  partitions: share,
});

/** A generator of requests and one of responses for each api. */
const SAMPLES: Record<ApiName, readonly [fc.Arbitrary<object>, fc.Arbitrary<object>]> = {
  Authenticate: [
    fc.record({ mechanism: text, message: bytes }),
    fc.record({ message: bytes, isDone: fc.boolean() }),
  ],
  Handshake: [
    fc.record({ clientName: text, clientVersion: text }),
    fc.record({
      clusterId: hex,
      nodeId: node,
      softwareVersion: text,
      apis: list(fc.record({ apiKey: u8, minVersion: u8, maxVersion: u8 })),
      maxFrameBytes: u32,
      maxBatchBytes: u32,
    }),
  ],
  Metadata: [
    fc.record({ topics: maybe(list(name)) }),
    fc.record({
      metadataEpoch: count,
      metadataLeader: maybe(node),
      nodes: list(
        fc.record({ nodeId: node, clientAddress: text, zone: text, isAlive: fc.boolean() }),
      ),
      topics: list(
        fc.record({
          name,
          topicId: count,
          replicas: u8,
          ackQuorum: u8,
          partitions: list(
            fc.record({
              partition: u32,
              leader: maybe(node),
              segmentId: segment,
              logStartOffset: anOffset,
            }),
          ),
        }),
      ),
    }),
  ],
  CreateTopic: [
    fc.record({
      name,
      partitions: u32.map((n) => Math.max(n, 1)),
      replicas: maybe(u8),
      ackQuorum: maybe(u8),
      ifNotExists: fc.boolean(),
      configs: maybe(namedValues(count)),
    }),
    fc.record({ topicId: count, isNew: fc.boolean() }),
  ],
  DeleteTopic: [fc.record({ name }), empty],
  ...QUEUE_SAMPLES,
  ReadReplicas: [
    fc.record({ topic: name, zone: name }),
    fc.record({ nodeIds: fc.array(fc.option(node, { nil: undefined })) }),
  ],
  AwaitTopic: [fc.record({ topic: name, metadataEpoch: count, maxWaitMs: u32 }), empty],
  InitProducer: [empty, fc.record({ producerId: count, producerEpoch: fc.nat(65535) })],
  Produce: [
    fc.record({
      ...topicPartition,
      acks: fc.constantFrom('leader', 'quorum', 'all'),
      timeoutMs: u32,
      batches: bytes,
    }),
    fc.record({
      batches: list(fc.record({ baseOffset: anOffset, isDuplicate: fc.boolean() })),
      logStartOffset: anOffset,
    }),
  ],
  Fetch: [
    fc.record({
      maxWaitMs: u32,
      minBytes: u32,
      maxBytes: u32,
      partitions: list(fc.record({ ...topicPartition, offset: anOffset })),
      readsUncommitted: fc.boolean(),
    }),
    fc.record({
      results: list(
        fc.oneof(
          failure,
          fc.record({
            highWatermark: anOffset,
            logStartOffset: anOffset,
            nextOffset: anOffset,
            batches: bytes,
          }),
        ),
      ),
    }),
  ],
  ListOffsets: [
    fc.record({
      ...topicPartition,
      at: fc.oneof(
        fc.record({ type: fc.constantFrom('earliest', 'latest') }),
        fc.record({ type: fc.constant('time'), timestampMs: count }),
      ),
    }),
    fc.record({ offset: anOffset }),
  ],
  CommitPositions: [
    fc.record({
      group: name,
      unchangedSince: maybe(count),
      offsets: list(fc.record({ ...topicPartition, offset: anOffset })),
    }),
    fc.record({ metadataEpoch: count }),
  ],
  JoinGroup: [
    fc.record({
      group: name,
      memberId: text,
      clientName: text,
      sessionTimeoutMs: fc.integer({ min: 1000, max: 1_800_000 }),
      topics: list(fc.record({ topic: name, partitionsCount: u32 })),
      reading: share,
    }),
    fc.record({ memberId: text, joined: maybe(fc.record({ generation: u32, share })) }),
  ],
  Heartbeat: [
    fc.record({
      group: name,
      memberId: text,
      generation: u32,
      offsets: list(fc.record({ ...topicPartition, offset: anOffset })),
    }),
    fc.record({ isSaved: fc.boolean(), mustJoin: fc.boolean() }),
  ],
  InitTransactions: [
    fc.record({ transactionalId: text, timeoutMs: u32, producer: fc.option(producer) }),
    producer,
  ],
  ProduceInTransaction: [
    fc.record({
      claim,
      mayEnlistLate: fc.boolean(),
      ...topicPartition,
      acks: fc.constant('all'),
      timeoutMs: u32,
      batches: bytes,
    }),
    fc.record({
      batches: list(fc.record({ baseOffset: anOffset, isDuplicate: fc.boolean() })),
      logStartOffset: anOffset,
    }),
  ],
  StageOffsets: [
    fc.record({
      claim,
      group: name,
      member: fc.option(fc.record({ memberId: text, generation: u32 })),
      offsets: list(fc.record({ ...topicPartition, offset: anOffset })),
    }),
    fc.record({ isStaged: fc.boolean() }),
  ],
  CommitTransaction: [
    fc
      .tuple(claim, list(fc.record({ ...topicPartition, firstOffset: anOffset })))
      .map(([each, written]) => ({ ...each, written })),
    producer,
  ],
  StableOffset: [
    fc.record(topicPartition),
    fc.record({ stableOffset: anOffset, highWatermark: anOffset }),
  ],
  ListTransactions: [
    fc.record({ includesIdle: fc.boolean() }),
    fc.record({ transactions: list(transaction) }),
  ],
  DescribeTransaction: [fc.record({ transactionalId: text }), transaction],
  AbortTransaction: [fc.record({ transactionalId: text }), fc.record({ wasOpen: fc.boolean() })],
  LeaveGroup: [fc.record({ group: name, memberId: text }), empty],
  FetchPositions: [
    fc.record({ group: name, partitions: maybe(list(fc.record(topicPartition))) }),
    fc.record({
      metadataEpoch: count,
      offsets: list(fc.record({ ...topicPartition, offset: maybe(anOffset) })),
    }),
  ],
  DeleteGroup: [fc.record({ group: name }), empty],
  DeleteEmptyGroup: [fc.record({ group: name }), empty],
  ListGroups: [empty, fc.record({ groups: list(name) })],
  DescribeTopic: [
    fc.record({ topic: name }),
    fc.record({
      name,
      topicId: count,
      replicas: u8,
      ackQuorum: u8,
      createdAtMs: count,
      partitions: list(
        fc.record({
          partition: u32,
          logStartOffset: anOffset,
          segments: list(segmentDescription),
        }),
      ),
    }),
  ],
  DecommissionNode: [fc.record({ nodeId: node, isLeaving: fc.boolean() }), empty],
  DescribeNodes: [
    empty,
    fc.record({
      nodes: list(
        fc.record({
          nodeId: node,
          clientAddress: text,
          zone: text,
          version: text,
          isAlive: fc.boolean(),
          isVoter: fc.boolean(),
          usedBytes: maybe(count),
          freeBytes: maybe(count),
          ledSegments: u32,
          copies: u32,
          departure: maybe(
            fc.record({
              sinceMs: count,
              openCopies: u32,
              copies: u32,
              deletions: u32,
              remainingMs: maybe(count),
              problem: text,
            }),
          ),
        }),
      ),
      movingCopies: u32,
    }),
  ],
  DescribeCluster: [
    empty,
    fc.record({
      clusterId: hex,
      metadataEpoch: count,
      nodes: list(
        fc.record({
          nodeId: node,
          diskId: hex,
          clientAddress: text,
          peerAddress: text,
          httpAddress: text,
          zone: text,
          version: text,
          isAlive: fc.boolean(),
        }),
      ),
      disks: list(
        fc.record({
          diskId: hex,
          nodeId: node,
          bootEpoch: count,
          state: fc.constantFrom('REGISTERED', 'LOST'),
        }),
      ),
      raft: fc.record({
        term: count,
        leader: maybe(node),
        commitIndex: count,
        lastApplied: count,
        voters: list(place),
        learners: list(place),
      }),
    }),
  ],
  SealUnclean: [
    fc.record({ segmentId: segment, confirmedEnd: maybe(anOffset) }),
    fc.record({ endOffset: anOffset, lossy: maybe(lossy) }),
  ],
  GetNext: [
    fc.record({ topic: name }),
    fc.record({ record: maybe(fc.record({ partition: u32, offset: anOffset, value: bytes })) }),
  ],
  DeleteRecords: [
    fc.record({ ...topicPartition, beforeOffset: anOffset }),
    fc.record({ logStartOffset: anOffset }),
  ],
  ListLostRecords: [
    fc.record({ topic: fc.option(name), ignoreBackup: fc.boolean() }),
    fc.record({ ranges: lostRanges }),
  ],
  Ping: [fc.constant({}), fc.record({ isUnwell: fc.boolean() })],
  AcceptLoss: [
    fc.record({ ranges: lostRanges, ignoreBackup: fc.boolean() }),
    fc.record({ ranges: lostRanges }),
  ],
  AcceptLossWithGap: [
    fc.record({ ranges: lostRanges, ignoreBackup: fc.boolean(), offsetGap: count }),
    fc.record({ ranges: lostRanges }),
  ],
  MarkDiskLost: [
    fc.record({ diskId: hex, confirm: fc.boolean() }),
    fc.record({ nodeId: node, isLost: fc.boolean(), segments: u32, blocked: u32 }),
  ],
  ...CLIENT_SAMPLES,
  ...MIRROR_SAMPLES,
  ListConsumers: [
    fc.record({ topic: name, skip: u32 }),
    fc.record({
      total: u32,
      consumers: list(
        fc.record({
          name: text,
          type: fc.constantFrom('group', 'queue'),
          memberCount: fc.option(u32),
          lag: fc.option(count),
          behindMs: fc.option(count),
          isAbandoned: fc.boolean(),
        }),
      ),
    }),
  ],
  DescribeGroup: [
    fc.record({ group: fc.oneof(name, fc.constant('$text')) }),
    fc.record({ offsets: list(positionLag), members: maybe(list(groupMember)) }),
  ],
  TransferLeadership: [fc.record({ nodeId: maybe(node) }), fc.record({ nodeId: node })],
  PutUser: [fc.record({ name: text, sha256: verifier, sha512: verifier }), empty],
  DeleteUser: [fc.record({ name: text }), empty],
  ListUsers: [empty, fc.record({ users: list(text) })],
  AlterRules: [fc.record({ remove: list(rule), add: list(rule) }), empty],
  ListRules: [empty, fc.record({ acls: list(rule) })],
  AlterUserLimits: [
    fc.record({ principal: text, changes: namedValues(fc.option(count), QUOTA_NAMES) }),
    empty,
  ],
  CallSchemaRegistry: [
    fc.record({ method: text, url: text, body: text }),
    fc.record({ status: fc.nat(599), body: text }),
  ],
  SetStorageQuota: [fc.record({ prefix: text, limitBytes: count }), empty],
  ListStorageQuotas: [
    empty,
    fc.record({
      quotas: list(
        fc.record({ prefix: text, limitBytes: count, usedBytes: count, isFull: fc.boolean() }),
      ),
    }),
  ],
  ListUserLimits: [
    empty,
    fc.record({
      users: list(fc.record({ principal: text, quotas: namedValues(count, QUOTA_NAMES) })),
    }),
  ],
  DescribeRemoteLogs: [
    fc.record({ topic: name }),
    fc.record({
      partitions: fc.array(
        fc.record({
          partition: u32,
          logStartOffset: anOffset,
          localStart: anOffset,
          uploadedTo: anOffset,
          remoteBytes: u32,
        }),
      ),
    }),
  ],
  VerifyRemoteLog: [
    fc.record({ topic: name, partition: u32, from: anOffset }),
    fc.record({
      nextOffset: fc.option(anOffset),
      sizeBytes: u32,
      damage: fc.option(fc.record({ from: u32, to: u32, key: text, message: text })),
    }),
  ],
  VerifySegment: [
    fc.record({ segmentId: segment, diskId: hex, from: anOffset }),
    fc.record({
      state: fc.constantFrom('SOUND', 'DAMAGED', 'INCOMPLETE', 'GONE'),
      nextOffset: anOffset,
      readBytes: u32,
      problem: text,
    }),
  ],
  AlterTopic: [
    fc.record({
      name: maybe(name),
      changes: namedValues(fc.option(count)),
      partitions: maybe(u32),
      protectsKeys: maybe(fc.boolean()),
    }),
    empty,
  ],
  DescribeSettings: [
    fc.record({ topic: maybe(name), wantsSizes: maybe(fc.boolean()) }),
    fc.record({
      settings: list(
        fc.record({
          name: fc.constantFrom(...NUMERIC_CONFIG_NAMES),
          value: count,
          source: fc.constantFrom('topic', 'default', 'built-in'),
        }),
      ),
      frameRecordBytes: count,
      sealedBytes: maybe(count),
      sizes: list(fc.record({ segmentId: fc.integer({ min: 1 }), sizeBytes: count })),
      configs: list(
        fc.record({ name: text, value: text, source: fc.constantFrom('topic', 'default') }),
      ),
    }),
  ],
};

const NAMES = Object.keys(APIS) as ApiName[];

/** What arrives: the parts of a frame joined, without the length, which is checked. */
function content(parts: readonly Uint8Array[]): Uint8Array {
  const frame = concatBytes(parts);
  expect(new DataView(frame.buffer).getUint32(0, true)).toBe(frame.length - 4);
  return frame.subarray(4);
}

/** Failures compare by what they say. */
function plain(value: unknown): unknown {
  return JSON.parse(
    JSON.stringify(value, (_key, item: unknown) =>
      item instanceof WalrusError
        ? { code: item.code, message: item.message, details: item.details, retry: item.retriable }
        : item,
    ),
  );
}

describe.each(NAMES)('%s', (apiName) => {
  const api: AnyApi = APIS[apiName];
  const [requests, responses] = SAMPLES[apiName];

  test('round-trips its request', async () => {
    await fc.assert(
      fc.property(requests, u32, (request, correlationId) => {
        const frame = content(encodeRequest(api, correlationId, request));
        const header = decodeRequestHeader(frame);
        expect(header).toEqual({ apiKey: api.apiKey, apiVersion: api.maxVersion, correlationId });
        expect(decodeRequest(frame, header)).toEqual({ name: apiName, request });
      }),
    );
  });

  test('round-trips its response', async () => {
    await fc.assert(
      fc.property(responses, u32, (response, correlationId) => {
        const frame = content(encodeResponse(api, correlationId, response));
        expect(correlationIdOf(frame)).toBe(correlationId);
        const decoded: unknown = decodeResponse(api, frame);
        expect(plain(decoded)).toEqual(plain(response));
        if (apiName !== 'Fetch') expect(decoded).toEqual(response);
      }),
    );
  });

  test('survives damaged requests and responses', async () => {
    const sent = (await fc.sample(requests, { numRuns: 30 })).map((request) =>
      content(encodeRequest(api, 7, request)),
    );
    fuzz(api.apiKey, sent, (frame) => {
      const header = decodeRequestHeader(frame);
      decodeRequest(frame, { ...header, apiKey: api.apiKey, apiVersion: api.maxVersion });
    });
    const answered = (await fc.sample(responses, { numRuns: 30 })).map((response) =>
      content(encodeResponse(api, 7, response)),
    );
    answered.push(
      content(encodeFailure(7, new WalrusError('CONFLICT', 'x', { details: { a: 1 } }))),
    );
    fuzz(100 + api.apiKey, answered, (frame): unknown => decodeResponse(api, frame));
  });
});

describe('frames', () => {
  test('match the golden bytes', () => {
    const request = encodeRequest(APIS.DeleteTopic, 0x01020304, { name: 'logs' });
    expect(toHex(concatBytes(request))).toBe(
      '10000000' + '0400' + '0000' + '04030201' + '04000000' + '6c6f6773',
    );
    expect(toHex(concatBytes(encodeResponse(APIS.DeleteTopic, 0x01020304, {})))).toBe(
      '06000000' + '04030201' + '0000',
    );
    const error = new WalrusError('OVERLOADED', 'no', { details: { n: 5 } });
    expect(toHex(concatBytes(encodeFailure(9, error)))).toBe(
      '1b000000' +
        '09000000' +
        '2300' +
        '02000000' +
        '6e6f' +
        '01000000' +
        '01000000' +
        '6e' +
        '01' +
        '01000000' +
        '35',
    );
    expect([REQUEST_HEADER_BYTES, RESPONSE_HEADER_BYTES]).toEqual([12, 10]);
  });

  test('carry batches without copying them, in both directions', () => {
    const batches = new Uint8Array(1000).fill(3);
    const parts = encodeRequest(APIS.Produce, 1, {
      topic: 't',
      partition: 0,
      acks: 'quorum',
      timeoutMs: 1,
      batches,
    });
    expect(parts.at(-1)).toBe(batches);
    const frame = content(parts);
    const decoded = decodeRequest(frame, decodeRequestHeader(frame));
    expect(decoded.name === 'Produce' && decoded.request.batches.buffer).toBe(frame.buffer);
    const result = {
      highWatermark: offset(1),
      logStartOffset: offset(0),
      nextOffset: offset(1),
      batches,
    };
    const answer = encodeResponse(APIS.Fetch, 1, { results: [result, result] });
    expect(answer.slice(1)).toEqual([batches, batches]);
    expect(answer[2]).toBe(batches);
  });

  test('carry failures with their details', async () => {
    await fc.assert(
      fc.property(failure, (error) => {
        const frame = content(encodeFailure(3, error));
        expect(plain(decodeResponse(APIS.Produce, frame))).toEqual(plain(error));
      }),
    );
  });

  test('with an error number of a later version keep its message', () => {
    const frame = content(encodeFailure(3, new WalrusError('CONFLICT', 'try later')));
    new DataView(frame.buffer, frame.byteOffset).setUint16(4, 60_000, true);
    expect(plain(decodeResponse(APIS.Produce, frame))).toEqual({
      code: 'UNSUPPORTED_VERSION',
      message: 'The peer returned error 60000, which this version does not know: try later',
      details: { errorNumber: 60_000 },
      retry: false,
    });
  });

  test('of unknown keys and versions are rejected, listing the supported ones', () => {
    const frame = content(encodeRequest(APIS.ListGroups, 1, {}));
    const header = decodeRequestHeader(frame);
    expect(() => decodeRequest(frame, { ...header, apiKey: 999 })).toThrow(
      'Cannot serve a request with the key 999: this version does not know it',
    );
    expect(() => decodeRequest(frame, { ...header, apiVersion: 2 })).toThrow(
      'Cannot serve ListGroups in version 2: this node speaks 1 to 1',
    );
    expect(() => checkVersion({ ...APIS.Fetch, minVersion: 2, maxVersion: 4 }, 1)).toThrow(
      '2 to 4',
    );
  });

  test('with bytes left over are rejected', () => {
    const frame = concatBytes([content(encodeRequest(APIS.ListGroups, 1, {})), encodeUtf8('x')]);
    expect(() => decodeRequest(frame, decodeRequestHeader(frame))).toThrow('1 bytes are left over');
  });
});

test('APIs have unique keys, are found by key, and are advertised in the handshake', () => {
  const keys = NAMES.map((apiName) => APIS[apiName].apiKey);
  expect(new Set(keys).size).toBe(keys.length);
  expect(keys.map(apiNameOf)).toEqual(NAMES);
  expect(NAMES.map((apiName) => APIS[apiName].name)).toEqual(NAMES);
  expect(spokenVersions().map((api) => api.apiKey)).toEqual(keys);
  expect(apiNameOf(0)).toBe(undefined);
});

test('invalid names and ids are rejected', () => {
  const request = (api: AnyApi, value: object) => {
    const frame = content(encodeRequest(api, 1, value));
    return () => decodeRequest(frame, decodeRequestHeader(frame));
  };
  expect(request(APIS.DeleteTopic, { name: 'a b' })).toThrow('Invalid topic name "a b"');
  expect(request(APIS.DeleteGroup, { group: '' })).toThrow(
    'the group name is invalid: it is empty',
  );
  expect(request(APIS.SealUnclean, { segmentId: 0, confirmedEnd: undefined })).toThrow(
    'a segment id is 0',
  );
  expect(request(APIS.CreateTopic, { name: 'a', partitions: 0, ifNotExists: true })).toThrow(
    'at least one partition',
  );
});
