// `npm run e2e:console`: Chromium and curl against real clusters (docs/internals/testing.md).
import base from './jest.config.mjs';

export default {
  ...base,
  testMatch: ['**/e2e/console/*.browser.ts'],
  maxWorkers: 1,
  workerIdleMemoryLimit: undefined,
  testTimeout: 180_000,
};
