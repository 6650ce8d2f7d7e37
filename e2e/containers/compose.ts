/** The manual's Compose file, on podman's Docker API. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { run } from '../../scripts/tools/commands.ts';
import { WALRUS_IMAGE } from './images.ts';
import { blockWith, eventually } from './manual.ts';

const PASSWORD = 'secret';
const TRUST = '--tls-ca-file secrets/node/ca.crt';

export async function runCompose(folder: string): Promise<void> {
  const socket = `unix://${folder}/podman.sock`;
  const options = { cwd: folder, env: { ...process.env, DOCKER_HOST: socket, WALRUS_IMAGE } };
  const compose = (line: string): Promise<string> =>
    run('docker-compose', ['-p', 'manual', ...line.split(' ')], options);
  const anonymous = (line: string): Promise<string> =>
    run('walrus', [...line.split(' '), '--addr', '127.0.0.1:9092'], { cwd: folder });
  const walrus = (line: string): Promise<string> =>
    anonymous(`${line} ${TRUST} --user shop --password-file password`);
  const inContainer = (line: string): Promise<string> =>
    run(
      'podman',
      `exec --env WALRUS_NEW_PASSWORD=${PASSWORD} manual_walrus-1_1 ${line}`.split(' '),
    );
  await run('sh', ['-ec', blockWith('mkdir -m 700 secrets')], { cwd: folder });
  fs.writeFileSync(path.join(folder, 'password'), PASSWORD);
  fs.writeFileSync(path.join(folder, 'compose.yaml'), blockWith('x-node:'));
  const service = spawn('podman', ['system', 'service', '--time=0', socket], { stdio: 'ignore' });
  try {
    await eventually(() => compose('ps'));
    await compose('up --detach');
    const steps = blockWith('docker compose up').matchAll(/^docker compose exec walrus-1 (.*)/gm);
    for (const [, line = ''] of steps) await eventually(() => inContainer(line));
    await walrus('put orders first');
    await assert.rejects(anonymous('consume orders'), /requires TLS/);
    await assert.rejects(anonymous(`consume orders ${TRUST}`), /requires authentication/);
    await assert.rejects(walrus('topic delete orders --yes'), /not authorized/);
    const status = await inContainer('walrus doctor');
    assert.match(status, /of any one host: no/);
    await compose('kill walrus-1');
    await walrus('put orders second');
    await compose('down');
    await compose('up --detach');
    assert.equal(await eventually(() => walrus('consume orders')), 'first\nsecond\n');
    await compose('down --volumes');
  } finally {
    service.kill();
  }
}
