/** `npm run build`: compiles the product into dist/, which the npm package holds. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { removeCompiled } from './compiled.ts';
import { keepDeclarations } from './declarations.ts';

const ROOT = path.resolve(import.meta.dirname, '..');
const DIST = path.join(ROOT, 'dist');

// What was compiled before may have no source any more.
removeCompiled(DIST);
const tsc = path.join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc');
execFileSync(process.execPath, [tsc, '-p', 'tsconfig.build.json'], { cwd: ROOT, stdio: 'inherit' });
keepDeclarations(DIST, entries());
execFileSync(process.execPath, ['scripts/console.ts'], { cwd: ROOT, stdio: 'inherit' });

/** The declarations of what programs import. */
function entries(): string[] {
  const text = fs.readFileSync(path.join(ROOT, 'package.json'), 'utf8');
  const { exports } = JSON.parse(text) as { exports: Record<string, string> };
  return Object.values(exports)
    .filter((file) => file.endsWith('.js'))
    .map((file) => path.join(ROOT, file.replace(/\.js$/, '.d.ts')));
}
