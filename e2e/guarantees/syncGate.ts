/**
 * A preload for a node, which lets a test hold its syncs. While the file `DATA_DIR.hold` exists, a
 * sync of any file that contains its text waits, and creates `DATA_DIR.held`. So only a sync that
 * covers the write in question is noticed. A kill cannot show this, as it keeps the page cache.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import process from 'node:process';
import threads from 'node:worker_threads';

const POLL_MS = 5;

if (threads.isMainThread)
  process.env['SYNC_GATE'] = process.argv[process.argv.indexOf('--data-dir') + 1];
const gate = process.env['SYNC_GATE'] ?? '';

function heldText(): Buffer | null {
  try {
    return fs.readFileSync(`${gate}.hold`);
  } catch {
    return null;
  }
}

/** Returns a function that tells whether this sync must still wait. */
function enter(descriptor: number): () => boolean {
  const text = heldText();
  if (text === null || !fs.fstatSync(descriptor).isFile()) return () => false;
  const content = Buffer.alloc(fs.fstatSync(descriptor).size);
  fs.readSync(descriptor, content, 0, content.length, 0);
  if (!content.includes(text)) return () => false;
  fs.writeFileSync(`${gate}.held`, '');
  return () => heldText()?.equals(text) === true;
}

for (const name of ['fsync', 'fdatasync'] as const) {
  const inBackground = fs[name];
  const blocking = fs[`${name}Sync`];
  Object.assign(fs, {
    [name]: (descriptor: number, done: fs.NoParamCallback): void => {
      const isHeld = enter(descriptor);
      const poll = (): void => {
        if (isHeld()) setTimeout(poll, POLL_MS);
        else inBackground(descriptor, done);
      };
      poll();
    },
    [`${name}Sync`]: (descriptor: number): void => {
      const isHeld = enter(descriptor);
      while (isHeld()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
      blocking(descriptor);
    },
  });
}

/** A node starts its threads without preloads. */
class GatedWorker extends threads.Worker {
  constructor(file: string | URL, options: threads.WorkerOptions = {}) {
    super(file, { ...options, execArgv: ['--require', import.meta.filename] });
  }
}

Object.assign(threads, { Worker: GatedWorker });
syncBuiltinESMExports();
