/** Kafka's messages, against the bytes that Kafka's own code writes (scripts/KafkaBytes.java). */
import { describe, expect, test } from '@jest/globals';
import { concatBytes, fromHex, toHex } from '../../base/binary/bytes.ts';
import { fuzz } from '../testing/fuzz.ts';
import type { AnyKafkaApi } from './api.ts';
import { encodeResponse, encodingOf, readHeader, readRequest } from './frames.ts';
import { KAFKA_APIS } from './messages/index.ts';
import type { KafkaApiName } from './messages/index.ts';
import { encodeRequest, readResponse } from './clientFrames.ts';
import { SAMPLES, readSample } from './testing/samples.ts';
import { ITEM_COUNT_MAX, KafkaReader, KafkaWriter } from './wire.ts';

describe.each(Object.keys(KAFKA_APIS))('%s', (name) => {
  const messages = SAMPLES.filter((message) => message.name === name);

  test('is read and written as Kafka does it, in every version', () => {
    const written = messages.map((message) => {
      const api: AnyKafkaApi = KAFKA_APIS[message.name];
      const writer = new KafkaWriter(encodingOf(api, message.version));
      api[message.direction].write(writer, readSample(message));
      return toHex(concatBytes(writer.parts()));
    });
    expect(written).toEqual(messages.map(({ bytes }) => toHex(bytes)));
    const [first, last] = (KAFKA_APIS[name as KafkaApiName] as AnyKafkaApi).versions;
    expect(messages.length).toBe(2 * (last - first + 1));
  });
});

test('a message has the values that Kafka wrote, and defaults for what its version lacks', () => {
  const find = (version: number) =>
    readSample(SAMPLES.find((each) => each.name === 'InitProducerId' && each.version === version)!);
  expect(find(0)).toEqual({
    transactionalId: 'text1',
    transactionTimeoutMs: 65_538,
    producerId: -1,
    producerEpoch: -1,
    enable2Pc: false,
    keepPreparedTxn: false,
  });
  expect(find(4)).toMatchObject({ producerId: 2 ** 33 + 3, producerEpoch: 260 });
});

test('tagged fields that are not known are skipped', () => {
  const { DeleteGroups } = KAFKA_APIS;
  const bytes = fromHex('02' + '0267' + '01' + '63' + '03' + 'aabbcc');
  const reader = new KafkaReader(bytes, { version: 2, isFlexible: true });
  expect(DeleteGroups.request.read(reader)).toEqual({ groupsNames: ['g'] });
  expect(reader.remaining).toBe(0);
});

test('a message that announces too many items is rejected', () => {
  const { DeleteGroups } = KAFKA_APIS;
  const read = (count: number): unknown => {
    const writer = new KafkaWriter({ version: 2, isFlexible: true });
    writer.count(count);
    writer.raw(new Uint8Array(count + 1).fill(1, 0, count)); // empty texts, and no tagged fields
    const reader = new KafkaReader(concatBytes(writer.parts()), writer.encoding);
    return DeleteGroups.request.read(reader).groupsNames.length;
  };
  expect(read(ITEM_COUNT_MAX)).toBe(ITEM_COUNT_MAX);
  expect(() => read(ITEM_COUNT_MAX + 1)).toThrow('there are over 200000 items');
});

test('a string that no plain response could repeat is rejected', () => {
  const read = (length: number): unknown => {
    const writer = new KafkaWriter({ version: 2, isFlexible: true });
    writer.text('x'.repeat(length));
    return new KafkaReader(concatBytes(writer.parts()), writer.encoding).text()?.length;
  };
  expect(read(32_767)).toBe(32_767);
  expect(() => read(32_768)).toThrow('a string has over 32767 bytes');
});

test('request and response frames round-trip', () => {
  const { Metadata, ApiVersions } = KAFKA_APIS;
  for (const [api, version] of [
    [Metadata, 1],
    [Metadata, 9],
    [ApiVersions, 3],
  ] as const) {
    const sent = { version, correlationId: 7 };
    const [header, reader] = readHeader(encodeRequest(api, sent, {}).subarray(4));
    expect(header).toEqual({ key: api.key, ...sent, clientId: expect.any(String) });
    readRequest(reader, api, version);
    const frame = concatBytes(encodeResponse(api as AnyKafkaApi, sent, {}));
    expect(new KafkaReader(frame, encodingOf(api, 0)).int32()).toBe(frame.length - 4);
    expect(readResponse(api as AnyKafkaApi, version, frame.subarray(4)).correlationId).toBe(7);
  }
});

test('requests survive damage', () => {
  const requests = SAMPLES.filter(({ direction }) => direction === 'request');
  const frames = requests.map(({ name, version, bytes }) => {
    const writer = new KafkaWriter({ version, isFlexible: false });
    writer.int16(KAFKA_APIS[name].key);
    writer.int16(version);
    writer.int32(1);
    writer.text('test');
    if (encodingOf(KAFKA_APIS[name], version).isFlexible) writer.uvarint(0);
    writer.raw(bytes);
    return concatBytes(writer.parts());
  });
  const byKey = new Map<number, AnyKafkaApi>(
    Object.values(KAFKA_APIS).map((api) => [api.key, api]),
  );
  fuzz(18, frames, (frame) => {
    const [{ key, version }, reader] = readHeader(frame);
    const api = byKey.get(key);
    if (api !== undefined) readRequest(reader, api, version);
  });
});
