import { expect, test } from '@jest/globals';
import { redactObject, redactText } from './redact.ts';

test.each([
  ['pull https://user:pa55@registry.example/v2', 'pull https://REDACTED@registry.example/v2'],
  [
    'GET https://s3/x?a=1&X-Amz-Signature=ab12&b=2',
    'GET https://s3/x?a=1&X-Amz-Signature=REDACTED&b=2',
  ],
  ['{"dbPassword":"x y","offset":5}', '{"dbPassword":"REDACTED y","offset":5}'],
  ['run --api-key abc --port 5', 'run --api-key REDACTED --port 5'],
  ['Authorization: Bearer abcdefghijk', 'Authorization: Bearer REDACTED'],
  ['secret "keys" not found', 'secret "keys" not found'],
  ['http://sea-1.sea-nodes:9191/admin', 'http://sea-1.sea-nodes:9191/admin'],
])('%j', (text, redacted) => {
  expect(redactText(text)).toBe(redacted);
});

test('long words are redacted quickly', () => {
  const text = 'token-'.repeat(20_000);
  expect(redactText(text)).toBe(text);
});

test('variables of a pod lose their values, and references to Secrets stay', () => {
  const reference = { name: 'KEY', valueFrom: { secretKeyRef: { name: 'keys', key: 'token' } } };
  const pod = {
    metadata: { managedFields: [{}], annotations: { 'vault.example/token': 'x', team: 'sea' } },
    env: [{ name: 'DB_PASSWORD', value: 'x' }, { name: 'ZONE', value: 'a' }, reference],
    args: ['--password', 'x', '--port', '5'],
    imagePullSecrets: [{ name: 'registry' }],
  };
  expect(redactObject(pod)).toEqual({
    metadata: { annotations: { 'vault.example/token': 'REDACTED', team: 'sea' } },
    env: [{ name: 'DB_PASSWORD', value: 'REDACTED' }, { name: 'ZONE', value: 'a' }, reference],
    args: ['--password', 'REDACTED', '--port', '5'],
    imagePullSecrets: [{ name: 'registry' }],
  });
});
