/** `npm run history -- FILE`: judges a saved history again. Exits with 1 if it fails. */
import process from 'node:process';
import { messageOf } from '../../base/errors.ts';
import { judge, loadHistory } from './judge.ts';

const [file, ...rest] = process.argv.slice(2);
try {
  if (file === undefined || file.startsWith('-') || rest.length > 0)
    throw new Error('Usage: npm run history -- FILE');
  const { problems, notes } = judge(await loadHistory(file), null);
  const lines = [...notes, ...problems, problems.length === 0 ? 'ok' : 'FAILED'];
  process.stdout.write(`${lines.join('\n')}\n`);
  process.exitCode = problems.length === 0 ? 0 : 1;
} catch (error) {
  process.stderr.write(`${messageOf(error)}\n`);
  process.exitCode = 2;
}
