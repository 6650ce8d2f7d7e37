/** The package as users get it: from a file, from git, for one project or for the whole machine. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { manualFiles } from '../image/manualFiles.ts';
import { CommandError, run } from './commands.ts';

const ROOT = path.resolve(import.meta.dirname, '..', '..');
/** An install from git fetches the compiler, too. */
const INSTALL_MS_MAX = 600_000;
/** How long a registry mirror may lag behind a release. */
const MIRROR_LAG_MS_MAX = 2 * 86_400_000;
/** What is committed. */
export const GIT_SOURCE = `git+file://${ROOT}`;

const WANTED = [
  ...manualFiles(ROOT),
  'package.json',
  'dist/client/index.d.ts',
  'dist/client/index.cjs',
  'dist/cli/dev/index.cjs',
  'dist/node/io/embedded/index.cjs',
  'dist/bundle/main.js',
  'dist/bundle/main.js.map',
  'cli/walrus.mjs',
  'cli/kubectl-walrus.mjs',
  ...['index.html', 'main.js', 'worker.js', 'style.css', 'logo.svg', 'licenses.txt'].map(
    (name) => `dist/console/${name}`,
  ),
];
const COMPILED = /^dist\/(?!.*(?:\.test\.|\/testing\/|\/sim\/)).*\.(?:js|js\.map|d\.ts)$/;

/**
 * Packs the checkout. @returns The file, which holds compiled code with its types and the
 * manual, and neither sources nor tests.
 */
export async function pack(folder: string): Promise<string> {
  const args = ['pack', '--pack-destination', folder];
  await run('npm', args, { cwd: ROOT, timeoutMs: INSTALL_MS_MAX });
  const [name = ''] = fs.readdirSync(folder).filter((each) => each.endsWith('.tgz'));
  const file = path.join(folder, name);
  const list = (await run('tar', ['-tzf', file])).trim().split('\n');
  const names = list.map((line) => line.replace(/^package\//, ''));
  const missing = WANTED.filter((each) => !names.includes(each));
  assert.deepEqual(missing, [], 'the package lacks files');
  const useless = names.filter((each) => !COMPILED.test(each) && !WANTED.includes(each));
  assert.deepEqual(useless, [], 'the package holds what nobody needs');
  return file;
}

/**
 * Users install without our lock file. The AWS SDK releases dozens of packages at once, every day,
 * and a mirror can have only some of them. The second attempt leaves such a release out.
 */
async function npmInstall(args: readonly string[], cwd: string): Promise<void> {
  const options = { cwd, timeoutMs: INSTALL_MS_MAX };
  try {
    await run('npm', ['install', ...args], options);
  } catch (error) {
    if (!(error instanceof CommandError && error.stderr.includes('code ETARGET'))) throw error;
    const before = new Date(Date.now() - MIRROR_LAG_MS_MAX).toISOString();
    process.stderr.write(`${error.message}\nRetrying with packages published before ${before}\n`);
    await run('npm', ['install', '--before', before, ...args], options);
  }
}

/** Runs `npm install` in a new project. @returns The project's folder. */
export async function installInProject(
  folder: string,
  ...args: readonly string[]
): Promise<string> {
  fs.mkdirSync(folder);
  fs.writeFileSync(path.join(folder, 'package.json'), '{}');
  await npmInstall(args, folder);
  return folder;
}

/**
 * Installs a package for the whole machine, which is a folder here. @returns Where its command is.
 */
export async function installGlobally(prefix: string, source: string): Promise<string> {
  await npmInstall(['--global', '--prefix', prefix, source], process.cwd());
  return path.join(prefix, 'bin');
}

/** Installs a version of Node.js. @returns Where its program is. */
export async function installNode(folder: string, version: string): Promise<string> {
  const name = `node-${process.platform}-${process.arch}`;
  await installInProject(folder, `${name}@${version}`);
  return path.join(folder, 'node_modules', name, 'bin');
}
