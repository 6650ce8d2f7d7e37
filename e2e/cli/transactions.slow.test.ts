/** Transactions and compacted topics through the CLI, and through the clients of each release. */
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { connect } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { Cluster } from '../launcher/cluster.ts';
import { PREVIOUS_COMMIT, isKnown, previousCommand } from '../upgrade/released.ts';
import { runChecked, walrus } from './walrus.ts';

const LIMIT_MS = 120_000;
jest.setTimeout(LIMIT_MS);

let directory: string;
let cluster: Cluster;
let client: Client;

/** @returns the output of a command that succeeds. */
async function run(line: string): Promise<string> {
  return (await runChecked(cluster.addresses.join(), line)).out;
}

function fileWith(text: string): string {
  const file = path.join(directory, 'input');
  fs.writeFileSync(file, text);
  return file;
}

beforeAll(async () => {
  directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-transactions-'));
  cluster = await Cluster.start({
    nodesCount: 1,
    directory,
    settings: ['--access-control', 'log'],
  });
  client = await connect({ addresses: cluster.addresses });
});
afterAll(async () => {
  client.abort();
  await cluster.end();
  fs.rmSync(directory, { recursive: true, force: true });
});

test('an open transaction is listed, holds consume back, and is aborted', async () => {
  await run('topic create orders');
  await client.transaction((tx) => tx.send('orders', { value: 'one' }));
  const stuck = client.transaction(
    async (tx) => {
      await tx.send('orders', { value: 'open' });
      await waitFor('the record is stored', LIMIT_MS, async () =>
        (await run('consume orders --read-uncommitted')).includes('open'),
      );
      await waitFor('the transaction is listed', LIMIT_MS, async () =>
        (await run('transaction list')).includes('Ongoing'),
      );
      expect(await walrus(cluster.addresses.join(), ['consume', 'orders'])).toEqual({
        code: 0,
        out: 'one\n',
        err: expect.stringContaining('an open transaction may hold back'),
      });
      expect(await run('transaction list')).toMatch(/^stuck +Ongoing +\d+s +1$/m);
      expect(await run('transaction describe stuck')).toContain('orders/0');
      expect(await run('transaction abort stuck')).toContain('Aborted');
    },
    { transactionalId: 'stuck' },
  );
  await expect(stuck).rejects.toMatchObject({ details: { outcome: 'aborted' } });
  await client.transaction((tx) => tx.send('orders', { value: 'two' }));
  expect(await run('consume orders --group g')).toBe('one\ntwo\n');
  expect(await client.admin.listGroupOffsets('g')).toMatchObject([{ lag: 0 }]);
});

test('consume waits for a record behind an open transaction, and says why', async () => {
  await run('topic create held');
  const abandoned = client.transaction(
    async (tx) => {
      await tx.send('held', { value: 'open' });
      await waitFor('the record is stored', LIMIT_MS, async () =>
        (await run('consume held --read-uncommitted')).includes('open'),
      );
      await run('put held behind');
      expect(await walrus(cluster.addresses.join(), ['consume', 'held'])).toEqual({
        code: 0,
        out: 'behind\n',
        err: expect.stringContaining('an open transaction may hold back'),
      });
    },
    { timeoutMs: 12_000 },
  );
  await expect(abandoned).rejects.toMatchObject({ details: { outcome: 'aborted' } });
});

test.each(['alone', 'member --subscribe'])(
  '--max-messages commits exactly that many: %s',
  async (flags) => {
    const [name = ''] = flags.split(' ');
    await run(`topic create ${name}`);
    await run(`produce ${name} ${fileWith('a\nb\nc\nd\ne\n')}`);
    for (const [count, out, offset] of [
      [2, 'a\nb\n', 2],
      [3, 'c\nd\ne\n', 5],
    ]) {
      const args = `consume ${name} -n ${count} --group ${flags}`.split(' ');
      expect(await walrus(cluster.addresses.join(), args)).toEqual({ code: 0, out, err: '' });
      expect(await client.admin.listGroupOffsets(name)).toMatchObject([{ offset }]);
    }
  },
);

test('keys and tombstones are written, compacted and shown', async () => {
  const configs = ['cleanup.policy=compact', 'min.cleanable.dirty.ratio=0', 'segment.entries=1'];
  await run(`topic create prices --config ${configs.join(' --config ')}`);
  expect(await run('topic describe prices --json')).toMatch(/cleanup\.policy[^}]*compact/);
  const flags = '--key-separator = --null-marker NULL';
  await run(`produce prices ${fileWith('a=1\nb=2\nc=3\nb=NULL\n')} ${flags}`);
  const keyless = await walrus(cluster.addresses.join(), ['produce', 'prices', fileWith('x\n')]);
  expect(keyless).toMatchObject({ err: expect.stringMatching(/compact.*key|key.*compact/) });
  const read = (): Promise<string> => run(`consume prices --format key-value ${flags}`);
  await waitFor('it is compacted', LIMIT_MS, async () => !(await read()).includes('b=2'));
  expect(await read()).toBe('a=1\nc=3\nb=NULL\n');
  await run('verify');
});

test('ACLs name transactional ids', async () => {
  await run('acl allow ann --write --transactional-id app-* --literal-transactional-id a,b');
  expect(await client.admin.listAcls()).toMatchObject([
    { resource: 'transactionalId', pattern: 'literal', name: 'a,b' },
    { resource: 'transactionalId', pattern: 'prefix', name: 'app-' },
  ]);
  await run('acl remove ann');
});

(isKnown(PREVIOUS_COMMIT) ? test : test.skip)(
  'a client of the previous release reads committed records, and across gaps',
  async () => {
    const command = await previousCommand('consume');
    const consume = (topic: string): Promise<string> =>
      new Promise((resolve) => {
        const args = [...command, topic, '--addr', cluster.addresses.join()];
        execFile(process.execPath, args, (_, out, err) => resolve(out + err));
      });
    expect(await consume('orders')).toBe('one\ntwo\n');
    expect(await consume('prices')).toContain('1\n3\n');
  },
);

test('a dump of the stopped node shows tombstones', async () => {
  const node = cluster.nodes[0]!;
  await node.stop();
  const args = ['dump', 'prices', '--data-dir', node.dataDir, '--null-marker', 'NULL'];
  expect((await walrus('', [...args, '--format', 'key-value'])).out).toBe('a\t1\nc\t3\nb\tNULL\n');
  expect((await walrus('', args)).err).toContain('no meaning with --format json');
});
