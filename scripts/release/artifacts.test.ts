import { afterAll, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { writeArchive } from '../image/archive.ts';
import { artifactsOf, imageName, verifyChecksums, writeChecksums } from './artifacts.ts';
import { readImage } from './image.ts';
import type { NamedImage } from './image.ts';
import { imageSbom, verifySbom } from './sbom.ts';
import type { Sbom } from './sbom.ts';

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-artifacts-'));
afterAll(() => fs.rmSync(folder, { recursive: true }));

test.each([
  ['walrus', 'docker.io/library/walrus'],
  ['team/walrus', 'docker.io/team/walrus'],
  ['localhost/walrus', 'localhost/walrus'],
  ['registry:5000/a/b', 'registry:5000/a/b'],
  ['registry.example.com/walrus', 'registry.example.com/walrus'],
])('imageName() qualifies %s as %s', (repository, qualified) => {
  expect(imageName(repository, '1.0.0')).toBe(`${qualified}:1.0.0`);
});

test.each(['', 'Team/walrus', 'walrus:1', 'a/b@sha256:0', 'https://example.com/a', 'a/', 'a b'])(
  'imageName() rejects "%s"',
  (repository) => expect(() => imageName(repository, '1.0.0')).toThrow('Invalid repository'),
);

test('verifyChecksums() names each changed or missing artifact', () => {
  const release = { folder, version: '1.0.0' };
  const files = Object.values(artifactsOf(release));
  for (const file of files) fs.writeFileSync(file, file);
  writeChecksums(release);
  for (const file of files) {
    fs.appendFileSync(file, '!');
    expect(() => verifyChecksums(release)).toThrow(`${path.basename(file)} does not match`);
    fs.rmSync(file);
    expect(() => verifyChecksums(release)).toThrow(path.basename(file));
    fs.writeFileSync(file, file);
  }
  expect(() => verifyChecksums(release)).not.toThrow();
});

test('the manual lists exactly the artifacts, and loads only rule files among them', () => {
  const names = Object.values(artifactsOf({ folder: '', version: 'VERSION' }));
  expect(
    fs.readFileSync('docs/internals/releasing.md', 'utf8').match(/(?<=^\| `)walrus-[^`]+/gm),
  ).toEqual(names);
  const loaded = fs.readFileSync('docs/monitoring.md', 'utf8').match(/(?<=rule_files: \[)[^\]]+/g);
  expect(names).toEqual(expect.arrayContaining([...loaded!]));
});

async function smallImage(): Promise<NamedImage> {
  const layer = Object.entries({
    'usr/bin/node': '',
    'lib/libc.so.6': '',
    'app/node_modules/a/package.json': '{"name":"a","version":"1"}',
    'app/node_modules/a/esm/package.json': '{"type":"module"}',
    'app/node_modules/a/node_modules/@s/b/package.json': '{"name":"@s/b","version":"1"}',
  }).map(([file, text]) => ({
    type: 'file' as const,
    path: file,
    mode: 0o644,
    content: Buffer.from(text),
  }));
  const out = path.join(folder, 'image.tar');
  const config = { User: '1', Entrypoint: [] };
  await writeArchive({ out, name: 'walrus:1', cpu: 'x64', config, layers: [layer] });
  return await readImage(out);
}

function lockedSbom(...names: string[]): Sbom {
  const library = (name: string): Sbom['components'][number] => ({
    'bom-ref': `${name}@1`,
    type: 'library',
    name,
    version: '1',
  });
  return {
    metadata: { component: library('walrus') },
    components: names.map(library),
    dependencies: [
      { ref: 'walrus@1', dependsOn: ['a@1', 'jest@1'] },
      { ref: 'jest@1', dependsOn: [] },
    ],
  };
}

test('imageSbom() lists the contents of the image, and no development tools', async () => {
  const sbom = imageSbom(lockedSbom('a', '@s/b', 'jest'), await smallImage(), '24.0.0');
  expect(sbom.components.map(({ name }) => name)).toEqual(['a', '@s/b', 'node', '/lib/libc.so.6']);
  expect(sbom.dependencies).toEqual([{ ref: 'walrus@1', dependsOn: ['a@1'] }]);
});

test('verifySbom() rejects a missing package, another image and another version', async () => {
  const image = await smallImage();
  const sbom = imageSbom(lockedSbom('a', '@s/b'), image, '24.0.0');
  expect(() => verifySbom(sbom, image, '1')).not.toThrow();
  expect(() => verifySbom(sbom, image, '2.0')).toThrow('2.0');
  expect(() => verifySbom(sbom, { ...image, digest: 'sha256:other' }, '1')).toThrow('other');
  expect(() => verifySbom(imageSbom(lockedSbom('a'), image, '24.0.0'), image, '1')).toThrow('@s/b');
});
