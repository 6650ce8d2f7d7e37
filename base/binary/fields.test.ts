import { describe, expect, test } from '@jest/globals';
import { ByteReader, ByteWriter, toHex } from './bytes.ts';
import {
  choice,
  hex,
  list,
  nullable,
  omissible,
  optional,
  since,
  struct,
  text,
  u16,
  u8,
} from './fields.ts';
import type { Field } from './fields.ts';

function written<T>(field: Field<T>, value: T, version?: number): string {
  const writer = new ByteWriter();
  field.write(writer, value, version);
  return toHex(writer.finish());
}

function readBack<T>(field: Field<T>, value: T, version?: number): T {
  const writer = new ByteWriter();
  field.write(writer, value, version);
  const reader = new ByteReader(writer.finish(), 'test');
  const read = field.read(reader, version);
  reader.end();
  return read;
}

const PLACE = struct({ id: u16, disk: hex(2) });
const MESSAGE = struct({
  name: text,
  state: choice({ OPEN: 1, SEALED: 3 }, 'a state'),
  places: list(PLACE),
  end: optional(u8),
  zone: omissible(u8),
  lossy: nullable(u8),
  added: since(2, u8, 7),
});

describe('struct()', () => {
  const places = [{ id: 258, disk: 'abcd' }];
  const value = { name: 'a', state: 'SEALED', places, end: 5, lossy: null, added: 9 } as const;

  test('writes the fields in the order of their declaration', () => {
    const fields = ['0100000061', '03', '01000000', '0201abcd', '0105', '00', '00', '09'];
    expect(written(MESSAGE, value, 2)).toBe(fields.join(''));
  });

  test('round-trips, and omits absent optional fields', () => {
    const read = readBack(MESSAGE, value, 2);
    expect(read).toStrictEqual(value);
    expect('zone' in read).toBe(false);
  });

  test('leaves a field out of the versions before it', () => {
    expect(written(MESSAGE, value, 1)).toBe(written(MESSAGE, value, 2).slice(0, -2));
    expect(readBack(MESSAGE, value, 1).added).toBe(7);
  });

  test('describes its layout', () => {
    expect(MESSAGE.layout).toBe(
      '(text name, u8 state (1 OPEN, 3 SEALED), list places (u16 id, 2 bytes disk), ' +
        'optional u8 end, optional u8 zone, optional u8 lossy, u8 added (since version 2))',
    );
  });
});

test('invalid values are rejected', () => {
  const state = choice({ OPEN: 1 }, 'a state');
  expect(() => state.read(new ByteReader(new Uint8Array([2]), 'test'))).toThrow('a state is 2');
  expect(() => written(hex(2), 'ABCD')).toThrow('it is not 2 bytes of hex');
  expect(() => written(hex(2), 'ab')).toThrow('it is not 2 bytes of hex');
});
