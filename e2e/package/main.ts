/**
 * `npm run e2e:package`: packs the project, installs it as users do (a file, git, globally) into
 * empty folders outside of the checkout, and does the main job there: with the oldest Node.js that
 * it takes, and with ours.
 */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { messageOf } from '../../base/errors.ts';
import { SOFTWARE_VERSION } from '../../base/version.ts';
import { CLIENT } from '../../scripts/release/clientPackage.ts';
import { packLibrary } from '../../scripts/release/libraryPackage.ts';
import { useBuildTools } from './buildTools.ts';
import { runJavaScript, runTypeScript } from './examples.ts';
import {
  GIT_SOURCE,
  installGlobally,
  installInProject,
  installNode,
  pack,
} from '../../scripts/tools/installs.ts';
import { doMainJob, requireLibraries, startOperator } from './mainJob.ts';
import { avoidNamesake } from './namesake.ts';
import { User } from '../../scripts/tools/installedCli.ts';

const ROOT = path.resolve(import.meta.dirname, '..', '..');
const startMs = performance.now();

async function step<Result>(name: string, action: Promise<Result>): Promise<Result> {
  const result = await action;
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  process.stderr.write(`package: ${seconds.padStart(6)} s  ${name}\n`);
  return result;
}

/** The least version that package.json names. */
function oldestNode(): string {
  const text = fs.readFileSync(path.join(ROOT, 'package.json'), 'utf8');
  const { engines } = JSON.parse(text) as { engines: { node: string } };
  return engines.node.replace('>=', '');
}

interface Installed {
  /** Projects that have it. */
  readonly fromGit: string;
  readonly fromFile: string;
  /** A project that has only `walrus-client`. */
  readonly withClient: string;
  /** Where programs are. */
  readonly oldNode: string;
  readonly globalBin: string;
}

/**
 * Side by side: most of the time goes into the install from git, which fetches a compiler and
 * compiles.
 */
async function installAll(folder: string): Promise<Installed> {
  const at = (name: string): string => path.join(folder, name);
  const git = step('installed from git', installInProject(at('git'), GIT_SOURCE));
  const others = async (): Promise<Omit<Installed, 'fromGit'>> => {
    const file = await step('packed', pack(folder));
    const client = await packLibrary(CLIENT, folder);
    return {
      withClient: await step('installed the client', installInProject(at('client'), client)),
      fromFile: await step('installed from the file', installInProject(at('file'), file)),
      oldNode: await step('the oldest Node.js', installNode(at('node'), oldestNode())),
      globalBin: await step('installed globally', installGlobally(at('global'), file)),
    };
  };
  const rest = others();
  await Promise.allSettled([git, rest]); // also when one fails: the folder is deleted behind them
  return { fromGit: await git, ...(await rest) };
}

async function main(folder: string): Promise<void> {
  await step('the unrelated package on npm', avoidNamesake(path.join(folder, 'namesake')));
  const { fromGit, fromFile, withClient, oldNode, globalBin } = await installAll(folder);
  const ourNode = path.dirname(process.execPath);
  const anywhere = new User(folder, ourNode, globalBin);
  assert.equal(await anywhere.run('walrus --version'), `walrus ${SOFTWARE_VERSION}\n`);
  const user = new User(fromFile, oldNode);
  for (const reader of [user, new User(fromGit, ourNode)])
    assert.match(
      await reader.run('npx --no-install walrus docs docs/install.md#libraries'),
      /^## Libraries\n/,
    );
  // One example adds an ACL, which needs access control. The other cluster has the defaults.
  user.export('WALRUS_ACCESS_CONTROL', 'log');
  user.export('WALRUS_SUPER_USERS', 'admin');
  await step(
    'the main job, installed from the file, with the oldest Node.js',
    doMainJob(user, async (_, address) => {
      await runTypeScript(new User(withClient, oldNode), address, 'client');
      await runTypeScript(user, address, 'embedded');
      await step('esbuild and Jest', useBuildTools(user));
    }),
  );
  await step('CommonJS', requireLibraries(user));
  await step('the operator', startOperator(user));
  await step(
    'the main job, installed from git',
    doMainJob(new User(fromGit, ourNode), runJavaScript),
  );
}

// What npm tells its scripts would reach the npm that is run here.
for (const name of Object.keys(process.env))
  if (/^npm_(lifecycle|package|command)/.test(name)) Reflect.deleteProperty(process.env, name);
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-package-'));
try {
  await main(folder);
} catch (error) {
  process.stderr.write(`package: failed: ${messageOf(error)}\n`);
  process.exitCode = 1;
} finally {
  fs.rmSync(folder, { recursive: true, force: true });
}
