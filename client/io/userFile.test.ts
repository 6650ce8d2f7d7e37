import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { afterAll, describe, expect, test } from '@jest/globals';
import { passwordIn } from '../../cli/input/newPassword.ts';
import { parseProperties } from '../../cli/mirror/properties.ts';
import { adminTokenHeader } from './adminToken.ts';
import { USER_FILE_BYTES_MAX } from './userFile.ts';
import { readUserText, readUserTextSync } from './userText.ts';

const ROOT = path.resolve(__dirname, '..', '..');
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-user-file-'));
afterAll(() => fs.rmSync(folder, { recursive: true }));

function fileWith(content: string | Uint8Array): string {
  const file = path.join(folder, 'file');
  fs.writeFileSync(file, content);
  return file;
}

test.each<[string, (line: string) => Buffer]>([
  ['no line ending', (line) => Buffer.from(line)],
  ['blank last lines', (line) => Buffer.from(`${line}\n\n \n`)],
  ['a byte-order mark and CRLF', (line) => Buffer.from(`\uFEFF${line}\r\n\r\n`)],
  ['UTF-16LE', (line) => Buffer.from(`\uFEFF${line}\r\n`, 'utf16le')],
  ['UTF-16BE', (line) => Buffer.from(`\uFEFF${line}\r\n`, 'utf16le').swap16()],
])('passwords, tokens and properties are read from a file with %s', (_, save) => {
  expect(passwordIn(fileWith(save(' pass wört ')), false)).toBe(' pass wört ');
  const token = '5be1c07a93d24f68b0a7e3c19d4f2a86';
  expect(adminTokenHeader({ WALRUS_ADMIN_TOKEN_FILE: fileWith(save(token)) })).toEqual({
    'x-walrus-admin-token': token,
  });
  expect(parseProperties(save('sasl.password=wört'))).toMatchObject([{ value: 'wört' }]);
});

test('a password that would be misread is an error', () => {
  const unmarked = Buffer.from('sasl.password=secret', 'utf16le');
  const latin1 = Buffer.from('sasl.username=ann\nsasl.password=wört', 'latin1');
  for (const bytes of [unmarked, latin1]) {
    expect(() => passwordIn(fileWith(bytes), false)).toThrow('save it in UTF-8');
    expect(() => parseProperties(bytes)).toThrow('save it in UTF-8');
  }
});

describe.each<[string, (file: string) => Promise<string>]>([
  ['readUserText', readUserText],
  ['readUserTextSync', (file) => Promise.resolve(file).then(readUserTextSync)],
])('%s()', (name, read) => {
  test.each<[string, () => string]>([
    ['there is no such file', () => path.join(folder, 'absent')],
    ['it is a directory', () => folder],
    ['it is larger than 16', () => '/dev/zero'],
    ['it is not UTF-8: save it in UTF-8', () => fileWith(Buffer.from('wört', 'latin1'))],
  ])('names the file, and that %s', async (reason, make) => {
    const file = make();
    await expect(read(file)).rejects.toThrow(`Cannot read ${file}: ${reason}`);
  });

  test('reads up to the limit, and never truncates', async () => {
    const file = fileWith(Buffer.alloc(USER_FILE_BYTES_MAX, 'a'));
    expect((await read(file)).length).toBe(USER_FILE_BYTES_MAX);
    fs.appendFileSync(file, 'a');
    await expect(read(file)).rejects.toThrow('larger');
  });

  test("reads a shell's pipe more than once", () => {
    const script = `const { ${name}: read } = await import('./client/io/userText.ts');
      console.log(...await Promise.all([read(process.argv[1]), read(process.argv[1])]))`;
    const args = ['-c', '"$0" -e "$1" <(printf token)', process.execPath, script];
    expect(execFileSync('bash', args, { cwd: ROOT, encoding: 'utf8' })).toBe('token token\n');
  });
});

test('only files that Walrus or the system has written are read in another way', () => {
  const readers = fs
    .globSync('{cli,client,node/io,operator}/**/*.ts', { cwd: ROOT })
    .filter((file) => !/\.test\.ts$|\/testing\//.test(file))
    .filter((file) => /\breadFile(Sync)?\b/.test(fs.readFileSync(path.join(ROOT, file), 'utf8')));
  expect([...readers].sort()).toEqual([
    'cli/commands/repl.ts',
    'cli/dev/localCluster.ts',
    'cli/manual/lookUp.ts',
    'cli/verify/checkpoint.ts',
    'node/io/disk/fileLock.ts',
    'node/io/embedded/index.ts',
    'node/io/metrics/eventLoopSampler.ts',
    'node/io/net/serverLimits.ts',
    'node/io/process/containerMemory.ts',
    'node/io/store/directoryStore.ts',
    'operator/kube/podAccess.ts',
  ]);
});
