/** Random requests and responses that list clients and load, for apis.test.ts. */
import * as fc from 'fast-check';
import { nodeId } from '../../base/units.ts';
import { BALANCE_STATES, MOVE_REASONS } from '../../base/cluster/balancing.ts';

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
  DescribeLoad: [
    fc.constant({}),
    fc.record({
      state: fc.constantFrom(...BALANCE_STATES),
      nodes: list(
        fc.record({
          nodeId: node,
          millicores: u32,
          leaderMillicores: u32,
          followerMillicores: u32,
          readerMillicores: u32,
          forwardingMillicores: u32,
          busyPercent: fc.option(u32),
        }),
      ),
      partitions: list(
        fc.record({
          topic: text,
          partition: u32,
          replicas: list(node),
          millicores: u32,
          isTooBusy: fc.boolean(),
        }),
      ),
      moves: list(
        fc.record({
          atMs: count,
          topic: text,
          partition: u32,
          reason: fc.constantFrom(...MOVE_REASONS),
          from: list(node),
          to: list(node),
          detail: text,
        }),
      ),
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
