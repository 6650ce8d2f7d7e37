import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import process from 'node:process';
import zlib from 'node:zlib';
import { encodeUtf8 } from './bytes.ts';
import { combineCrc32c, crc32c, crc32cOfPart, portableCrc32c } from './crc32c.ts';
import { FOLDED_BYTES_MIN, foldForCrc } from './crcFolding.ts';
import { SeededRandom } from '../system/random.ts';

// @types/node lacks it.
const native = Reflect.get(zlib, 'crc32c') as typeof crc32c;

describe('portableCrc32c()', () => {
  test('gives the check value of RFC 3720', () => {
    expect(portableCrc32c(encodeUtf8('123456789'), 0)).toBe(0xe3069283);
  });

  test('is combined from the checksums of two parts', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 3000 }), fc.nat(3000), (bytes, cut) => {
        const first = bytes.subarray(0, cut);
        const second = bytes.subarray(cut);
        const combined = combineCrc32c(native(first), native(second), second.length);
        expect(combined).toBe(native(bytes));
      }),
    );
    const long = new Uint8Array(70_000_000).fill(7);
    expect(combineCrc32c(native(long), native(long), long.length)).toBe(native(long, native(long)));
  });

  test('equals the native checksum, whole and continued', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), fc.nat(300), (bytes, cut) => {
        const whole = native(bytes);
        expect(portableCrc32c(bytes, 0)).toBe(whole);
        const first = portableCrc32c(bytes.subarray(0, cut), 0);
        expect(portableCrc32c(bytes.subarray(cut), first)).toBe(whole);
      }),
    );
  });
});

test('crc32cOfPart() gives the checksum of the part alone', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.nat(300), fc.nat(300), (bytes, a, b) => {
      const [start, end] = [a, b].map((at) => Math.min(at, bytes.length)).sort((x, y) => x - y);
      expect(crc32cOfPart(bytes, start ?? 0, end ?? 0)).toBe(native(bytes.subarray(start, end)));
    }),
  );
});

describe('crc32c() of long input', () => {
  const random = new SeededRandom(1);
  const bytes = new Uint8Array(Uint32Array.from({ length: 300_000 }, () => random.uint32()).buffer);

  test('is folded', () => {
    expect(foldForCrc(bytes, 0)?.length).toBeLessThan(6000);
  });

  test('equals the native checksum at any place, and with any seed', async () => {
    await fc.assert(
      fc.property(fc.nat(100), fc.nat(bytes.length), fc.nat(2 ** 32 - 1), (at, length, seed) => {
        const part = bytes.subarray(at, at + length);
        expect(crc32c(part, seed)).toBe(native(part, seed));
      }),
    );
  });

  test('equals the native checksum for every length until the second piece is longer than the window', () => {
    const wrong: number[] = [];
    for (let length = FOLDED_BYTES_MIN - 1; length < FOLDED_BYTES_MIN + 11_000; length += 1) {
      const part = bytes.subarray(0, length);
      if (crc32c(part, length) !== native(part, length)) wrong.push(length);
    }
    expect(wrong).toEqual([]);
  });

  test.each(['globalThis.WebAssembly', 'globalThis.process', 'require("node:zlib").crc32c'])(
    'is the same in a runtime without %s',
    (lacking) => {
      const program = `const process = require('node:process');
      require('node:module').stripTypeScriptTypes(''); // Its first use needs WebAssembly.
      delete ${lacking};
      const { crc32c } = require(process.argv[1]);
      process.stdout.write(String(crc32c(new Uint8Array(50_000).fill(7))));`;
      const file = path.resolve('base/binary/crc32c.ts');
      const printed = execFileSync(process.execPath, ['--no-warnings', '-e', program, file]);
      expect(Number(printed)).toBe(native(new Uint8Array(50_000).fill(7)));
    },
  );
});
