/**
 * Pins the Node.js binary that builds a release and is copied into its image. The lock file does
 * not cover it, because the package `node` fetches it in an install script.
 */
import fs from 'node:fs';
import path from 'node:path';
import { sha256 } from './artifacts.ts';

/** In the format of `sha256sum`, so that a workflow can check the binary without running it. */
export const NODE_CHECKSUMS = path.join(import.meta.dirname, 'node.sha256');

/** @throws {Error} unless the file is one of the pinned binaries. */
export function checkNodeBinary(file: string, checksums = NODE_CHECKSUMS): void {
  const pinned: readonly string[] = fs.readFileSync(checksums, 'utf8').match(/^\w{64}/gm) ?? [];
  const actual = sha256(fs.readFileSync(file));
  if (pinned.includes(actual)) return;
  throw new Error(
    `${file} is not a pinned Node.js binary: its SHA-256, ${actual}, is not in ${checksums}. ` +
      'Run `npm ci`. To upgrade Node.js, see docs/releasing.md#dependencies',
  );
}
