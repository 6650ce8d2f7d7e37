/** Builds images with buildah, into a store of their own and without a registry. */
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { cacheRoot, isBuilt, makeWhole } from '../../scripts/tools/cache.ts';
import { run, tryRun } from '../../scripts/tools/commands.ts';

export const ROOT = path.resolve(import.meta.dirname, '..', '..');
/** Debian with Node.js and systemd. It stands for Node's official image, and for a host. */
export const BASE_IMAGE = 'localhost/base';
export const WALRUS_IMAGE = 'localhost/walrus';

const TOOLS = [
  'aardvark-dns',
  'buildah',
  'debian-archive-keyring',
  'docker-compose',
  'iproute2',
  'iptables',
  'mmdebstrap',
  'netavark',
  'podman',
  'runc',
];
const BASE_PACKAGES = ['libatomic1', 'libstdc++6', 'passwd', 'sudo', 'systemd'];
const CA_BUNDLE = '/etc/ssl/certs/ca-certificates.crt';
const SLOW = { timeoutMs: 900_000 };

/** Installs the tools, and keeps all their state in a folder. */
export async function prepareEngine(folder: string): Promise<void> {
  if ((await tryRun('dpkg', ['--status', ...TOOLS])) === '') {
    const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
    await run('apt-get', ['update'], SLOW);
    await run('apt-get', ['install', '-y', '--no-install-recommends', ...TOOLS], { ...SLOW, env });
  }
  const settings = {
    CONTAINERS_STORAGE_CONF: `[storage]\ndriver="overlay"\ngraphroot="${folder}/store"\nrunroot="${folder}/run"\n`,
    CONTAINERS_CONF: [
      // The default limits exceed what many machines allow.
      '[containers]\ndefault_ulimits=["nofile=16384:16384","nproc=4096:4096"]\nlog_driver="k8s-file"',
      `[engine]\ncgroup_manager="cgroupfs"\nevents_logger="file"\npull_policy="never"\ntmp_dir="${folder}/engine"\nruntime="runc"`,
      `[network]\nnetwork_backend="netavark"\nnetwork_config_dir="${folder}/networks"\n`,
    ].join('\n'),
  };
  for (const [name, text] of Object.entries(settings)) {
    process.env[name] = path.join(folder, name);
    fs.writeFileSync(path.join(folder, name), text);
  }
}

export async function buildBase(): Promise<void> {
  const cached = path.join(cacheRoot(process.env), `bookworm-${BASE_PACKAGES.join('-')}`);
  const args = ['--variant=essential', `--include=${BASE_PACKAGES.join()}`, 'bookworm'];
  if (!(await isBuilt(cached)))
    await makeWhole(cached, async (work) => {
      await run('mmdebstrap', [...args, path.join(work, 'root.tar')], SLOW);
    });
  const container = (await run('buildah', ['from', 'scratch'])).trim();
  const npm = path.resolve(process.env['npm_execpath'] ?? '', '..', '..');
  const registry = (await run('npm', ['config', 'get', 'registry'])).trim();
  const env = [
    'PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    `NODE_EXTRA_CA_CERTS=${CA_BUNDLE}`,
    `npm_config_registry=${registry}`,
  ];
  for (const step of [
    ['add', container, path.join(cached, 'root.tar'), '/'],
    ['copy', container, process.execPath, '/usr/local/bin/node'],
    ['copy', container, npm, '/usr/local/lib/npm'],
    ['copy', container, CA_BUNDLE, CA_BUNDLE],
    ['config', ...env.map((each) => `--env=${each}`), container],
    [
      'run',
      '--isolation=chroot',
      container,
      'ln',
      '-s',
      '../lib/npm/bin/npm-cli.js',
      '/usr/local/bin/npm',
    ],
    ['commit', '--rm', container, BASE_IMAGE],
  ])
    await run('buildah', step, SLOW);
}

/** Builds the Dockerfile as it is. */
export async function buildWalrus(): Promise<void> {
  const cache = (await run('npm', ['config', 'get', 'cache'])).trim();
  // The target is where npm keeps its cache inside the build container.
  const args = ['--pull-never', '--isolation=chroot', `--volume=${cache}:/root/.npm`];
  await run(
    'buildah',
    ['bud', ...args, `--build-arg=NODE_IMAGE=${BASE_IMAGE}`, `--tag=${WALRUS_IMAGE}`, ROOT],
    SLOW,
  );
}
