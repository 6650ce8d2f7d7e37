import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { packTar } from 'modern-tar';
import { writeArchive } from './archive.ts';
import type { ArchiveOptions } from './archive.ts';
import { readArchive } from './readArchive.ts';
import type { ArchivedImage } from './readArchive.ts';
import { tar } from '../../base/binary/tar.ts';
import type { TarEntry } from '../../base/binary/tar.ts';
import { untar } from './untar.ts';

let dir: string;
beforeAll(() => {
  dir = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-archive-'));
});
afterAll(() => fs.rmSync(dir, { recursive: true }));

function file(name: string, content: string, mode = 0o644, owner = 0): TarEntry {
  return { type: 'file', path: name, mode, owner, content: Buffer.from(content) };
}

const LONG = path.posix.join(...'x'.repeat(300).match(/.{1,80}/g)!);
const ENTRIES: readonly TarEntry[] = [
  { type: 'directory', path: 'bin', mode: 0o755 },
  file('bin/run', 'run', 0o755),
  file(LONG, 'long'),
  { type: 'link', path: 'bin/link', target: 'run' },
];
const CONFIG = { User: '1:1', Entrypoint: ['/bin/run'], Env: ['A=1'], Labels: { a: 'b' } };
const ARCHIVE = { name: 'x/y:1', cpu: 'x64', config: CONFIG };

async function image(changed: Partial<ArchiveOptions> = {}): Promise<ArchivedImage> {
  const out = path.join(dir, 'image.tar');
  await writeArchive({ out, ...ARCHIVE, layers: [ENTRIES], ...changed });
  const [only, ...more] = await readArchive(fs.readFileSync(out));
  if (only === undefined || more.length > 0) throw new Error('not one image');
  return only;
}

/** The entries of the image with some others in their place. */
function withEntries(...others: TarEntry[]): Partial<ArchiveOptions> {
  const kept = ENTRIES.filter((one) => !others.some((other) => other.path === one.path));
  return { layers: [[...kept, ...others]] };
}

describe('untar()', () => {
  test('reads what another tar writes', async () => {
    const source = path.join(dir, 'source');
    fs.mkdirSync(path.join(source, path.dirname(LONG)), { recursive: true });
    fs.writeFileSync(path.join(source, LONG), 'long');
    fs.symlinkSync(LONG, path.join(source, 'link'));
    const written = execFileSync('tar', ['-cf', '-', '--format=pax', '-C', source, '.']);
    const read = new Map((await untar(written)).map((one) => [one.path, one]));
    expect(read.get(LONG)?.content.toString()).toBe('long');
    expect(read.get('link')).toMatchObject({ type: 'symlink', target: LONG });
    expect(read.get('')).toMatchObject({ type: 'directory', owner: process.getuid?.() });
  });

  test('rejects what it does not understand', async () => {
    await expect(untar(Buffer.alloc(1024, 'x'))).rejects.toThrow('Invalid tar');
    const device = await packTar([{ header: { name: 'a', size: 0, type: 'character-device' } }]);
    await expect(untar(device)).rejects.toThrow('an entry of the type character-device');
  });
});

describe('readArchive()', () => {
  type Stored = { mediaType: string; digest: string; platform: object | undefined };
  const OCI = 'application/vnd.oci.image';

  /**
   * An archive as engines write them: packed layers, an index below the index, and how it was
   * built.
   */
  async function engineArchive(
    spoil: (blob: Buffer) => Buffer = (blob) => blob,
  ): Promise<Uint8Array> {
    const blobs: TarEntry[] = [];
    const store = (type: string, content: Buffer, platform?: object): Stored => {
      const hash = createHash('sha256').update(content).digest('hex');
      blobs.push({ ...file(`blobs/sha256/${hash}`, ''), content: spoil(content) } as TarEntry);
      return { mediaType: `${OCI}.${type}`, digest: `sha256:${hash}`, platform };
    };
    const json = (type: string, value: object, platform?: object): Stored =>
      store(type, Buffer.from(JSON.stringify(value)), platform);
    const layer = store('layer.v1.tar+gzip', gzipSync(await tar(ENTRIES)));
    const labels = { ...CONFIG.Labels, 'io.buildah.version': '1' };
    const config = { ...CONFIG, WorkingDir: '/', Labels: labels };
    const stored = json('config.v1+json', { architecture: 'amd64', os: 'linux', config });
    const manifest = json('manifest.v1+json', { config: stored, layers: [layer] });
    const unknown = { architecture: 'unknown', os: 'unknown' };
    const attestation = json('manifest.v1+json', { layers: [] }, unknown);
    const inner = json('index.v1+json', { manifests: [manifest, attestation] });
    const index = JSON.stringify({ manifests: [inner] });
    return await tar([...blobs, file('index.json', index)]);
  }

  test('reads the archives of container engines', async () => {
    const images = await readArchive(await engineArchive());
    expect(images).toHaveLength(1);
    expect(images[0]?.files).toEqual((await image()).files);
    expect(images[0]).toMatchObject({ config: CONFIG });
  });

  test('rejects a blob that does not match its digest', async () => {
    const spoil = (blob: Buffer): Buffer => Buffer.from(blob).fill(0, 0, 1);
    await expect(readArchive(await engineArchive(spoil))).rejects.toThrow('what is called sha256:');
  });

  test('rejects layers that remove files', async () => {
    await expect(image(withEntries(file('bin/.wh.run', '')))).rejects.toThrow('removes files');
  });
});
