/**
 * Bundles the `walrus` command, because a few files load with half the CPU of a thousand
 * (ADR 0761). Packages stay outside. The result does not depend on where the checkout is.
 */
import fs from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';
import type { BuildOptions, Plugin } from 'esbuild';

const ROOT = path.resolve(import.meta.dirname, '../..');
const WORKERS = 'node/io/**/*Worker.ts';
/** How a module names the file of its worker thread. */
const WORKER_URL =
  /`(\.\/\w+Worker)\$\{path\.extname\(import\.meta\.url\)\}`,\s*import\.meta\.url/g;

/** Importing `node:http` reads its lazy `WebSocket`, whose code is an eighth of a node's start. */
const REQUIRE_HTTP: Plugin = {
  name: 'require-http',
  setup(bundler) {
    bundler.onResolve({ filter: /^node:http$/ }, () => ({ path: 'http', namespace: 'builtin' }));
    bundler.onLoad({ filter: /^http$/, namespace: 'builtin' }, () => ({
      contents: `module.exports = process.getBuiltinModule('node:http');`,
    }));
  },
};

/** Where a bundle will run. Paths are from the root. */
export interface Layout {
  readonly folder: string;
  /** Returns the file that stands for a source file outside of the bundle. */
  readonly placeOf: (source: string) => string;
  readonly beforeRead?: (source: string) => void;
}

/** The contents of a bundle's files, by their names. */
export type Files = ReadonlyMap<string, Uint8Array>;

/** Bundles `main.js`, `nodeMain.js` for the nodes of local clusters, and each worker thread. */
export async function bundleCommand(layout: Layout): Promise<Files> {
  const options: BuildOptions = {
    sourcemap: 'linked',
    sourcesContent: false,
    inject: [path.join(import.meta.dirname, 'sourceStacks.ts')],
  };
  const parts = await Promise.all([
    bundle(layout, {
      ...options,
      entryPoints: ['cli/main.ts', 'cli/dev/nodeMain.ts'],
      splitting: true, // What is imported on demand stays so.
    }),
    bundle(layout, { ...options, entryPoints: fs.globSync(WORKERS, { cwd: ROOT }).sort() }),
  ]);
  return new Map(parts.flatMap((files) => [...files]));
}

/** Bundles `walrus/testing`. It runs in the user's process, so it leaves stack traces alone. */
export function bundleTesting(layout: Layout): Promise<Files> {
  return bundle(layout, { entryPoints: ['cli/dev/index.ts'], splitting: true });
}

export async function writeFiles(folder: string, files: Files): Promise<void> {
  await fs.promises.mkdir(folder, { recursive: true });
  for (const [name, contents] of files)
    await fs.promises.writeFile(path.join(folder, name), contents);
}

async function bundle(layout: Layout, options: BuildOptions): Promise<Files> {
  const { outputFiles } = await build({
    ...options,
    absWorkingDir: ROOT,
    outdir: layout.folder,
    entryNames: '[name]',
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
    plugins: [keepModuleUrls(layout), REQUIRE_HTTP],
    write: false,
  });
  return new Map(outputFiles.map((file) => [path.basename(file.path), file.contents]));
}

/** Modules find the console and the manual from their usual place, and workers in the bundle. */
function keepModuleUrls({ folder, placeOf, beforeRead }: Layout): Plugin {
  return {
    name: 'keep-module-urls',
    setup(bundler) {
      bundler.onLoad({ filter: /\.ts$/ }, ({ path: file }) => {
        const source = path.relative(ROOT, file).replaceAll(path.sep, '/');
        beforeRead?.(source);
        const place = JSON.stringify(path.posix.relative(folder, placeOf(source)));
        const contents = fs
          .readFileSync(file, 'utf8')
          .replaceAll(WORKER_URL, `'$1.js', import.meta['url']`)
          .replaceAll('import.meta.url', `new URL(${place}, import.meta.url).href`);
        return { contents, loader: 'ts' };
      });
    },
  };
}
