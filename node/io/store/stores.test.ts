import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { afterAll, describe, expect, test } from '@jest/globals';
import { concatBytes, decodeUtf8, encodeUtf8 } from '../../../base/bytes.ts';
import type { WalrusError } from '../../../base/errors.ts';
import { storeProblemOf } from '../../../base/objectStore.ts';
import { resolveConfig } from '../../config/config.ts';
import { RealClock } from '../realClock.ts';
import { DirectoryStore } from './directoryStore.ts';
import { S3Store } from './s3Store.ts';

process.env['AWS_EC2_METADATA_DISABLED'] = 'true';
const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-stores-'));
afterAll(() => fs.rmSync(directory, { recursive: true }));

const textOf = (pieces: readonly Uint8Array[] | null) => pieces && decodeUtf8(concatBytes(pieces));

describe('DirectoryStore', () => {
  test('stores, cuts, lists and deletes objects, and what a crash has left of them', async () => {
    const root = path.join(directory, 'a', 'b');
    const store = new DirectoryStore(root, new RealClock());
    expect([await store.get('x/1.0'), await store.list('x/')]).toEqual([null, []]);
    await store.put('x/1.0', [encodeUtf8('wal'), new Uint8Array(0), encodeUtf8('rus')]);
    fs.writeFileSync(path.join(root, 'x', '2.0.ab-cd.tmp'), '');
    const ranges = [undefined, ...[2, 5, 9].map((position) => ({ position, sizeBytes: 2 }))];
    const read = await Promise.all(ranges.map((range) => store.get('x/1.0', range)));
    expect(read.map(textOf)).toEqual(['walrus', 'lr', 's', '']);
    expect(await store.list('x/')).toEqual(['x/1.0']);
    await store.delete(['x/1.0', 'x/2.0', 'y/1.0']);
    expect(fs.readdirSync(root)).toEqual([]);
  });

  test('names a location that is no directory', async () => {
    const file = path.join(directory, 'file');
    fs.writeFileSync(file, '');
    await expect(new DirectoryStore(file, new RealClock()).get('x')).rejects.toThrow(
      'not a directory',
    );
  });
});

describe('S3Store', () => {
  for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'])
    fs.writeFileSync(path.join(directory, name), 'key\r\n');

  /** What a GET comes to, against a server that responds like this. */
  async function outcome(
    respond: (response: http.ServerResponse) => unknown,
    { scheme = 'http', isVerbose = false } = {},
  ): Promise<unknown> {
    const server = http
      .createServer((_, response) => void respond(response))
      .listen(0, '127.0.0.1');
    await once(server, 'listening');
    const endpoint = `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const argv = ['--object-store-endpoint', endpoint, '--object-store-keys-dir', directory];
    const store = new S3Store('s3://bucket', resolveConfig({ argv, env: {} }).settings);
    try {
      return textOf(await store.get('key', { position: 0, sizeBytes: 9 }));
    } catch (error) {
      return isVerbose ? String(error) : storeProblemOf(error as WalrusError);
    } finally {
      store.close();
      server.close().closeAllConnections();
    }
  }

  test.each([
    [404, 'NoSuchKey', null],
    [416, 'InvalidRange', ''],
    [404, 'NoSuchBucket', 'NoSuchBucket'],
    [403, 'InvalidAccessKeyId', 'AccessDenied'],
    [503, 'SlowDown', 'Throttled'],
  ])('takes %d %s for %p', async (status, code, expected) => {
    const body = `<Error><Code>${code}</Code><Message>No</Message></Error>`;
    expect(await outcome((response) => response.writeHead(status).end(body))).toBe(expected);
  });

  test('points at a wrong endpoint', async () => {
    const notFound = (response: http.ServerResponse): unknown => response.writeHead(404).end('No');
    expect(await outcome(notFound, { isVerbose: true })).toContain('without a bucket');
    expect(await outcome(notFound, { scheme: 'https', isVerbose: true })).toContain('use http://');
  });

  test("takes neither a proxy's 404 nor a broken download for damage", async () => {
    expect(await outcome((response) => response.writeHead(404).end('Not found'))).toBe('Failed');
    const breakOff = (response: http.ServerResponse): boolean =>
      response.writeHead(206, { 'content-length': 9 }).write('abc', () => response.destroy());
    expect(await outcome(breakOff)).toBe('Unreachable');
  });
});
