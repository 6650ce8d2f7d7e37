import { expect, test } from '@jest/globals';
import { GIB, MIB } from '../../base/units.ts';
import { resolveConfig } from './config.ts';
import {
  kafkaRequestBytesMax,
  lastingHeapBytes,
  loweredSettings,
  memoryShares,
} from './memoryLimit.ts';
import { frameRemedy } from '../../base/net/frameLimit.ts';

const { settings } = resolveConfig({ argv: ['--max-frame-bytes', '64MiB'], env: {} });

test.each([GIB, Infinity])(
  'a memory limit of %d bytes allows the largest batches',
  (limitBytes) => {
    expect([loweredSettings(settings, limitBytes), memoryShares(limitBytes).batchBytes]).toEqual([
      {},
      64 * MIB,
    ]);
  },
);

test('the smallest limit of the CRD lowers batches and queues', () => {
  expect(loweredSettings(settings, 256 * MIB)).toEqual({
    maxFrameBytes: 5_592_405,
    compactionMemoryBytes: 16 * MIB,
    maxConnectionInFlightBytes: 16 * MIB,
    maxNodeInFlightBytes: 16 * MIB,
    maxPeerQueueBytes: 16 * MIB,
  });
});

test.each([
  [Infinity, '', 704],
  [1024, '', 512],
  [Infinity, '--max-old-space-size=900 --max_old_space_size=512', 512],
])(
  'with a limit of %d MiB and the options "%s", the heap counts as %d MiB',
  (limit, options, heap) => {
    expect(lastingHeapBytes(704 * MIB, limit * MIB, options)).toBe(heap * MIB);
  },
);

test.each([1, 9, 63])('the memory that an error asks for allows a record of %d MiB', (sizeMib) => {
  const [frame = '', memory = ''] = frameRemedy(sizeMib * MIB).match(/\d+MiB/g) ?? [];
  const advised = resolveConfig({ argv: ['--max-frame-bytes', frame], env: {} }).settings;
  const memoryBytes = parseInt(memory) * MIB;
  expect(advised.maxFrameBytes).toBeGreaterThan(sizeMib * MIB);
  expect(loweredSettings(advised, memoryBytes)).not.toHaveProperty('maxFrameBytes');
  expect(loweredSettings(advised, memoryBytes - MIB)).toHaveProperty('maxFrameBytes');
});

test.each([
  [256, [], 16, 16],
  [512, [], 32, 64],
  [1024, [], 64, 64],
  [16_384, [], 256, 256],
  [Infinity, [], 64, 64],
  [4096, ['--max-node-in-flight-bytes', '8MiB'], 8, 8],
  [512, ['--max-frame-bytes', '40MiB'], 40, 64],
])('a limit of %d MiB with %j has %d MiB in flight', (limit, argv, inFlight, kafkaRequest) => {
  const resolved = resolveConfig({ argv, env: {}, memoryLimitBytes: limit * MIB }).settings;
  expect([resolved.maxNodeInFlightBytes, kafkaRequestBytesMax(resolved, limit * MIB)]).toEqual([
    inFlight * MIB,
    kafkaRequest * MIB,
  ]);
});

test.each([
  [3, Infinity, 0],
  [4, Infinity, 2],
  [64, Infinity, 3],
  [64, GIB, 2],
  [64, 768 * MIB, 0],
])('a node with %i CPUs and a limit of %d bytes has %i I/O threads', (cpuCount, limit, count) => {
  const machine = { env: {}, cpuCount, memoryLimitBytes: limit };
  expect(resolveConfig({ ...machine, argv: [] }).settings.ioThreads).toBe(count);
  expect(resolveConfig({ ...machine, argv: ['--io-threads=1'] }).settings.ioThreads).toBe(1);
});
