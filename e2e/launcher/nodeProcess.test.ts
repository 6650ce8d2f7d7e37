import { afterAll, afterEach, describe, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { waitFor } from '../../scripts/tools/wait.ts';
import { createNode } from './nodeProcess.ts';
import type { NodeProcess } from './nodeProcess.ts';

/** Answers /readyz on the port after --http-port. */
const FAKE_NODE = `
const port = Number(process.argv[process.argv.indexOf('--http-port') + 1]);
console.error('started');
require('node:http').createServer((_, response) => response.end()).listen(port, '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

describe('NodeProcess', () => {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-launcher-'));
  const started: NodeProcess[] = [];

  async function fakeNode(): Promise<{ node: NodeProcess; ends: string[] }> {
    const script = path.join(directory, 'fake.cjs');
    fs.writeFileSync(script, FAKE_NODE);
    const ends: string[] = [];
    const node = await createNode(directory, 1, {
      command: [script],
      onUnexpectedEnd: (message) => ends.push(message),
    });
    started.push(node);
    return { node, ends };
  }

  afterEach(async () => {
    for (const node of started.splice(0)) await node.kill();
  });

  afterAll(() => fs.rmSync(directory, { recursive: true }));

  test('restarts with a new log, and reports no requested exit', async () => {
    const { node, ends } = await fakeNode();
    node.start([]);
    await waitFor('ready', 10_000, () => node.isReady());
    expect(await node.stop()).toEqual({ code: 0, signal: null });
    expect(node.readLog()).toBe('started\n');
    node.start([]);
    await waitFor('ready', 10_000, () => node.isReady());
    expect(node.logFile).toContain('life-2');
    await node.kill();
    expect(await node.isReady()).toBe(false);
    expect(ends).toEqual([]);
  });

  test('is not ready while it is frozen', async () => {
    const { node } = await fakeNode();
    node.start([]);
    await waitFor('ready', 10_000, () => node.isReady());
    node.freeze();
    expect(await node.isReady()).toBe(false);
    node.thaw();
    await waitFor('ready', 10_000, () => node.isReady());
  });

  test('reports an unexpected exit', async () => {
    const { node, ends } = await fakeNode();
    node.start([]);
    await waitFor('ready', 10_000, () => node.isReady());
    process.kill(node.pid!, 'SIGKILL');
    await waitFor('the exit is reported', 10_000, () => ends.length === 1);
    expect(ends[0]).toContain('node 1 exited unexpectedly (SIGKILL)');
  });
});
