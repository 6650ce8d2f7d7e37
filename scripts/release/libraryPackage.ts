/** A library's own package: those files of the full package that it imports. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import zlib from 'node:zlib';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { tar } from '../../base/binary/tar.ts';
import { SOFTWARE_VERSION } from '../../base/version.ts';
import { User } from '../tools/installedCli.ts';
import { installInProject } from '../tools/installs.ts';

const ROOT = path.resolve(import.meta.dirname, '..', '..');
const RELATIVE_IMPORT = /\b(?:from|import) ?\(?['"](\.{1,2}\/[^'"\n]+)\.js['"]/g;

export interface Library {
  /** `walrus/SUBPATH` becomes the package `walrus-SUBPATH`. */
  readonly subpath: string;
  /** Without its extension. */
  readonly entry: string;
  readonly description: string;
  readonly readme: string;
  readonly required: readonly string[];
  /** Native modules, without which it still works. */
  readonly optional: readonly string[];
  /** With all dependencies. */
  readonly installedBytesMax: number;
  /** TypeScript that uses it. */
  readonly program: string;
}

/** Packs it from the compiled code in `dist/`, into a folder. @returns The tarball. */
export async function packLibrary(library: Library, folder: string): Promise<string> {
  const copied = [
    'LICENSE',
    'NOTICE',
    `${library.entry}.cjs`,
    ...imported(library.entry, '.js'),
    ...imported(library.entry, '.d.ts'),
  ];
  const files = {
    'package.json': manifestOf(library, read('package.json')),
    'README.md': library.readme,
    ...Object.fromEntries(copied.map((name) => [name, read(name)])),
  };
  const archive = await tar(
    Object.entries(files).map(([name, text]) => {
      return { type: 'file', path: `package/${name}`, mode: 0o644, content: encodeUtf8(text) };
    }),
  );
  const tarball = path.resolve(folder, `walrus-${library.subpath}-${SOFTWARE_VERSION}.tgz`);
  fs.writeFileSync(tarball, zlib.gzipSync(archive));
  return tarball;
}

function read(name: string): string {
  return fs.readFileSync(path.join(ROOT, name), 'utf8');
}

function imported(entry: string, extension: string): Set<string> {
  const names = new Set([entry + extension]);
  for (const name of names) {
    for (const [, relative = ''] of read(name).matchAll(RELATIVE_IMPORT)) {
      names.add(path.posix.join(path.posix.dirname(name), relative + extension));
    }
  }
  return names;
}

function manifestOf(library: Library, text: string): string {
  const full = JSON.parse(text) as Record<string, Record<string, unknown>>;
  const { version, license, type, engines, dependencies = {}, peerDependencies } = full;
  const pinned = (names: readonly string[]): Record<string, unknown> =>
    Object.fromEntries(names.map((name) => [name, dependencies[name]]));
  const manifest = {
    name: `walrus-${library.subpath}`,
    description: library.description,
    version,
    license,
    type,
    engines,
    peerDependencies,
    types: `./${library.entry}.d.ts`,
    exports: { '.': full['exports']?.[`./${library.subpath}`], './package.json': './package.json' },
    dependencies: pinned(library.required),
    optionalDependencies: pinned(library.optional),
  };
  return `${JSON.stringify(manifest, null, 2)}\n`;
}

/** Installs it into a new project, and compiles its program strictly to `program.mjs`. */
export async function installLibrary(
  library: Library,
  tarball: string,
  folder: string,
): Promise<{ user: User; sizeBytes: number; removeOptional: () => void }> {
  const user = new User(await installInProject(folder, tarball));
  const modules = path.join(folder, 'node_modules');
  const sizeBytes = fs
    .readdirSync(modules, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, { parentPath, name }) => sum + fs.statSync(path.join(parentPath, name)).size, 0);
  assert.ok(sizeBytes <= library.installedBytesMax, `${tarball} installs ${sizeBytes} bytes`);
  fs.writeFileSync(path.join(folder, 'program.mts'), library.program);
  const tsc = path.join(ROOT, 'node_modules/@typescript/native/bin/tsc');
  await user.run(`node ${tsc} --strict --module nodenext --target es2022 --lib es2022 program.mts`);
  const removeOptional = (): void => {
    for (const name of library.optional) fs.rmSync(path.join(modules, name), { recursive: true });
  };
  return { user, sizeBytes, removeOptional };
}
