/** Follows advice as a user does: by pasting it into a shell. */
import { execFile } from 'node:child_process';
import path from 'node:path';
import process from 'node:process';
import { promisify } from 'node:util';

const CLI = path.join(import.meta.dirname, '../../cli/walrus.mjs');
const COMMAND_MS_MAX = 90_000;

/** Runs a command in which `walrus` reaches this address. @throws {Error} if any part fails. */
export async function runInShell(address: string, command: string): Promise<void> {
  const script = `set -o pipefail; walrus() { "$NODE" "$CLI" "$@"; }; ${command}`;
  await promisify(execFile)('bash', ['-c', script], {
    env: { ...process.env, NODE: process.execPath, CLI, WALRUS_ADDR: address },
    timeout: COMMAND_MS_MAX,
  });
}
