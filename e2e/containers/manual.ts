/** Runs the code blocks of docs/hosts.md. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { CommandError } from '../../scripts/tools/commands.ts';
import { retry } from '../../scripts/tools/wait.ts';
import { ROOT } from './images.ts';

const PAGE = fs.readFileSync(path.join(ROOT, 'docs', 'hosts.md'), 'utf8');
const RETRY_MS = 2000;
const SUCCESS_MS_MAX = 180_000;

/** Returns the first block with these words. */
export function blockWith(words: string): string {
  const blocks = [...PAGE.matchAll(/^( *)```\w+\n(.*?)^ *```/gms)];
  const [, indent = '', text] = blocks.find(([whole]) => whole.includes(words)) ?? [];
  assert.ok(text !== undefined, `docs/hosts.md has no block with "${words}"`);
  return text.replaceAll(new RegExp(`^${indent}`, 'gm'), '');
}

/** Repeats a command until it succeeds, as a user does while the nodes start. */
export async function eventually(command: () => Promise<string>): Promise<string> {
  const isRetriable = (error: unknown): boolean => error instanceof CommandError;
  const options = { deadlineMs: SUCCESS_MS_MAX, everyMs: RETRY_MS, isRetriable };
  return await retry('the command succeeds', options, command);
}
