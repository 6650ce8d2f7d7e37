import { expect, test } from '@jest/globals';
import { SERVED } from './handlers.ts';

/**
 * The last version of Kafka 4.1, where the declared messages have a later one that is not served.
 */
const OF_KAFKA_4_1: Readonly<Record<string, number>> = {
  ApiVersions: 4,
  DeleteGroups: 2,
  InitProducerId: 5,
  OffsetCommit: 9,
  OffsetFetch: 9,
  TxnOffsetCommit: 5,
};

test('every version of Kafka 4.1 is served, because a pinned client does not negotiate', () => {
  for (const { name, api, versions } of SERVED.values()) {
    const [first, last] = api.versions;
    expect([name, ...versions]).toEqual([name, first, OF_KAFKA_4_1[name] ?? last]);
  }
});
