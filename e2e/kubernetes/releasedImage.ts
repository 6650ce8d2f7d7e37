/** The images of released versions, each built once, with its own packages and Node.js. */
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
    using folder = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-released-'));
    unpack(commit, folder.path);
    // The script first installs what the release's lock file names.
    const args = ['run', 'image', '--', '--out', `${archive}.new`, '--name', name];
    await run('npm', args, { cwd: folder.path, timeoutMs: BUILD_MS_MAX });
    fs.renameSync(`${archive}.new`, archive);
  }
  await kube.loadImage(archive);
  return name;
}
