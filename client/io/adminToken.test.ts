import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { readAdminTokens } from './adminToken.ts';

const HEX = '5be1c07a93d24f68b0a7e3c19d4f2a86';
const BASE64 = 'q3Jx8VnZ0uK1+bT7cYw2Lr9eHs4/GdAf6MiPo5XjN8kUyB1tEz0WvC3lRa7SgDhQ';
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-token-'));

afterAll(() => fs.rmSync(folder, { recursive: true }));

function tokensOf(text: string): readonly string[] {
  const file = path.join(folder, 'file');
  fs.writeFileSync(file, text);
  return readAdminTokens(file);
}

test.each([
  ['a title', `token\r\n${HEX}\r\n`, 1],
  ['a remark', `${HEX}\n// rotated by the platform team in January\n`, 2],
  ['the rest of a wrapped line', `# wrapped\n${BASE64}\nx9c=\n`, 3],
  ['a rule', `+${'-'.repeat(40)}+\n${HEX}\n`, 1],
  ['a long title', `production-cluster-admin-token-2027\n${HEX}\n`, 1],
  ['a placeholder', 'REPLACE_WITH_OUTPUT_OF_OPENSSL_RAND', 1],
  ['an unexpanded variable', '${WALRUS_ADMIN_TOKEN_FROM_VAULT_PROD}', 1],
  ['31 characters', HEX.slice(1), 1],
])('a file with %s is rejected', (_, text, line) => {
  expect(() => tokensOf(text)).toThrow(`line ${line} is neither a # comment nor a token`);
});

test('the rejection does not show the line, which may be a token in use', () => {
  expect(() => tokensOf('hunter2')).toThrow(/^(?!.*hunter2)/);
});

test.each([
  HEX,
  BASE64,
  '1b9d6bcd-bbfd-4b2d-9b5d-ab8dfbbd4bed',
  'x#7$Lq!2vR^9m&Zk*4Tp(8)Wd_3+Yh=6',
])('%s is a token, and a comment is none', (token) => {
  expect(tokensOf(`# admin token\n${token}\n  #old\n`)).toEqual([token]);
});

test('a file needs a token besides its comments', () => {
  expect(() => tokensOf('# admin token\n')).toThrow('only comments');
});
