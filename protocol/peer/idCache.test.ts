import { expect, test } from '@jest/globals';
import { ByteReader, fromHex } from '../../base/binary/bytes.ts';
import { idBytes, readId } from './idCache.ts';

test('ids with the same first byte are never mistaken for each other', () => {
  const ids = Array.from(
    { length: 31 },
    (_, at) => `a${'1'.padStart(at + 1, '0').padEnd(31, '0')}`,
  );
  const message = new Uint8Array(17);
  for (const [index, id] of [...ids, ...ids].entries()) {
    message.set(index % 3 === 0 ? idBytes(id) : fromHex(id), 1);
    const reader = new ByteReader(message, 'message');
    reader.skip(1);
    expect(readId(reader, message)).toBe(id);
    message.fill(0xff); // the buffer of a message is reused
    expect(idBytes(id)).toEqual(fromHex(id));
  }
});
