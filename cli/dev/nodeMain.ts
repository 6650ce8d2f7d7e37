/**
 * The process of a node in a local cluster. It runs what `walrus node` runs, responds to each
 * message of its parent with its view of the cluster, and never outlives that parent.
 */
import fs from 'node:fs';
import process from 'node:process';
import { isWalrusError, messageOf } from '../../base/errors.ts';
import type { RunningNode } from '../../node/main.ts';
import { readNodeConfig } from '../input/nodeConfig.ts';
import { exitCodeOf } from '../output/output.ts';
import { serveNode } from '../serveNode.ts';

/** The other nodes may still be creating files. */
const DELETE_RETRIES = 5;

/** The directory is '' for a cluster that keeps its data. */
const [throwawayDirectory = '', ...flags] = process.argv.slice(3);
const stop = new AbortController();
let running: RunningNode | null = null;

function onOrphaned(): void {
  if (throwawayDirectory === '') {
    stop.abort();
    return;
  }
  try {
    fs.rmSync(throwawayDirectory, { recursive: true, force: true, maxRetries: DELETE_RETRIES });
  } finally {
    process.kill(process.pid, 'SIGKILL');
  }
}

for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, () => stop.abort());
// Sending fails only if the parent is gone, which `disconnect` reports.
process.on('message', () => process.send?.({ view: running?.view ?? null }, () => undefined));
process.on('disconnect', onOrphaned);
process.channel?.unref();
if (!process.connected) onOrphaned(); // while the modules were loading

try {
  // The nodes share a developer's machine, and would start more slowly with I/O threads.
  const { settings, errors } = await readNodeConfig(flags, process.env, { cpuCount: 1 });
  if (errors[0] !== undefined) throw errors[0];
  await serveNode(settings, stop.signal, (node) => (running = node));
} catch (error) {
  if (!isWalrusError(error)) throw error;
  process.stderr.write(`${messageOf(error)}\n`);
  process.exitCode = exitCodeOf(error);
}
