import { expect, test } from '@jest/globals';
import { ClientQuirks } from './clientQuirks.ts';
import { QUIRK_ROWS } from './quirkTable.ts';

const HEADER = { key: 0, version: 3, correlationId: 0, clientId: 'billing' };

function introduce(quirks: ClientQuirks, clientSoftwareName: string, clientId = 'billing'): void {
  const request = { clientSoftwareName, clientSoftwareVersion: '1.0' };
  quirks.noteRequest('ApiVersions', { ...HEADER, clientId }, request);
}

function listQuirks(quirks: ClientQuirks): string[] {
  return QUIRK_ROWS.map(([quirk]) => quirk).filter((quirk) => quirks.has(quirk));
}

const OF_STREAMS = ['followsRejection', 'overtakesForwardedBatches'];
const OF_LIBRDKAFKA = ['followsRejection', 'followsAnnouncement', 'deadlocksOnDeadLeader'];

test.each([
  ['apache-kafka-java', 'billing', ['commitsBeforeRecords', ...OF_STREAMS]],
  ['apache-kafka-java', 'app-StreamThread-1-producer', OF_STREAMS],
  ['librdkafka', 'billing', OF_LIBRDKAFKA],
  ['confluent-kafka-python', 'billing', OF_LIBRDKAFKA],
  ['kafka-python', 'billing', ['commitsBeforeRecords']],
  ['kgo', 'billing', []],
  ['', 'billing', []],
])('the quirks of "%s" with the client id %s', (name, clientId, expected) => {
  const quirks = new ClientQuirks();
  introduce(quirks, name, clientId);
  expect(listQuirks(quirks)).toEqual(expected);
});

test('a client is recognized when it repeats an ApiVersions request that was too new', () => {
  const quirks = new ClientQuirks();
  quirks.noteRequest('ApiVersions', HEADER, null);
  introduce(quirks, 'librdkafka');
  expect(listQuirks(quirks)).toEqual(OF_LIBRDKAFKA);
});

test('a connection keeps the library that it has shown first', () => {
  const quirks = new ClientQuirks();
  introduce(quirks, 'librdkafka');
  introduce(quirks, 'kafka-python');
  expect(listQuirks(quirks)).toEqual(OF_LIBRDKAFKA);
});

test('a client with an unknown name is not taken for kafka-python by its client id', () => {
  const quirks = new ClientQuirks();
  introduce(quirks, 'kgo');
  quirks.noteRequest('EndTxn', { ...HEADER, clientId: 'kafka-python-1' }, {});
  expect(listQuirks(quirks)).toEqual([]);
});
