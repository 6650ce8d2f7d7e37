/** Golden directories: a JSON object of paths and their bytes in base64, compressed with Brotli. */
import fs from 'node:fs';
import path from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';

export function packArchive(files: Iterable<readonly [string, Uint8Array]>): Uint8Array {
  const texts = Array.from(files, ([name, bytes]) => [name, Buffer.from(bytes).toString('base64')]);
  // The default quality takes 25 times as long for a node's files, and saves only 6%.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  return brotliCompressSync(JSON.stringify(Object.fromEntries(texts)), { params });
}

export function unpackArchive(archive: Uint8Array): [path: string, bytes: Uint8Array][] {
  const files = JSON.parse(brotliDecompressSync(archive).toString()) as Record<string, string>;
  return Object.entries(files).map(([name, text]) => [
    name,
    new Uint8Array(Buffer.from(text, 'base64')),
  ]);
}

/** Writes the files of an archive into a directory. */
export function extractArchive(archiveFile: string, directory: string): void {
  for (const [name, bytes] of unpackArchive(fs.readFileSync(archiveFile))) {
    const file = path.join(directory, name);
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, bytes);
  }
}
