import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect } from 'walrus-client';
import { startCluster } from 'walrus/testing';
import { openQueue, openReminders } from './reminders.mjs';

const MAILER = fileURLToPath(new URL('mailer.mjs', import.meta.url));
const COUNT = 300;
/** The reminders are due from then on, over as long again. */
const LEAD_MS = 15_000;

test(
  'sends reminders on time, and no cancelled one, through kills',
  { timeout: 280_000 },
  async (t) => {
    const cluster = await startCluster({ nodes: 3, topics: ['reminders:3'] });
    const client = await connect({ addresses: cluster.addresses });
    const sent = [];
    function start() {
      const stdio = ['ignore', 'pipe', 'ignore'];
      const child = spawn(process.execPath, [MAILER, cluster.bootstrapServers], { stdio });
      createInterface(child.stdout).on('line', (line) =>
        sent.push({ ...JSON.parse(line), atMs: Date.now() }),
      );
      return child;
    }
    let mailer = start();
    t.after(async () => {
      mailer.kill('SIGKILL');
      client.abort();
      await cluster.stop();
    });

    await (await openQueue(client)).close();
    const reminders = await openReminders(client);
    const firstMs = Date.now() + LEAD_MS;
    const expected = new Map();
    const plans = Array.from({ length: COUNT }, async (_, at) => {
      const appointment = `appointment-${at}`;
      const dueMs = firstMs + (at * LEAD_MS) / COUNT;
      await reminders.set(appointment, 'as planned', new Date(dueMs));
      if (at % 3 === 0) expected.set(`${appointment} as planned`, dueMs);
      else if (at % 3 === 1) await reminders.cancel(appointment);
      else {
        await reminders.set(appointment, 'moved', new Date(dueMs + 2000));
        expected.set(`${appointment} moved`, dueMs + 2000);
      }
    });
    await Promise.all(plans);
    assert.ok(Date.now() < firstMs, 'the changes were too late to hold');

    for (const id of [1, 2, 3]) {
      await sleep(Math.max(0, firstMs + (id - 2) * 6000 - Date.now()));
      mailer.kill('SIGKILL');
      await Promise.all([once(mailer, 'close'), cluster.node(id).kill()]);
      mailer = start();
      await sleep(3000);
      await cluster.node(id).start();
    }

    const isEmpty = async () =>
      (await client.admin.describeQueue('mailers')).partitions.every(
        ({ backlog }) => backlog === 0,
      );
    while (!(await isEmpty())) await sleep(200, null, { signal: t.signal });
    mailer.kill('SIGTERM');
    assert.equal((await once(mailer, 'close'))[0], 0);
    const nameOf = ({ appointment, message }) => `${appointment} ${message}`;
    assert.deepEqual(new Set(sent.map(nameOf)), new Set(expected.keys()));
    assert.deepEqual(
      sent.filter((each) => each.atMs < expected.get(nameOf(each))),
      [],
    );
  },
);
