/** What people do first with an installed Walrus. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import type { User } from '../../scripts/tools/installedCli.ts';

/** A cluster, records from the command line, and programs that are given the address of a node. */
export async function doMainJob(
  user: User,
  runPrograms: (user: User, address: string) => Promise<void>,
): Promise<void> {
  const cluster = user.start('npx --no-install walrus dev');
  try {
    const addresses = await cluster.says(/cluster ready: (\S+)/);
    const url = await cluster.says(/console: (\S+)/);
    for (const file of ['', 'main.js', 'style.css'])
      assert.equal((await fetch(url + file, { method: 'HEAD' })).status, 200);
    user.export('WALRUS_ADDR', addresses);
    await user.run('npx --no-install walrus topic create greetings');
    await user.run('npx --no-install walrus produce greetings', 'hello\nworld\n');
    assert.equal(await user.run('npx --no-install walrus consume greetings'), 'hello\nworld\n');
    await runPrograms(user, addresses.split(',')[0] ?? '');
  } finally {
    await cluster.end();
  }
}

/** CommonJS gets the libraries by `require`. */
export async function requireLibraries(user: User): Promise<void> {
  const source = `
    const { connect } = require('walrus/client');
    const { openStore } = require('walrus/embedded');
    console.log(connect === require('walrus').connect, typeof openStore);`;
  fs.writeFileSync(path.join(user.folder, 'program.cjs'), source);
  assert.equal(await user.run('node program.cjs'), 'true function\n');
}

/** The operator starts, whatever the API server says: here one that is never available. */
export async function startOperator(user: User): Promise<void> {
  const server = http.createServer((_, response) => response.writeHead(503).end());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const cluster = { server: `http://127.0.0.1:${port}`, 'insecure-skip-tls-verify': true };
  const config = {
    clusters: [{ name: 'c', cluster }],
    users: [{ name: 'u', user: {} }],
    contexts: [{ name: 'x', context: { cluster: 'c', user: 'u' } }],
    'current-context': 'x',
  };
  fs.writeFileSync(path.join(user.folder, 'kubeconfig.json'), JSON.stringify(config));
  user.export('KUBECONFIG', 'kubeconfig.json');
  const flags = '--host 127.0.0.1 --port 0 --image-repository registry.example.com/walrus';
  const operator = user.start(`npx --no-install walrus operator ${flags}`);
  try {
    const httpPort = await operator.says(/http port (\d+)/);
    assert.equal((await fetch(`http://127.0.0.1:${httpPort}/livez`)).status, 200);
  } finally {
    await operator.end();
    server.close();
    server.closeAllConnections();
  }
}
