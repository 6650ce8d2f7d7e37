import { expect, test } from '@jest/globals';
import { intactContent } from './intactContent.ts';

/** Only 0 is intact. */
function contentOf(...responses: (number | null)[]): Promise<unknown> {
  const left = responses.map((byte) => (byte === null ? null : [Uint8Array.of(byte)]));
  const download = () => Promise.resolve(left.shift() ?? null);
  return intactContent('key', download, ([byte]) => (byte === 0 ? { byte } : null));
}

test('intactContent() outlasts responses that are wrong in different ways', async () => {
  expect(await contentOf(1, 2, null, 3, 1, 0)).toEqual({ byte: 0 });
});

test('intactContent() reports damage that repeats', async () => {
  expect(await contentOf(1, 2, 1, 1, 0)).toBe('corrupt');
  expect(await contentOf(null, null, null, 0)).toBe('missing');
});

test('intactContent() gives up with a retriable error', async () => {
  await expect(contentOf(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 0)).rejects.toMatchObject({
    retriable: true,
  });
});
