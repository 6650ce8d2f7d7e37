/**
 * `npm run e2e:containers`: builds the Dockerfile, and runs the Compose file and the systemd unit
 * of docs/hosts.md. It needs root, on Debian or Ubuntu.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { run, tryRun } from '../../scripts/tools/commands.ts';
import { installGlobally, pack } from '../../scripts/tools/installs.ts';
import { runCompose } from './compose.ts';
import { buildBase, buildWalrus, prepareEngine } from './images.ts';
import { runSystemd } from './systemd.ts';

const RUN_MS_MAX = 900_000;

async function step(name: string, action: () => Promise<unknown>): Promise<void> {
  await action();
  process.stderr.write(
    `containers: ${(performance.now() / 1000).toFixed(0).padStart(4)} s  ${name}\n`,
  );
}

async function build(): Promise<void> {
  using folder = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-containers-'));
  try {
    await prepareEngine(folder.path);
    await step('made the base image', buildBase);
    await step('built the Dockerfile', buildWalrus);
    const bin = await installGlobally(path.join(folder.path, 'installed'), await pack(folder.path));
    const env = { ...process.env, PATH: bin + path.delimiter + (process.env['PATH'] ?? '') };
    // The manual's addresses and ports then lead only to these containers.
    const isolated = ['--net', '--mount', process.execPath, import.meta.filename, folder.path];
    await run('unshare', isolated, { env, timeoutMs: RUN_MS_MAX, isShown: true });
  } finally {
    await tryRun('umount', ['--recursive', path.join(folder.path, 'store', 'overlay')]);
  }
}

async function runIsolated(folder: string): Promise<void> {
  await run('ip', ['link', 'set', 'lo', 'up']);
  try {
    await step('ran the Compose file', () => runCompose(folder));
    await step('ran the systemd unit', () => runSystemd(folder));
  } finally {
    await run('podman', ['rm', '--all', '--force', '--time=0']);
  }
}

const [given] = process.argv.slice(2);
await (given === undefined ? build() : runIsolated(given));
