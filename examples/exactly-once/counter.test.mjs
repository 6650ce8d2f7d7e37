import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect } from 'walrus-client';
import { startCluster } from 'walrus/testing';

const COUNTER = fileURLToPath(new URL('counter.mjs', import.meta.url));
const KILL_COUNT = 3;
const SLOW_TRANSACTION_MS = 15_000;

async function end(child, signal) {
  child.kill(signal);
  return (await once(child, 'exit'))[0];
}

test('counts each order once through kills and handovers', { timeout: 280_000 }, async (t) => {
  const compacted = { name: 'counts', configs: { 'cleanup.policy': 'compact' } };
  const cluster = await startCluster({ topics: ['orders:2', compacted] });
  const client = await connect({ addresses: cluster.addresses });
  const children = [];
  t.after(async () => {
    for (const child of children) child.kill('SIGKILL');
    client.abort();
    await cluster.stop();
  });
  const producer = await client.producer({ topic: 'orders' });
  let orderCount = 0;

  /** Places orders until a condition holds. */
  async function orderUntil(isMet) {
    while (!(await isMet())) {
      t.signal.throwIfAborted();
      await producer.deliver({ key: `customer-${orderCount}`, value: 'order' });
      orderCount += 1;
    }
  }

  /** Starts a counter, and resolves once it has committed a count. */
  async function start() {
    const stdio = ['ignore', 'pipe', 'inherit'];
    const child = spawn(process.execPath, [COUNTER, cluster.bootstrapServers], { stdio });
    children.push(child);
    let hasCounted = false;
    child.stdout.on('data', () => (hasCounted = true));
    await orderUntil(() => hasCounted || sleep(50, child.exitCode !== null));
    assert.equal(child.exitCode, null);
    return child;
  }

  async function hasOpenTransaction() {
    return (await client.admin.listTransactions()).some(({ state }) => state === 'Ongoing');
  }

  /** Freezes a counter until it is caught within a transaction, and kills it there. */
  async function killInTransaction(child) {
    await orderUntil(async () => {
      await sleep(Math.random() * 5);
      child.kill('SIGSTOP');
      await sleep(50);
      if (await hasOpenTransaction()) return true;
      child.kill('SIGCONT');
      return false;
    });
    await end(child, 'SIGKILL');
  }

  // A handover while the last counts are behind somebody else's open transaction.
  const slow = client.transaction(async (tx) => {
    await tx.send('counts', { key: 'unrelated', value: '0' });
    await sleep(SLOW_TRANSACTION_MS);
  });
  await orderUntil(hasOpenTransaction);
  for (let run = 0; run < 2; run += 1) assert.equal(await end(await start(), 'SIGTERM'), 0);
  await slow;

  // Each kill leaves a transaction open. A successor commits behind it, and hands over.
  for (let kill = 0; kill < KILL_COUNT; kill += 1) {
    await killInTransaction(await start());
    const successor = await start();
    const next = await start();
    assert.equal(await end(successor, 'SIGTERM'), 0);
    assert.equal(await end(next, 'SIGTERM'), 0);
    while (await hasOpenTransaction()) await sleep(100);
  }

  await start();
  const committedCount = async () =>
    (await client.admin.listGroupOffsets('counter')).reduce((sum, { offset }) => sum + offset, 0);
  while ((await committedCount()) < orderCount) await sleep(100, null, { signal: t.signal });
  const counts = [...(await client.table('counts'))].map(([, value]) => Number(value));
  assert.equal(
    counts.reduce((sum, count) => sum + count, 0),
    orderCount,
  );
});
