/**
 * `npm run release`: builds and verifies the artifacts of a release. See
 * docs/internals/releasing.md.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { messageOf } from '../../base/errors.ts';
import { run } from '../tools/commands.ts';
import { PLACEHOLDER_REPOSITORY } from './artifacts.ts';
import { build } from './build.ts';
import { pinnedHelm } from './chart.ts';
import { verify } from './verify.ts';
import { checkTag, readVersion, staleCopies } from './version.ts';

const ROOT = path.resolve(import.meta.dirname, '..', '..');

const USAGE = `npm run release -- [options]
Builds and verifies the npm tarballs, image, chart, install manifest, alert rules, SBOM and
checksums of the version in package.json. Publishes nothing.

  --repository NAME  the image repository, without a tag. Default: ${PLACEHOLDER_REPOSITORY},
                     which cannot be pulled
  --out DIR          default dist/release
  --tag vX.Y.Z       require this version, its changelog section and a clean checkout
  --helm PATH        use this helm instead of fetching the pinned one
  --verify           only verify the artifacts in DIR
`;

const OPTIONS = {
  repository: { type: 'string' },
  out: { type: 'string', default: path.join(ROOT, 'dist', 'release') },
  tag: { type: 'string' },
  helm: { type: 'string' },
  verify: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;

function log(line: string): void {
  process.stderr.write(`release: ${line}\n`);
}

async function checkPreconditions(version: string, tag: string | undefined): Promise<void> {
  if (process.platform !== 'linux') throw new Error('Building and running the image needs Linux');
  const stale = [...staleCopies(ROOT).keys()].join(', ');
  if (stale !== '') throw new Error(`The version in ${stale} is stale: run \`npm run version\``);
  if (tag === undefined) return;
  checkTag(tag, version, fs.readFileSync(path.join(ROOT, 'CHANGELOG.md'), 'utf8'));
  const changes = await run('git', ['status', '--porcelain'], { cwd: ROOT });
  if (changes !== '') throw new Error(`The checkout has uncommitted changes:\n${changes}`);
}

async function main(work: string): Promise<string> {
  const { values } = parseArgs({ options: OPTIONS });
  if (values.help) return USAGE;
  if (values.verify && values.repository !== undefined)
    throw new Error('--verify reads the repository from the chart: omit --repository');
  const version = readVersion(ROOT);
  await checkPreconditions(version, values.tag);
  const out = path.resolve(values.out);
  const helm = values.helm ?? (await pinnedHelm());
  const tools = { root: ROOT, helm, work, log };
  if (values.verify) {
    await verify({ folder: out, version }, tools);
    return `Verified ${version} in ${out}\n`;
  }
  // An unusable folder fails now, and not after the build. Only verified artifacts reach it.
  fs.mkdirSync(out, { recursive: true });
  const release = { folder: path.join(work, 'artifacts'), version };
  await build(release, values.repository ?? PLACEHOLDER_REPOSITORY, tools);
  await verify(release, tools);
  fs.cpSync(release.folder, out, { recursive: true });
  const names = fs.readdirSync(release.folder);
  return names.map((name) => `${path.join(out, name)}\n`).join('');
}

// The npm commands that run here must not inherit the state of the npm that started this script.
for (const name of Object.keys(process.env))
  if (/^npm_(lifecycle|package|command)/.test(name)) Reflect.deleteProperty(process.env, name);
const work = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-release-'));
process.on('exit', () => fs.rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
process.on('SIGINT', () => process.exit(130));
try {
  process.stdout.write(await main(work));
} catch (error) {
  log(`failed: ${messageOf(error)}`);
  process.exitCode = 1;
}
