const { spawn } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { setTimeout: sleep } = require('node:timers/promises');
const { connect } = require('walrus-client');
const { startCluster } = require('walrus/testing');
const { openStore } = require('walrus-embedded');

const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'spool-'));
const accepted = [];
let sentCount = 0;
let cluster;
let spool;

async function startSpool() {
  const args = [path.join(__dirname, 'spool.mjs'), directory, cluster.addresses.join(',')];
  spool = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  return String(await once(spool.stdout, 'data')).trim();
}

async function killSpool() {
  if (spool?.kill('SIGKILL')) await once(spool, 'exit');
}

async function post(url) {
  const id = sentCount++;
  const response = await fetch(url, { method: 'POST', body: String(id).padEnd(20_000) });
  expect(response.status).toBe(201);
  accepted.push(id);
  await response.json();
}

async function postUntilKilled() {
  const url = await startSpool();
  for (let count = 0; count < 20; count += 1) await post(url);
  const writers = Array.from({ length: 4 }, async () => {
    try {
      for (;;) await post(url);
    } catch (error) {
      if (!spool.killed) throw error;
    }
  });
  await Promise.all([...writers, sleep(Math.random() * 400).then(killSpool)]);
}

afterAll(async () => {
  await killSpool();
  await cluster?.stop();
  fs.rmSync(directory, { recursive: true });
});

test('forwards every accepted event despite an outage and crashes, and frees it', async () => {
  cluster = await startCluster({ nodes: 1, topics: ['events'] });
  for (let round = 0; round < 2; round += 1) await postUntilKilled();
  await cluster.node(1).kill();
  for (let round = 0; round < 3; round += 1) await postUntilKilled();
  await cluster.node(1).start();
  for (let round = 0; round < 3; round += 1) await postUntilKilled();

  await cluster.node(1).kill();
  const url = await startSpool();
  await post(url);
  await cluster.node(1).start();
  while ((await (await fetch(url)).json()).backlog > 0) await sleep(100);
  await post(url); // its sync also covers the last commit
  while ((await (await fetch(url)).json()).backlog > 0) await sleep(100);
  await killSpool();

  const client = await connect({ addresses: cluster.addresses });
  const forwarded = new Set();
  for await (const { value } of await client.consumer({ topic: 'events', until: 'latest' }))
    forwarded.add(Number(String(value)));
  await client.close();
  expect(accepted.filter((id) => !forwarded.has(id))).toEqual([]);

  const store = await openStore({ directory });
  const { startOffset, sizeBytes } = store.topic('events');
  await store.close();
  expect(startOffset).toBeGreaterThanOrEqual(accepted.length - 1);
  expect(sizeBytes).toBeLessThan(200_000);
}, 240_000);
