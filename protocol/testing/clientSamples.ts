/** Random requests and responses that list clients, for apis.test.ts. */
import fc from 'fast-check';
import { nodeId } from '../../base/units.ts';

const count = fc.nat(Number.MAX_SAFE_INTEGER);
const u32 = fc.nat(2 ** 32 - 1);
const text = fc.string({ unit: 'grapheme' });
const node = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }).map(nodeId);
const list = <T>(value: fc.Arbitrary<T>) => fc.array(value, { maxLength: 4 });

export const CLIENT_SAMPLES = {
  ListClients: [
    fc.record({ search: text }),
    fc.record({
      clients: list(
        fc.record({
          user: text,
          address: text,
          protocol: text,
          clientId: text,
          software: text,
          connections: u32,
          connectedMs: count,
          nodeIds: list(node),
        }),
      ),
      isTruncated: fc.boolean(),
      missingNodes: list(fc.record({ nodeId: node, reason: text })),
    }),
  ],
  TopClients: [
    fc.constant({}),
    fc.record({
      clients: list(
        fc.record({
          nodeId: node,
          user: text,
          clientId: text,
          address: text,
          produceBytesPerSecond: count,
          consumeBytesPerSecond: count,
          requestsPerSecond: count,
        }),
      ),
      missingNodes: list(fc.record({ nodeId: node, reason: text })),
    }),
  ],
} as const;
