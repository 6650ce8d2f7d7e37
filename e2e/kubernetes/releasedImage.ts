/** The images of released versions, built once on a machine. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { cacheRoot } from '../../scripts/tools/cache.ts';
import { run } from '../../scripts/tools/commands.ts';
import type { LocalCluster } from '../kube/cluster.ts';
import { unpack } from '../upgrade/released.ts';

const BUILD_MS_MAX = 300_000;

/** Gives the image of a release to the hosts, and returns its name. */
export async function loadReleasedImage(kube: LocalCluster, commit: string): Promise<string> {
  const name = `walrus.local/walrus:released-${commit}`;
  const archive = path.join(cacheRoot(process.env), `released-${commit}.tar`);
  if (!fs.existsSync(archive)) {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-released-'));
    try {
      unpack(commit, folder);
      const args = ['scripts/image/main.ts', '--out', `${archive}.new`, '--name', name];
      await run(process.execPath, args, { cwd: folder, timeoutMs: BUILD_MS_MAX });
      fs.renameSync(`${archive}.new`, archive);
    } finally {
      fs.rmSync(folder, { recursive: true });
    }
  }
  await kube.loadImage(archive);
  return name;
}
