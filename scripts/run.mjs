// Runs a script of this project in this process, after installing the dependencies if they are
// missing or out of date. It is JavaScript and imports no package, so that any Node.js can start it
// in a new clone.
// Usage: node scripts/run.mjs SCRIPT [ARGS...]
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import module from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const root = path.dirname(path.dirname(fileURLToPath(import.meta.url)));
const modules = path.join(root, 'node_modules');

function fail(message) {
  process.stderr.write(`walrus: ${message}\n`);
  process.exit(1);
}

// npm only warns about `engines`.
function checkNode() {
  const { engines } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
  const [majorMin, minorMin] = engines.node.match(/\d+/g).map(Number);
  const [major, minor] = process.versions.node.split('.').map(Number);
  if (major < majorMin || (major === majorMin && minor < minorMin))
    fail(`Node.js ${majorMin}.${minorMin} or newer is needed, and this is ${process.version}`);
}

/**
 * The packages of a lock file by their places; null when there is none, or none that can be read.
 */
function packagesOf(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8')).packages;
  } catch {
    return null;
  }
}

// npm writes down last what it has installed: who did, and whether by this script, does not matter.
function isInstalled() {
  const installed = packagesOf(path.join(modules, '.package-lock.json'));
  const wanted = packagesOf(path.join(root, 'package-lock.json'));
  if (installed === null || wanted === null) return false;
  return Object.entries(wanted).every(([place, { version, integrity, optional, devOptional }]) => {
    const found = installed[place];
    // The project itself; and what is optional is left out on other platforms.
    if (place === '' || found === undefined)
      return place === '' || Boolean(optional ?? devOptional);
    return found.version === version && found.integrity === integrity;
  });
}

function install() {
  process.stderr.write('walrus: installing dependencies (npm ci), this takes a minute\n');
  const npm = spawnSync('npm ci --no-audit --no-fund --loglevel=error', {
    shell: true, // on Windows, npm is a batch file
    cwd: root,
    stdio: ['ignore', 2, 2],
    env: withoutNpmState(),
  });
  if (npm.status === 0) return;
  const reason = npm.error?.message ?? `exit code ${npm.status}`;
  fail(`npm ci failed (${reason}); it needs npm on the PATH and access to a package registry`);
}

// What the outer npm passes on would make the inner one behave as if called from a script of its
// own.
function withoutNpmState() {
  return Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^npm_(lifecycle|package|command)/.test(name)),
  );
}

checkNode();
if (!isInstalled()) install();
// The script and the processes that it starts find the TypeScript compiled, and start in a fifth of
// the time.
process.env.NODE_COMPILE_CACHE ??= path.join(modules, '.cache', 'walrus');
module.enableCompileCache();
const script = path.resolve(process.argv[2]);
process.argv.splice(1, 2, script);
await import(pathToFileURL(script).href);
