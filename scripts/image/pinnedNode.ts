/** The Node.js of the image. A checkout runs on the machine's instead. */
import { hash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { cacheRoot, isBuilt, makeWhole } from '../tools/cache.ts';
import { run } from '../tools/commands.ts';
import { thisMachine } from './base.ts';
import type { Base } from './base.ts';

/** The Dockerfile and the release workflow name the same version. */
export const NODE_VERSION = '26.15.1';

/** Of the npm packages `node-linux-ARCH`, which have the official binary and its license. */
const INTEGRITY: Readonly<Record<string, string>> = {
  x64: 'sha512-82fwYN3CqtVzekJVN9X42nvUc15qwR7kfgT0+njmxH/edUbwyqicOE+8pZ0CMxFqb1lZRi6kUjpoN7JQ5fkmLQ==',
  arm64:
    'sha512-NK7EaNKQmgpHGI3bk48eZsXdgLUlg5Bj3kFw0xZqdDcNnZqlIZzcmUeR9NmMTIanFSIpVzrcTi9zOzfdFoyxFQ==',
};
const DOWNLOAD_MS_MAX = 600_000;

/** Returns this machine's libraries with the pinned Node.js, which it downloads once. */
export async function pinnedBase(): Promise<Base> {
  const name = `node-linux-${process.arch}`;
  const dir = path.join(cacheRoot(process.env), `${name}-${NODE_VERSION}`);
  if (!(await isBuilt(dir))) {
    await makeWhole(dir, async (cwd) => {
      await run('npm', ['pack', `${name}@${NODE_VERSION}`], { cwd, timeoutMs: DOWNLOAD_MS_MAX });
      const tarball = path.join(cwd, `${name}-${NODE_VERSION}.tgz`);
      checkIntegrity(fs.readFileSync(tarball), INTEGRITY[process.arch]);
      await run('tar', ['-xzf', tarball, '--strip-components=1'], { cwd });
      fs.rmSync(tarball);
    });
  }
  return thisMachine(path.join(dir, 'bin', 'node'));
}

/** @throws {Error} unless the bytes have the pinned hash. */
export function checkIntegrity(tarball: Uint8Array, pinned: string | undefined): void {
  const actual = `sha512-${hash('sha512', tarball, 'base64')}`;
  if (actual === pinned) return;
  throw new Error(
    `The downloaded Node.js is not the pinned one: its hash is ${actual}. ` +
      'To upgrade Node.js, see docs/internals/releasing.md#dependencies',
  );
}
