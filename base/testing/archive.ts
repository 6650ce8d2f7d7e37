/** Golden directories: a JSON object of paths and their bytes in base64, compressed with Brotli. */
import { brotliDecompressSync } from 'node:zlib';

export function unpackArchive(archive: Uint8Array): [path: string, bytes: Uint8Array][] {
  const files = JSON.parse(brotliDecompressSync(archive).toString()) as Record<string, string>;
  return Object.entries(files).map(([name, text]) => [
    name,
    new Uint8Array(Buffer.from(text, 'base64')),
  ]);
}
