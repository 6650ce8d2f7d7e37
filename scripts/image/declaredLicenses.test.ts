import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { thisMachine } from './base.ts';
import { declaredLicenses } from './declaredLicenses.ts';
import { productionPackages } from './packages.ts';
import type { Lock } from './packages.ts';

const root = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-declared-'));
afterAll(() => fs.rmSync(root, { recursive: true }));

function install(name: string, fields: object, licenseText?: string): string {
  const folder = fs.mkdtempSync(path.join(root, name));
  const manifest = { name, version: '1', license: 'MIT', repository: 'a.git', ...fields };
  fs.writeFileSync(path.join(folder, 'package.json'), JSON.stringify(manifest));
  if (licenseText !== undefined) fs.writeFileSync(path.join(folder, 'LICENSE.md'), licenseText);
  return folder;
}

test('a package without a license file gets that of its repository, and says whose it is', () => {
  const text = declaredLicenses([
    install('other', { repository: 'b.git' }, 'Copyright Bob'),
    install('native', { author: { name: 'Ann' }, repository: { url: 'a.git' } }),
    install('main', {}, 'Copyright Ann'),
  ]);
  expect(text.slice(text.indexOf('==>'))).toBe(`==> native@1
Declared license: MIT
Author: Ann
Repository: a.git
License file of main@1:

Copyright Ann
`);
});

test.each([{ license: 'ISC' }, { repository: 'b.git' }])('no text is borrowed for %j', (fields) => {
  const folders = [install('main', {}, 'Copyright Ann'), install('native', fields)];
  expect(() => declaredLicenses(folders)).toThrow('native@1 has no license file');
});

test('only a listed package gets the text of another one by its author', () => {
  const parser = install(
    'fast-xml-parser',
    { author: 'Ann', repository: 'b.git' },
    'Copyright Ann',
  );
  const beside = (name: string, author: string): string =>
    declaredLicenses([parser, install('part', { name, author })]);
  expect(beside('@nodable/entities', 'Ann')).toContain('License file of fast-xml-parser@1');
  expect(() => beside('@nodable/entities', 'Bob')).toThrow('has no license file');
  expect(() => beside('other', 'Ann')).toThrow('has no license file');
});

// The image is made from an ELF build of Node.js, which only Linux has.
const testOnLinux = process.platform === 'linux' ? test : test.skip;

testOnLinux('every package of the image has a license text', () => {
  const lock = JSON.parse(fs.readFileSync('package-lock.json', 'utf8')) as Lock;
  const folders = productionPackages(lock, thisMachine().platform);
  expect(declaredLicenses(folders)).toContain('License file of snappy@');
});

test('a package with its licenses in its source gets those notices', () => {
  const text = declaredLicenses([path.resolve(__dirname, '../../node_modules/@bufbuild/protobuf')]);
  expect(text).toMatch(
    /Copyright .* Buf Technologies.*Apache License.*Copyright 2008 Google.*Redistribution/s,
  );
});
