#!/usr/bin/env node
// Starts `walrus` from the bundle of a package or a checkout. This is plain JavaScript, so that an
// older Node.js gets as far as the error about its version.
import { existsSync } from 'node:fs';
import module from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import v8 from 'node:v8';

const root = path.dirname(path.dirname(fileURLToPath(import.meta.url)));
/** Not a command: cli/dev/nodeProcess.ts starts the nodes of a local cluster this way. */
const isDevNode = process.argv[2] === 'dev-node' && process.send !== undefined;
const source = path.join(root, 'cli', isDevNode ? 'dev/nodeMain.ts' : 'main.ts');
const bundled = isDevNode ? 'nodeMain.js' : 'main.js';
const packaged = path.join(root, 'dist', 'bundle', bundled);
const isCheckout = existsSync(source);
/** As in `engines` of package.json. */
const NODE_MAJOR_MIN = 26;
const NODE_MINOR_MIN = 14;
const READ_MANY_BYTES = ['consume', 'bench'];
const MOVE_MANY_BYTES = ['node', 'dev-node', ...READ_MANY_BYTES];

function fail(message) {
  process.stderr.write(`walrus: ${message}\n`);
  process.exit(1);
}

async function findInCheckout() {
  const { currentBundle } = await import('../scripts/bundle/current.mjs');
  const folder = currentBundle();
  return folder === null ? source : path.join(folder, bundled);
}

const [major, minor] = process.versions.node.split('.').map(Number);
if (major < NODE_MAJOR_MIN || (major === NODE_MAJOR_MIN && minor < NODE_MINOR_MIN)) {
  const needed = `${NODE_MAJOR_MIN}.${NODE_MINOR_MIN}`;
  fail(`Node.js ${needed} or newer is needed, and this is ${process.version}`);
} else if (!isCheckout && !existsSync(packaged)) {
  fail('its compiled code is missing; install it again with npm install --ignore-scripts=false');
} else {
  const main = isCheckout ? await findInCheckout() : packaged;
  // V8 collects the garbage of the whole heap whenever buffers have taken another 64 MiB, which is
  // several times a second under load (nodejs/node#61967). Node.js 26 has this option off.
  if (MOVE_MANY_BYTES.includes(process.argv[2]) && major === 26)
    v8.setFlagsFromString('--external-memory-accounted-in-global-limit');
  // A reader's heap is small. After a full collection, V8 may set a limit that the next few
  // responses exceed, and then collects everything again and again. That halves the rate.
  if (READ_MANY_BYTES.includes(process.argv[2]))
    v8.setFlagsFromString('--heap-growing-percent=300');
  // Tests start a checkout's command, and the local nodes of a package, so often that their code is
  // compiled only once. Where the cache cannot be written, all works without it.
  const modules = path.join(root, 'node_modules');
  if (isCheckout ? existsSync(modules) : isDevNode)
    module.enableCompileCache(path.join(modules, '.cache', 'walrus'));
  await import(pathToFileURL(main).href);
}
