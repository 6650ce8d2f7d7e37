/** `npm run build`: compiles the product into dist/, which the npm package holds. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { buildSync } from 'esbuild';
import { removeCompiled } from './compiled.ts';
import { keepDeclarations } from './declarations.ts';

const ROOT = path.resolve(import.meta.dirname, '..');
const DIST = path.join(ROOT, 'dist');
const DEV = path.join(DIST, 'cli', 'dev');

// What was compiled before may have no source any more.
removeCompiled(DIST);
const tsc = path.join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc6');
execFileSync(process.execPath, [tsc, '-p', 'tsconfig.build.json'], { cwd: ROOT, stdio: 'inherit' });
keepDeclarations(DIST, entries());
// For loaders that cannot require an ES module, such as Jest's. Node.js and bundlers take the
// modules also for `require` (`module-sync`, `module`), so that a program has each class once.
buildSync({
  entryPoints: [path.join(DIST, 'client', 'index.js')],
  outfile: path.join(DIST, 'client', 'index.cjs'),
  bundle: true,
  platform: 'node',
  absWorkingDir: ROOT,
});
buildSync({
  entryPoints: [path.join(DIST, 'node', 'io', 'embedded', 'index.js')],
  outfile: path.join(DIST, 'node', 'io', 'embedded', 'index.cjs'),
  bundle: true,
  packages: 'external',
  supported: { 'dynamic-import': false },
  platform: 'node',
  absWorkingDir: ROOT,
});
buildSync({
  entryPoints: [path.join(DEV, 'index.js')],
  outfile: path.join(DEV, 'index.cjs'),
  bundle: true,
  platform: 'node',
  absWorkingDir: ROOT,
  define: { 'import.meta.url': 'bundleUrl' },
  banner: {
    js: `'use strict'; const bundleUrl = require('node:url').pathToFileURL(__filename).href;`,
  },
});
execFileSync(process.execPath, ['scripts/bundle/forPackage.ts', DIST], {
  cwd: ROOT,
  stdio: 'inherit',
});
execFileSync(process.execPath, ['scripts/console.ts'], { cwd: ROOT, stdio: 'inherit' });

/** The declarations of what programs import. */
function entries(): string[] {
  const text = fs.readFileSync(path.join(ROOT, 'package.json'), 'utf8');
  const { exports } = JSON.parse(text) as { exports: Record<string, string | { default: string }> };
  return Object.values(exports)
    .map((target) => (typeof target === 'string' ? target : target.default))
    .filter((file) => file.endsWith('.js'))
    .map((file) => path.join(ROOT, file.replace(/\.js$/, '.d.ts')));
}
