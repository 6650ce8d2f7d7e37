/** An embedded store whose process was killed once its records were durable. */
import { spawnSync } from 'node:child_process';
import type { SpawnSyncReturns } from 'node:child_process';
import path from 'node:path';
import process from 'node:process';
import { pathToFileURL } from 'node:url';
import { assert } from '../../../base/assert.ts';
import { packEntries } from '../recorded.ts';
import type { Recorded, Recording } from './recording.ts';

export const RECORD_COUNT = 3000;

const WRITER = `
const { openStore } = await import(process.argv[1]);
const store = await openStore({ directory: 'data' });
for (let i = 0; i < ${RECORD_COUNT}; i += 1) store.topic('grün').push(Buffer.from(String(i).padEnd(1000)), 1);
store.topic('empty');
await store.flushed();
process.kill(process.pid, 'SIGKILL');
`;

/** Has the release in `folder` append records to the store `data` in `cwd`. */
export function writeStore(folder: string, cwd: string): SpawnSyncReturns<string> {
  const entry = pathToFileURL(path.join(folder, 'node/io/embedded/index.ts')).href;
  const args = ['--input-type=module', '-e', WRITER, entry];
  return spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
}

export function recordStore({ release, folder, directory }: Recording): Recorded {
  const { signal, stderr } = writeStore(folder, directory);
  assert(signal === 'SIGKILL', `The writer has failed: ${stderr}`);
  return { [`store-${release}.json.br`]: packEntries(directory, ['data']) };
}
