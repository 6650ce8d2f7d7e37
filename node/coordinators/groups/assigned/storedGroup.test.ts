import { expect, test } from '@jest/globals';
import { fromHex, toHex } from '../../../../base/binary/bytes.ts';
import { decodeAssigned, encodeAssigned } from './storedGroup.ts';

/** Members version 3, as release 0.5.0 wrote them. */
const RELEASED =
  '030101000000010000007404000000000000000200000001000000010000006d01010000006900010000006301' +
  '000000610300000002000000282300000100000001000000740000000000000000000100000003000000343a30' +
  '030000000100000003000000343a31020000000100000003000000343a30010000000170170000282300000100' +
  '00000500000072616e6765020000000102';

test('a stored group of an earlier release with a classic member is decoded correctly', () => {
  const group = decodeAssigned(fromHex(RELEASED));
  expect(group).toEqual({
    state: 'Reconciling',
    shapes: [{ name: 't', topicId: 4, partitionCount: 2 }],
    members: [
      {
        id: 'm',
        instanceId: 'i',
        rackId: null,
        clientId: 'c',
        clientAddress: 'a',
        epoch: 3,
        previousEpoch: 2,
        rebalanceTimeoutMs: 9000,
        topics: ['t'],
        pattern: '',
        matched: [],
        assignor: null,
        assigned: new Map([['4:0', 3]]),
        revoking: new Map([['4:1', 2]]),
        target: new Set(['4:0']),
        classic: {
          sessionTimeoutMs: 6000,
          rebalanceTimeoutMs: 9000,
          protocols: [{ name: 'range', metadata: Uint8Array.of(1, 2) }],
        },
      },
    ],
  });
  expect(toHex(encodeAssigned(group!))).toBe(RELEASED);
});
