/** `npm run pack:client` and `npm run pack:embedded`: a library's own package, in `dist/`. */
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import process from 'node:process';
import { assertDefined } from '../../base/assert.ts';
import { CLIENT } from './clientPackage.ts';
import { EMBEDDED } from './embeddedPackage.ts';
import { packLibrary } from './libraryPackage.ts';

const ROOT = path.resolve(import.meta.dirname, '..', '..');

const library = assertDefined(
  [CLIENT, EMBEDDED].find(({ subpath }) => subpath === process.argv[2]),
  'The argument is client or embedded',
);
execFileSync(process.execPath, ['scripts/build.ts'], { cwd: ROOT, stdio: 'inherit' });
process.stdout.write(`${await packLibrary(library, path.join(ROOT, 'dist'))}\n`);
