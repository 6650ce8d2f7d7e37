/**
 * The image that the tests on Kubernetes run: that of this checkout, made when anything that is in
 * it has changed.
 */
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { SOFTWARE_VERSION } from '../base/version.ts';
import { buildImage } from '../scripts/image/build.ts';
import { pinnedBase } from '../scripts/image/pinnedNode.ts';
import { cacheRoot } from '../scripts/tools/cache.ts';
import { LocalCluster } from './kube/cluster.ts';
import type { KubeCluster } from './kube/cluster.ts';
import { ROOT } from './kube/root.ts';

const VERSION = `${SOFTWARE_VERSION}-e2e`;
/** An archive that was used this recently may be in use by another run. */
const ARCHIVE_KEPT_MS = 10 * 60_000;

/**
 * Hashes what the image is made from, which is what .dockerignore lets through: names and contents.
 */
function sourceHash(): string {
  const given = fs.readFileSync(path.join(ROOT, '.dockerignore'), 'utf8').matchAll(/^!(.+)$/gm);
  const patterns = [...given].map(([, pattern = '']) => pattern);
  const files = fs.globSync(patterns, { cwd: ROOT }).flatMap(filesAt).sort();
  const hash = createHash('sha256');
  for (const name of files.filter((file) => !file.endsWith('.test.ts')))
    hash.update(`\0${name}\0`).update(fs.readFileSync(path.join(ROOT, name)));
  return hash.digest('hex').slice(0, 12);
}

/** The file of that name, or those below the folder. */
function filesAt(name: string): string[] {
  const place = path.join(ROOT, name);
  if (!fs.statSync(place).isDirectory()) return [name];
  return fs
    .readdirSync(place, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => path.relative(ROOT, path.join(entry.parentPath, entry.name)));
}

/**
 * Makes sure that the cluster has the image.
 * @returns Its name: another for other content. On a cluster of somebody else that of E2E_IMAGE,
 *   which it can pull.
 */
export async function loadSuiteImage(cluster: KubeCluster): Promise<string> {
  if (!(cluster instanceof LocalCluster)) {
    const given = process.env['E2E_IMAGE'] ?? '';
    if (given === '') throw new Error('with E2E_KUBECONFIG, E2E_IMAGE names an image of Walrus');
    return given;
  }
  const hash = sourceHash();
  const name = `walrus.local/walrus:e2e-${hash}`;
  const out = path.join(cacheRoot(process.env), `image-${hash}.tar`);
  if (!fs.existsSync(out)) {
    removeUnusedArchives(path.dirname(out));
    await buildImage({ root: ROOT, base: await pinnedBase(), out, name, version: VERSION });
  }
  fs.utimesSync(out, new Date(), new Date());
  if (!(await cluster.hasImage(name))) await cluster.loadImage(out);
  return name;
}

/**
 * Gives the nodes an image of which every container ends at once with a failure.
 * @returns Its name.
 */
export async function loadCrashingImage(cluster: LocalCluster): Promise<string> {
  const name = `walrus.local/walrus:e2e-${sourceHash()}-crashing`;
  using dir = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-crashing-'));
  const out = path.join(dir.path, 'image.tar');
  const config = { Entrypoint: ['/usr/bin/walrus', 'no-such-command'] };
  await buildImage({ root: ROOT, base: await pinnedBase(), out, name, version: VERSION, config });
  await cluster.loadImage(out);
  return name;
}

function removeUnusedArchives(dir: string): void {
  if (!fs.existsSync(dir)) return;
  for (const name of fs.readdirSync(dir)) {
    if (!/^image-[0-9a-f]+\.tar$/.test(name)) continue;
    const file = path.join(dir, name);
    const usedMs = fs.statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    if (Date.now() - usedMs > ARCHIVE_KEPT_MS) fs.rmSync(file, { force: true });
  }
}
