/** `forPackage.ts FOLDER`: adds the bundles to the compiled code of the package or the image. */
import path from 'node:path';
import process from 'node:process';
import { bundleCommand, bundleTesting, writeFiles } from './bundle.ts';

const [compiled = 'dist'] = process.argv.slice(2);

function placeOf(source: string): string {
  return `dist/${source.replace(/\.ts$/, '.js')}`;
}

const command = await bundleCommand({ folder: 'dist/bundle', placeOf });
await writeFiles(path.join(compiled, 'bundle'), command);
const testing = await bundleTesting({ folder: 'dist/cli/dev', placeOf });
await writeFiles(path.join(compiled, 'cli', 'dev'), testing);
