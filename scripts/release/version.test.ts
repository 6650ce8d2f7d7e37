import { afterAll, beforeEach, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { RELEASES } from '../../e2e/upgrade/released.ts';
import { VERSION_COPIES, checkTag, readVersion, staleCopies, syncVersion } from './version.ts';

const ROOT = path.resolve(__dirname, '..', '..');
const FILES = Object.keys(VERSION_COPIES);
const copy = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-version-'));

beforeEach(() => {
  for (const file of FILES) fs.cpSync(path.join(ROOT, file), path.join(copy, file));
});
afterAll(() => fs.rmSync(copy, { recursive: true }));

function read(root: string, file: string): string {
  return fs.readFileSync(path.join(root, file), 'utf8');
}

function setVersion(version: string): string[] {
  fs.writeFileSync(path.join(copy, 'package.json'), JSON.stringify({ version }));
  return syncVersion(copy);
}

test('every copy of the version matches package.json (`npm run version` updates them)', () => {
  expect([...staleCopies(ROOT).keys()]).toEqual([]);
});

test('the changelog has this version, and the upgrade tests have every earlier one', () => {
  const sections = read(ROOT, 'CHANGELOG.md').match(/(?<=^## )\S+/gm);
  expect(sections).toEqual([readVersion(ROOT), ...Object.keys(RELEASES).reverse()]);
});

test('syncVersion() changes the versions and nothing else', () => {
  expect(setVersion('9.8.7-rc.1')).toEqual(FILES);
  expect(read(copy, 'helm/golden/one-namespace.yaml')).not.toContain(readVersion(ROOT));
  for (const file of FILES)
    expect(read(copy, file).replaceAll('9.8.7-rc.1', readVersion(ROOT))).toBe(read(ROOT, file));
  expect(syncVersion(copy)).toEqual([]);
});

test('syncVersion() rejects a file that has lost its version', () => {
  fs.writeFileSync(path.join(copy, 'Dockerfile'), 'FROM scratch\n');
  expect(() => setVersion('1.0.0')).toThrow('Cannot find the version in Dockerfile');
});

test.each(['1.0', 'v1.0.0', '1.0.0+build', '1.0.0-a-', `1.0.0-${'a'.repeat(51)}`])(
  'syncVersion() rejects %s',
  (version) => expect(() => setVersion(version)).toThrow('must be X.Y.Z'),
);

test('checkTag() accepts only the tag of a release that has a changelog section', () => {
  expect(() => checkTag('v1.0.0', '1.0.0', '## 1.0.0\n')).not.toThrow();
  expect(() => checkTag('v0.2.0', '0.1.0', '## 0.2.0\n')).toThrow('does not match');
  expect(() => checkTag('v1.0.0-dev', '1.0.0-dev', '## 1.0.0-dev\n')).toThrow('development');
  expect(() => checkTag('v1.0.0', '1.0.0', '## 1.0.0-dev\n')).toThrow('no section');
});
