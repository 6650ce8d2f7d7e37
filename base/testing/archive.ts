/** Golden directories: a JSON object of paths and their bytes in base64, compressed with Brotli. */
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';

export function packArchive(files: Iterable<readonly [string, Uint8Array]>): Uint8Array {
  const texts = Array.from(files, ([name, bytes]) => [name, Buffer.from(bytes).toString('base64')]);
  return brotliCompressSync(JSON.stringify(Object.fromEntries(texts)));
}

export function unpackArchive(archive: Uint8Array): [path: string, bytes: Uint8Array][] {
  const files = JSON.parse(brotliDecompressSync(archive).toString()) as Record<string, string>;
  return Object.entries(files).map(([name, text]) => [
    name,
    new Uint8Array(Buffer.from(text, 'base64')),
  ]);
}
