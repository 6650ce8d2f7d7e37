/** The `version` script, which `npm version` runs after it has changed package.json. */
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import process from 'node:process';
import { syncVersion } from './version.ts';

const ROOT = path.resolve(import.meta.dirname, '..', '..');

const files = syncVersion(ROOT);
for (const file of files) process.stdout.write(`${file}\n`);
// The commit that `npm version` makes includes only staged files.
if (process.env['npm_command'] === 'version' && files.length > 0)
  execFileSync('git', ['add', '--', ...files], { cwd: ROOT });
