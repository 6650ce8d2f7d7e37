/**
 * The npm registry has an unrelated `walrus`. The commands of docs/install.md must never fetch it.
 * Both packages are stand-ins here, and the registry is a mock on loopback.
 */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import process from 'node:process';
import { run } from '../../scripts/tools/commands.ts';

const PAGE = path.resolve(import.meta.dirname, '../../docs/install.md');
const OURS = { name: 'walrus', version: '1.0.0', bin: { walrus: 'walrus.sh' } };
const NAMESAKE = { ...OURS, version: '2.0.0' };

type Shell = (script: string) => Promise<string>;

export async function avoidNamesake(home: string): Promise<void> {
  await packStandIn(path.join(home, 'walrus-VERSION.tgz'), OURS, 'ours');
  const namesake = path.join(home, 'namesake.tgz');
  await packStandIn(namesake, NAMESAKE, 'namesake');
  let downloadCount = 0;
  const registry = http.createServer(({ url, headers }, response) => {
    if (url === '/walrus') {
      const { name, version } = NAMESAKE;
      const dist = { tarball: `http://${headers.host ?? ''}/namesake.tgz` };
      const versions = { [version]: { ...NAMESAKE, dist } };
      response.end(JSON.stringify({ name, 'dist-tags': { latest: version }, versions }));
    } else if (url === '/namesake.tgz') {
      downloadCount += 1;
      response.end(fs.readFileSync(namesake));
    } else response.writeHead(404).end();
  });
  await new Promise<void>((resolve) => registry.listen(0, '127.0.0.1', resolve));
  try {
    const shell = shellIn(home, (registry.address() as AddressInfo).port);
    await followManual(shell);
    assert.equal(downloadCount, 0);
    await ignoreManual(shell);
    assert.notEqual(downloadCount, 0);
  } finally {
    registry.close();
    registry.closeAllConnections();
  }
}

async function followManual(shell: Shell): Promise<void> {
  const npx = documented(/(?<=^\$ )npx .*?walrus/m);
  await assert.rejects(shell(npx), /canceled/);

  const inProject = `mkdir project; cp walrus-VERSION.tgz project; cd project
    echo {} > package.json
    ${documented(/^npm install --save-dev \.\/.*/m)}
    npm update
    ${npx} consume --json --from 3`;
  assert.equal(await shell(inProject), 'ours consume --json --from 3');

  const afterDefaultPrefix = `npm install --global ./walrus-VERSION.tgz
    ${documented(/npm uninstall [^`]+/)}
    ${documented(/^npm install --global [^`]+/m)}
    npm update --global
    walrus`;
  assert.equal(await shell(afterDefaultPrefix), 'ours');
}

/** Shows that the hazards exist, and that the mock reveals them. */
async function ignoreManual(shell: Shell): Promise<void> {
  assert.equal(await shell('npx walrus'), 'namesake');
  const update = 'npm install --global ./walrus-VERSION.tgz; npm update --global; npm/bin/walrus';
  assert.equal(await shell(update), 'namesake');
}

function documented(command: RegExp): string {
  const [found] = command.exec(fs.readFileSync(PAGE, 'utf8')) ?? [];
  assert.ok(found !== undefined, `${PAGE} lacks ${command.source}`);
  return found;
}

/** Its command prints `word` and its arguments. */
async function packStandIn(file: string, manifest: object, word: string): Promise<void> {
  const folder = path.join(path.dirname(file), 'package');
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(path.join(folder, 'package.json'), JSON.stringify(manifest));
  fs.writeFileSync(path.join(folder, 'walrus.sh'), `#!/bin/sh\necho ${word} "$@"\n`);
  await run('tar', ['-czf', file, 'package'], { cwd: path.dirname(file) });
}

/** Inherits none of npm's settings, and returns the last line of a script's output. */
function shellIn(home: string, registryPort: number): Shell {
  fs.mkdirSync(path.join(home, 'npm', 'lib'), { recursive: true });
  const env = {
    PATH: process.env['PATH'],
    HOME: home,
    npm_config_registry: `http://127.0.0.1:${registryPort}/`,
    npm_config_prefix: path.join(home, 'npm'),
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  };
  return async (script) => {
    const output = await run('sh', ['-ec', script], { cwd: home, env });
    return output.trimEnd().split('\n').at(-1) ?? '';
  };
}
