import os from 'node:os';

export default {
  testEnvironment: '<rootDir>/scripts/testing/environment.cjs',
  runtime: '<rootDir>/scripts/testing/runtime.cjs',
  runner: '<rootDir>/scripts/testing/runner.cjs',
  // Jest leaves a core to itself, which is half of a small machine.
  maxWorkers: os.availableParallelism(),
  // A worker keeps memory from each file, and its later tests get several times slower.
  workerIdleMemoryLimit: '1GB',
  // Freeing such a heap takes longer than the default of 500 ms, which jest reports as a leak.
  workerGracefulExitTimeout: 10_000,
  testEnvironmentOptions: {
    // A file fails if a timer, socket or child process outlives its tests by this long.
    leakGraceMs: 10_000,
    sharing: {
      // The code under these tests takes its state as arguments, so it can stay loaded.
      testFiles: '^(node|client|mirror|operator)/(?!io/)',
      // These have an effect when they are loaded.
      perFileModules: '(\\.test|/jest\\.setup|/io/system|/kafka/batches)\\.ts$',
    },
  },
  globalSetup: '<rootDir>/scripts/testing/tuneWorkers.ts',
  testSequencer: '<rootDir>/jest.sequencer.mjs',
  testMatch: ['**/*.test.ts'],
  setupFiles: ['<rootDir>/jest.setup.ts'],
  // What hangs ends by it; a busy machine is no failure.
  testTimeout: 300_000,
  testPathIgnorePatterns: ['/node_modules/', '/dist/'],
  modulePathIgnorePatterns: ['<rootDir>/dist/', '<rootDir>/.cache/bundles/'],
  // These have only ES modules.
  transformIgnorePatterns: [
    '/node_modules/(?!fast-check/|jose/|oauth4webapi/|modern-tar/|@exodus/bytes/)',
  ],
  transform: {
    '\\.ts$|/node_modules/(fast-check|jose|oauth4webapi|modern-tar|@exodus/bytes)/.+\\.js$': [
      '@swc/jest',
      {
        jsc: { parser: { syntax: 'typescript' }, target: 'es2024' },
        module: { type: 'commonjs' },
        // In files of their own: within the code, they take most of the time to load it.
        sourceMaps: true,
      },
    ],
  },
};
