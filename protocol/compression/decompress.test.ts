import * as zlib from 'node:zlib';
import { compressFrameSync } from 'lz4-napi';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { concatBytes } from '../../base/binary/bytes.ts';
import { isWalrusError } from '../../base/errors.ts';
import { FOREIGN_DATA } from '../testing/foreignBatches.ts';
import { fuzz } from '../testing/fuzz.ts';
import { decompress, installZlib } from './decompress.ts';

beforeEach(() => installZlib(zlib));
afterEach(() => installZlib({}));

const CODECS = ['gzip', 'snappy', 'lz4', 'zstd'] as const;
type Codec = (typeof CODECS)[number];

/** 20 MB of zeros in some bytes. */
const BOMBS: Readonly<Record<Codec, () => Uint8Array>> = {
  gzip: () => zlib.gzipSync(new Uint8Array(20e6)),
  zstd: () => zlib.zstdCompressSync(new Uint8Array(20e6)),
  snappy: () => {
    const copies = new Uint8Array(1e6).fill(0xfe); // 64 bytes from 1 byte ago, in 3 bytes
    for (let at = 1; at < copies.length; at += 3) copies.set([1, 0], at);
    return concatBytes([Uint8Array.of(0x80, 0xda, 0xc4, 0x09, 0x00, 0x00), copies]);
  },
  lz4: () => {
    const run = [0x1f, 0x00, 0x01, 0x00, ...new Array<number>(80_000).fill(0xff), 0x00];
    const length = new Uint8Array(new Uint32Array([run.length]).buffer);
    return Uint8Array.of(0x04, 0x22, 0x4d, 0x18, 0x60, 0x70, 0, ...length, ...run);
  },
};

function codeOf(run: () => unknown): string {
  try {
    run();
    return 'none';
  } catch (error) {
    return isWalrusError(error) ? error.code : 'BUG';
  }
}

describe('decompress()', () => {
  test('reads a snappy block without framing, and linked LZ4 blocks with checksums', () => {
    const bytes = Uint8Array.from({ length: 256 }, (_, i) => i);
    const expected = Buffer.concat([
      Buffer.from('0123456789'.repeat(20)),
      bytes,
      Buffer.from('x'.repeat(100)),
    ]);
    expect(Buffer.from(decompress('snappy', FOREIGN_DATA.snappy))).toEqual(expected);
    const text = Buffer.from(decompress('lz4', FOREIGN_DATA.lz4)).toString();
    expect(text === '0123456789abcdef'.repeat(9000)).toBe(true);
  });

  test.each(CODECS)('gives up %s that would take too much memory', (codec) => {
    const bomb = BOMBS[codec]();
    expect(() => decompress(codec, bomb, 1e6)).toThrow(
      `Cannot decompress records (${codec}): they take more than 1000000 bytes`,
    );
    expect(codeOf(() => decompress(codec, bomb, 1e6))).toBe('TOO_LARGE');
  });

  test('when strict, rejects the frames that a Kafka broker rejects, and no others', () => {
    const content = Buffer.from('0123456789'.repeat(20));
    const summed = compressFrameSync(content, { blockChecksums: true, contentChecksum: true });
    const zstd = zlib.zstdCompressSync(content);
    const flipped = (at: number): Uint8Array => summed.with(at, summed.at(at)! ^ 1);
    const frames: Record<string, [Codec, Uint8Array]> = {
      'a wrong header checksum': ['lz4', flipped(6)],
      'a wrong block checksum': ['lz4', flipped(-9)],
      'a wrong content checksum': ['lz4', flipped(-1)],
      'linked blocks': ['lz4', FOREIGN_DATA.lz4],
      'bytes behind LZ4': ['lz4', concatBytes([summed, content])],
      'bytes behind zstd': ['zstd', concatBytes([zstd, content])],
      'two zstd frames': ['zstd', concatBytes([zstd, zstd])],
    };
    const rejected = (isStrict: boolean): string[] =>
      Object.entries(frames)
        .filter(([, frame]) => codeOf(() => decompress(...frame, 1e6, { isStrict })) !== 'none')
        .map(([name]) => name);
    expect(rejected(false)).toEqual([]);
    expect(rejected(true)).toEqual([
      'a wrong header checksum',
      'a wrong block checksum',
      'linked blocks',
      'bytes behind zstd',
    ]);
  });

  test("agrees with an encoder's block checksums of every length", () => {
    for (let length = 1; length < 70; length += 1) {
      const content = Buffer.from(Array.from({ length }, (_, at) => 251 * (at + length)));
      const frame = compressFrameSync(content, { blockChecksums: true });
      expect(content.equals(decompress('lz4', frame, 100, { isStrict: true }))).toBe(true);
    }
  });

  test('survives a damaged LZ4 frame when strict', () => {
    const frame = compressFrameSync(Buffer.from('abc'.repeat(99)), { blockChecksums: true });
    const result = fuzz(1, [new Uint8Array(frame)], (bytes) =>
      decompress('lz4', bytes, 1e6, { isStrict: true }),
    );
    expect(result.refused).toBeGreaterThan(result.accepted);
  });

  test('allocates no memory for a length that is only declared', () => {
    const snappy = Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0x0f, 0x00, 0x61); // 4 GiB, then one byte
    expect(() => decompress('snappy', snappy)).toThrow('its declared length');
  });

  test.each(['gzip', 'zstd'] as const)('says so when there is no %s', (codec) => {
    installZlib({});
    expect(codeOf(() => decompress(codec, new Uint8Array(10)))).toBe('UNSUPPORTED_VERSION');
  });

  test.each(['snappy', 'lz4'] as const)('survives damaged %s', (codec) => {
    const result = fuzz(1, [FOREIGN_DATA[codec]], (bytes) => decompress(codec, bytes, 1e6));
    expect(result.refused).toBeGreaterThan(result.accepted / 20);
  });
});
