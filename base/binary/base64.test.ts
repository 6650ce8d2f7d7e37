import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { fromBase64, toBase64 } from './base64.ts';

test('reads what it writes', async () => {
  await fc.assert(
    fc.property(fc.uint8Array(), (bytes) => {
      expect(toBase64(bytes)).toBe(Buffer.from(bytes).toString('base64'));
      expect(fromBase64(toBase64(bytes))).toEqual(bytes);
    }),
  );
});

test.each(['QQ', 'QQ=', 'QR==', 'QQ==\n', 'QUJD    ', ' ', 'QQ==QQ==', '-_-_', 'QUJé', '===='])(
  'rejects %j',
  (text) => {
    expect(() => fromBase64(text)).toThrow(expect.objectContaining({ code: 'MALFORMED' }));
  },
);
