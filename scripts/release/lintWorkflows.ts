/** `npm run lint:workflows`: runs actionlint, which Go fetches, verifies, builds and caches. */
import path from 'node:path';
import process from 'node:process';
import { messageOf } from '../../base/errors.ts';
import { run } from '../tools/commands.ts';

const ROOT = path.resolve(import.meta.dirname, '..', '..');
const ACTIONLINT = 'github.com/rhysd/actionlint/cmd/actionlint@v1.7.12';
const LINT_MS_MAX = 600_000;

try {
  await run('go', ['run', ACTIONLINT], { cwd: ROOT, timeoutMs: LINT_MS_MAX, isShown: true });
  process.stdout.write('workflows: actionlint found no problems\n');
} catch (error) {
  process.stderr.write(`workflows: ${messageOf(error)}\n`);
  process.exitCode = 1;
}
