/** Runs the code blocks of docs/hosts.md. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { CommandError } from '../../scripts/tools/commands.ts';
import { pause } from '../../scripts/tools/wait.ts';
import { ROOT } from './images.ts';

const PAGE = fs.readFileSync(path.join(ROOT, 'docs', 'hosts.md'), 'utf8');
const RETRY_MS = 2000;
const ATTEMPTS_MAX = 45;

/** Returns the first block with these words. */
export function blockWith(words: string): string {
  const blocks = [...PAGE.matchAll(/^( *)```\w+\n(.*?)^ *```/gms)];
  const [, indent = '', text] = blocks.find(([whole]) => whole.includes(words)) ?? [];
  assert.ok(text !== undefined, `docs/hosts.md has no block with "${words}"`);
  return text.replaceAll(new RegExp(`^${indent}`, 'gm'), '');
}

/** Repeats a command until it succeeds, as a user does while the nodes start. */
export async function eventually(command: () => Promise<string>): Promise<string> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await command();
    } catch (error) {
      if (!(error instanceof CommandError) || attempt === ATTEMPTS_MAX) throw error;
      await pause(RETRY_MS);
    }
  }
}
