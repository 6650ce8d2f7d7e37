/** Sends records that are too large, does what each error says, and sends them again. */
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { afterAll, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { messageOf } from '../../base/errors.ts';
import { MIB } from '../../base/units.ts';
import { connect } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import { startNode } from './singleNode.ts';
import type { SingleNode } from './singleNode.ts';
import { walrus } from './walrus.ts';

jest.setTimeout(120_000);

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-advice-'));
let node: SingleNode;
beforeAll(async () => {
  node = await startNode(['--http-api']);
});
afterAll(async () => {
  await node.stop();
  fs.rmSync(folder, { recursive: true });
});

/** Each of these returns the error, or '' after a success. */
async function run(line: string): Promise<string> {
  const { code, out, err } = await walrus(node.address, line);
  return code === 0 ? '' : out + err;
}

async function sendWith(client: Client, value: string): Promise<string> {
  try {
    await (await client.producer({ topic: 'large' })).deliver({ value });
    return '';
  } catch (error) {
    return messageOf(error);
  }
}

function produceFile(value: string, flags: string): Promise<string> {
  fs.writeFileSync(path.join(folder, 'value'), value);
  return run(`produce large ${path.join(folder, 'value')}${flags}`);
}

const SENDERS = {
  async library(value: string) {
    const client = await connect({ addresses: [node.address] });
    return await sendWith(client, value).finally(() => client.abort());
  },
  lines: (value: string) => produceFile(value, ''),
  'whole file': (value: string) => produceFile(value, ' --whole-files'),
  text: (value: string) => run(`put large ${value}`),
  async http(body: string) {
    const url = `http://${node.httpAddress}/api/v1/topics/large/values`;
    const headers = { 'content-type': 'application/octet-stream' };
    const response = await fetch(url, { method: 'POST', headers, body });
    const text = await response.text();
    return response.status === 200 ? '' : text;
  },
};

async function recreateTopic(flags: string): Promise<void> {
  await run('topic delete large');
  expect(await run(`topic create large${flags}`)).toBe('');
}

/** Runs the error's command, and sets the node flag if the error or that command names one. */
async function follow(error: string, sizeBytes: number): Promise<void> {
  expect(error).toContain('`walrus ');
  const line = /`walrus (.*?)`/
    .exec(error)![1]!
    .replace('TOPIC', 'large')
    .replace('SIZE', `${sizeBytes}`);
  const { err } = await walrus(node.address, line);
  const flag = /raise (--[\w-]+) to (\w+)/.exec(err + error);
  if (flag !== null) await node.restart(flag.slice(1));
}

describe.each(Object.entries(SENDERS))('%s', (_, send) => {
  test.each([
    ['', 2 * MIB],
    [' --max-record-bytes 1000', 2000],
    [' --max-record-bytes 2MiB', 3 * MIB],
    [' --config max.message.bytes=1000', 2 * MIB],
  ])('the advice works for a topic with "%s" and %d bytes', async (flags, sizeBytes) => {
    await recreateTopic(flags);
    const value = 'x'.repeat(sizeBytes);
    await follow(await send(value), sizeBytes);
    expect(await send(value)).toBe('');
  });
});

test.each(['library', 'lines', 'text'] as const)(
  '%s: the advice works above 8 MiB',
  async (name) => {
    await recreateTopic('');
    const value = 'x'.repeat(9 * MIB);
    await follow(await SENDERS[name](value), value.length);
    expect(await SENDERS[name](value)).toBe('');
    await node.restart([]);
  },
);

test('a running client notices that --max-frame-bytes was raised', async () => {
  await recreateTopic('');
  const client = await connect({ addresses: [node.address] });
  const value = 'x'.repeat(2 * MIB);
  try {
    expect(await sendWith(client, value)).toContain('the nodes accept up to');
    await node.restart(['--max-frame-bytes', '3MiB']);
    await client.admin.listTopics();
    expect(await sendWith(client, value)).toBe('');
  } finally {
    client.abort();
    await node.restart([]);
  }
});
