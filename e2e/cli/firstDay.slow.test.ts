/** What surprises applications that come from Kafka is reported, and the advice resolves it. */
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { afterAll, expect, jest, test } from '@jest/globals';
import { assertDefined } from '../../base/assert.ts';
import { startCluster } from '../../cli/dev/index.ts';
import type { TestCluster } from '../../cli/dev/index.ts';
import type { Finding } from '../../doctor/finding.ts';
import { encodeRequest } from '../../protocol/kafka/clientFrames.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { runInShell } from './shell.ts';
import { runChecked, waitForOutput, walrus } from './walrus.ts';

const WITHIN_MS = 60_000;
jest.setTimeout(5 * WITHIN_MS);

const root = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-first-day-'));
afterAll(() => fs.rmSync(root, { recursive: true, force: true }));

/** Returns the matching findings of `doctor`, after checking that the console has the same. */
async function diagnose(cluster: TestCluster, about: string): Promise<Finding[]> {
  const { address, httpAddress } = cluster.node(1);
  const select = (report: unknown): Finding[] =>
    (report as { findings: Finding[] }).findings.filter(({ what }) => what.includes(about));
  const found = select(JSON.parse((await walrus(address, 'doctor --json')).out));
  const response = await fetch(`http://${httpAddress}/api/v1/cluster`);
  expect(select(await response.json())).toEqual(found);
  return found;
}

test('the log, doctor and the console name a missing topic, until it is created', async () => {
  await using cluster = await startCluster({ nodes: 2, settings: { autoCreateTopics: false } });
  const { address, logFile } = cluster.node(2);
  const header = { version: 9, correlationId: 1, clientId: 'syslog\nng' };
  const request = { topics: [{ name: '-logs' }], allowAutoTopicCreation: true };
  const socket = net.connect(Number(address.split(':')[1]), '127.0.0.1');
  socket.write(encodeRequest(KAFKA_APIS.Metadata, header, request));
  await once(socket, 'data').finally(() => socket.destroy());
  await waitFor('the log line', WITHIN_MS, () =>
    /-logs.*syslog\\nng.*walrus topic create/.test(fs.readFileSync(logFile, 'utf8')),
  );
  const [finding] = await diagnose(cluster, '-logs');
  expect(finding?.what).toContain(String.raw`"syslog\nng"`);
  await runInShell(address, finding?.command ?? '');
  expect(await diagnose(cluster, '-logs')).toEqual([]);
});

test('the metrics, the log, doctor and the console show a dropped batch with acks=0', async () => {
  await using cluster = await startCluster({ nodes: 2, topics: ['orders'] });
  const { address, httpAddress, logFile } = cluster.node(2);
  const header = { version: 9, correlationId: 1, clientId: 'syslog\nng' };
  const topicData = [{ name: 'orders', partitionData: [{ records: new Uint8Array(100) }] }];
  const socket = net.connect(Number(address.split(':')[1]), '127.0.0.1');
  socket.write(encodeRequest(KAFKA_APIS.Produce, header, { acks: 0, timeoutMs: 1000, topicData }));
  await expect(once(socket, 'data')).rejects.toMatchObject({ code: 'ECONNRESET' });
  await waitFor('the log line', WITHIN_MS, () =>
    /dropped a batch with acks=0.*orders.*syslog\\nng/.test(fs.readFileSync(logFile, 'utf8')),
  );
  const metrics = await fetch(`http://${httpAddress}/metrics`);
  expect(await metrics.text()).toMatch(/^walrus_dropped_batches_total(\{.*\})? 1$/m);
  const [finding] = await diagnose(cluster, '1 batch for topic orders');
  expect(finding?.what).toContain(String.raw`"syslog\nng"`);
  await runInShell(address, finding?.command ?? '');
});

test("mirror check names the source's defaults, until the destination has them", async () => {
  const settings = { autoCreateTopics: true, defaultPartitions: 6 };
  await using source = await startCluster({ nodes: 1, topics: ['orders'], settings });
  await using destination = await startCluster({ nodes: 1, settings });
  const from = source.node(1).address;
  const { address } = destination.node(1);
  await runChecked(
    from,
    'topic alter --defaults --retention 7d --max-record-bytes 4000000 --config cleanup.policy=compact,delete',
  );
  const check = async (): Promise<string> =>
    (await runChecked(address, `mirror check --from ${from}`)).out;
  const commands = (await check()).match(/walrus topic alter --defaults.*/g) ?? [];
  expect(commands).toHaveLength(3);
  await runInShell(address, commands.join(' && '));
  expect(await check()).not.toContain('would be');
  await destination.stop();
  expect(await check()).toMatch(/auto\.create.*\n.*\n.*\n.*num\.partitions is 6/);
});

test.each([
  ['its last record', ['first', 'last'], 'first\nlast\nlast\n'],
  ['a no-op if it is empty', [], '\n'],
])('after a restore, the advice ends the topic of a registry with %s', async (_, values, after) => {
  const objectStore = fs.mkdtempSync(path.join(root, 'store-'));
  {
    await using original = await startCluster({
      nodes: 1,
      topics: ['_schemas'],
      settings: { objectStore },
    });
    const { address } = original.node(1);
    for (const value of values) await runChecked(address, `put _schemas ${value}`);
    await waitForOutput(address, 'cluster status', 'last backup');
    await runChecked(address, 'cluster backup');
    expect(await diagnose(original, '_schemas')).toEqual([]);
  }
  const report = await runChecked('', `cluster restore --restore-from ${objectStore}`);
  expect(report.err).toMatch(/Karapace.*reuses their ids/);
  await using restored = await startCluster({ nodes: 1, settings: { restoreFrom: objectStore } });
  const { address, logFile } = restored.node(1);
  const [finding] = await diagnose(restored, '_schemas');
  const { command, why } = assertDefined(finding, 'The gap is reported');
  expect(why).toContain('reuses their ids');
  expect(report.err.includes(command)).toBe(values.length > 0);
  expect(fs.readFileSync(logFile, 'utf8')).toContain('Karapace');
  await runInShell(address, command);
  expect((await runChecked(address, 'consume _schemas')).out).toBe(after);
  expect(await diagnose(restored, '_schemas')).toEqual([]);
});

test('after a failover, the report and doctor give the same advice', async () => {
  await using source = await startCluster({ nodes: 1, topics: ['_schemas'] });
  await using standby = await startCluster({ nodes: 1 });
  const from = source.node(1).address;
  const { address } = standby.node(1);
  await runChecked(from, 'put _schemas last');
  const copied = 'until walrus consume _schemas | grep last; do sleep 1; done';
  const worker = `exec "$NODE" "$CLI" mirror run --from ${from}`;
  await runInShell(address, `(${worker}) & trap "kill $!; wait" EXIT; ${copied}`);
  const { err } = await runChecked(address, 'mirror failover --all --yes');
  const [finding] = await diagnose(standby, '_schemas');
  const { command } = assertDefined(finding, 'The gap is reported');
  expect(err).toContain(command);
  await runInShell(address, command);
  expect((await runChecked(address, 'consume _schemas')).out).toBe('last\nlast\n');
  expect(await diagnose(standby, '_schemas')).toEqual([]);
});
