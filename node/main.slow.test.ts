/** The order in which a node's process stops, also after a start that has failed. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../base/testing/ports.ts';
import { connect } from '../client/index.ts';
import { waitFor } from '../scripts/tools/wait.ts';
import { resolveConfig } from './config/config.ts';
import { RealDisk } from './io/disk/realDisk.ts';
import { runNode } from './main.ts';
import { DiskOpening } from './start/diskOpening.ts';
import { Shutdown } from './start/shutdown.ts';
import { LOCK_PATH } from './storage/geometry.ts';

afterEach(() => {
  jest.restoreAllMocks();
});

function createFolder() {
  return fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-main-'));
}

function start(folder: string, [client, peer, http]: readonly number[], ...flags: string[]) {
  const argv = [
    `--client-port=${client!}`,
    `--peer-port=${peer!}`,
    `--http-port=${http!}`,
    `--data-dir=${folder}/data`,
    `--log-file=${folder}/log`,
    ...flags,
  ];
  return runNode(resolveConfig({ argv, env: {} }).settings);
}

async function occupy(port: number): Promise<net.Server> {
  const server = net.createServer();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return server;
}

async function expectFree(ports: readonly number[]): Promise<void> {
  for (const port of ports) {
    await using server = await occupy(port);
    expect(server.listening).toBe(true);
  }
}

test('a node hands over, sends clients away, closes its disk, and then its other ports', async () => {
  using folder = createFolder();
  const ports = await freePorts(3);
  const node = await start(folder.path, ports);
  await node.registered;
  const step = jest.spyOn(Shutdown.prototype, 'step');
  await node.stop();
  expect(step.mock.calls.map(([name]) => name)).toEqual([
    'finishing requests',
    'handing segments over',
    'handing the metadata over',
    'sending clients away',
    'closing the disk',
    'closing the client ports',
    'closing the schema registry',
    'closing the object stores',
    'ending compaction',
    'ending the checks of batches',
    'ending recompression',
    'closing the peer port',
    'closing the http port',
    'closing connections',
    'flushing the audit log',
    'cancelling timers',
  ]);
  const again = await start(folder.path, ports);
  await again.registered;
  await again.stop();
});

test('a node that cannot open its last port closes the others', async () => {
  using folder = createFolder();
  const ports = await freePorts(3);
  await using taken = await occupy(ports[2]!);
  await expect(start(folder.path, ports)).rejects.toMatchObject({ code: 'ADDRESS_IN_USE' });
  expect(taken.listening).toBe(true);
  await expectFree(ports.slice(0, 2));
});

test('a node that cannot open its Raft log closes its ports, and unlocks its disk', async () => {
  using folder = createFolder();
  const ports = await freePorts(3);
  const first = await start(folder.path, ports);
  await first.registered;
  await first.stop();
  const raft = path.join(folder.path, 'data', 'raft');
  fs.cpSync(raft, `${folder.path}/intact`, { recursive: true });
  for (const name of fs.readdirSync(raft))
    fs.writeFileSync(path.join(raft, name), 'x'.repeat(4096));
  const failed = await start(folder.path, ports);
  expect(await failed.ended).not.toBeNull();
  await expectFree(ports);
  fs.cpSync(`${folder.path}/intact`, raft, { recursive: true });
  const repaired = await start(folder.path, ports);
  await repaired.registered;
  await repaired.stop();
});

test('a node that is stopped before it has opened its disk leaves it unlocked', async () => {
  using folder = createFolder();
  const ports = await freePorts(3);
  const early = await start(folder.path, ports);
  await early.stop();
  await expect(early.registered).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
  const node = await start(folder.path, ports);
  await node.registered;
  await node.stop();
});

test('a stop waits for a disk that is being opened, and unlocks it', async () => {
  using folder = createFolder();
  const isLocked = Promise.withResolvers<null>();
  const open = jest.spyOn(DiskOpening.prototype, 'open');
  open.mockImplementation(async function (this: DiskOpening, ...args) {
    open.mockRestore();
    const storage = await this.open(...args);
    isLocked.resolve(null);
    return sleep(300, storage);
  });
  const node = await start(folder.path, await freePorts(3));
  await isLocked.promise;
  await node.stop();
  expect(() => new RealDisk(`${folder.path}/data`).lock(LOCK_PATH).release()).not.toThrow();
  await expect(node.registered).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
});

test('a node that is stopped between two attempts to join rejects `registered`', async () => {
  using folder = createFolder();
  const [silent, ...ports] = await freePorts(4);
  const node = await start(folder.path, ports, `--join=127.0.0.1:${silent!}`);
  await waitFor('the first attempt has failed', 120_000, () =>
    fs.readFileSync(`${folder.path}/log`, 'utf8').includes('a member does not respond yet'),
  );
  await node.stop();
  await expect(node.registered).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
});

test('a node that has left its cluster keeps only its HTTP port, until it is stopped', async () => {
  using firstFolder = createFolder();
  using secondFolder = createFolder();
  const all = await freePorts(6);
  const ports = all.slice(3);
  const first = await start(firstFolder.path, all);
  await first.registered;
  const join = `--join=127.0.0.1:${first.ports.peer}`;
  const second = await start(secondFolder.path, ports, '--node-id=2', join);
  await second.registered;
  const client = await connect({ addresses: [first.clientAddress] });
  await client.admin.decommissionNode(2);
  await client.close();
  const isFree = (port: number) =>
    expectFree([port]).then(
      () => true,
      () => false,
    );
  await waitFor('the peer port is closed', 120_000, () => isFree(second.ports.peer));
  expect(await Promise.all(ports.map(isFree))).toEqual([true, true, false]);
  await second.stop();
  await expectFree(ports);
  await first.stop();
});
