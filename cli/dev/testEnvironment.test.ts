import { expect, test } from '@jest/globals';
import { testEnvironmentOf } from './testEnvironment.ts';

const YARN = '--require "/my app/.pnp.cjs" --experimental-loader=file:///app/.pnp.loader.mjs';

test.each([
  ['-r dotenv/config --import=tsx --inspect-brk --max-old-space-size=16', ''],
  ['--require "/a --use-system-ca b.js"', ''],
  [`--inspect ${YARN}  -r ./setup.js --use-system-ca`, `${YARN} --use-system-ca`],
])('NODE_OPTIONS %j becomes %j', (given, kept) => {
  expect(testEnvironmentOf({ NODE_OPTIONS: given })['NODE_OPTIONS']).toBe(kept);
});

test('settings and preloads are withheld, but object store access is passed on', () => {
  const kept = { PATH: '/bin', AWS_REGION: 'eu-west-1', NODE_EXTRA_CA_CERTS: 'ca.pem' };
  const withheld = {
    WALRUS_OBJECT_STORE: '/store',
    K8S_NODE_NAME: 'ci',
    LD_PRELOAD: 'faketime.so',
  };
  expect(testEnvironmentOf({ ...kept, ...withheld })).toEqual({
    ...kept,
    NODE_OPTIONS: '',
    NODE_V8_COVERAGE: '',
  });
});
