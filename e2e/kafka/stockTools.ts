/**
 * Kafka's tools for the cluster: each works, or prints why it does not apply
 * (docs/reference/kafka-api.md).
 */
import fs from 'node:fs';
import path from 'node:path';
import { ClientProcess } from './clientProcess.ts';
import { GROUP_TOOL_CASES } from './groupTools.ts';
import { javaCommand } from './install.ts';
import type { Run } from './outcome.ts';
import { startWalrus } from './servers.ts';
import { runTransactionTool } from './transactionTool.ts';
import { Wire } from './wire.ts';

const TOOL_MS_MAX = 120_000;
const SEGMENT_RECORDS = 200;
const SERVER = '--bootstrap-server ADDRESS';
const REASSIGN = `reassign.ReassignPartitionsCommand ${SERVER}`;
/** It reports until it is stopped. */
const ENDLESS = 'ReplicaVerificationTool';

/** A class of `org.apache.kafka.tools` with its arguments, and what it must print. In order. */
const CASES: readonly (readonly [string, RegExp])[] = [
  [
    `ProducerPerformance ${SERVER} --topic t --num-records 500 --record-size 9 --throughput -1`,
    /500 records sent/,
  ],
  [`GetOffsetShell ${SERVER} --topic t`, /t:0:500/],
  [
    `${ENDLESS} --broker-list ADDRESS --report-interval-ms 500 --time -2`,
    /max lag is 0 for partition t-0 at offset 500/,
  ],
  [`ClusterTool list-endpoints ${SERVER} --include-fenced-brokers`, /^5 .* unfenced/m],
  [`LogDirsCommand ${SERVER} --describe`, /"partition":"t-0","size":[1-9]/],
  [`MetadataQuorumCommand ${SERVER} describe --replication`, /Leader[^]*Follower/],
  [
    'MetadataQuorumCommand --bootstrap-controller ADDRESS describe --status',
    /use --bootstrap-server/,
  ],
  [
    `FeatureCommand ${SERVER} describe`,
    /metadata.version .* FinalizedVersionLevel: 4.0-IV3[^]*walrus.version .* FinalizedVersionLevel: [1-9]/,
  ],
  [
    `LeaderElectionCommand ${SERVER} --election-type preferred --topic t --partition 0`,
    /already elected/,
  ],
  [`${REASSIGN} --execute --reassignment-json-file PLAN`, /Manual reassignment does not apply/],
  [
    `${REASSIGN} --verify --reassignment-json-file PLAN`,
    /Clearing topic-level throttles(?![^]*Error)/,
  ],
  ...GROUP_TOOL_CASES,
];

/** Plans a move to other nodes. Another number of replicas would change the replication factor. */
async function planMove(file: string, address: string): Promise<void> {
  const wire = new Wire();
  const { topics, brokers } = await wire.send(address, 'Metadata', 9, { topics: [{ name: 't' }] });
  wire.close();
  const current = topics[0]?.partitions[0]?.replicaNodes ?? [];
  const others = brokers.map(({ nodeId }) => nodeId).filter((id) => !current.includes(id));
  const replicas = [...others, ...current].slice(0, current.length);
  const partitions = [{ topic: 't', partition: 0, replicas }];
  fs.writeFileSync(file, JSON.stringify({ version: 1, partitions }));
}

/** Runs the tools against five nodes. */
export async function runStockTools(run: Run): Promise<void> {
  const cluster = await startWalrus(run.directory, SEGMENT_RECORDS);
  run.onEnd(() => cluster.end());
  await runTransactionTool(run, cluster.addresses);
  const plan = path.join(run.directory, 'plan.json');
  const values: Record<string, string> = { ADDRESS: cluster.addresses.join(','), PLAN: plan };
  for (const [index, [name, expected]] of CASES.entries()) {
    if (name.includes('--execute')) await planMove(plan, cluster.addresses[0] ?? '');
    const args = `org.apache.kafka.tools.${name}`.split(' ').map((word) => values[word] ?? word);
    const logFile = path.join(run.directory, `tool-${index}.log`);
    const problems: string[] = [];
    let output = '';
    const tool = new ClientProcess(
      [...javaCommand(run.installed.java), ...args],
      logFile,
      (line) => {
        output += `${line}\n`;
        if (name.startsWith(ENDLESS) && expected.test(line)) void tool.stop('SIGKILL');
      },
    );
    const timer = setTimeout(() => {
      problems.push('it hangs');
      void tool.stop('SIGKILL');
    }, TOOL_MS_MAX);
    await tool.finish().finally(() => clearTimeout(timer));
    output += fs.readFileSync(logFile, 'utf8');
    if (!expected.test(output)) problems.push(`expected ${String(expected)}, got:\n${output}`);
    run.report({ name: name.replace(` ${SERVER}`, ''), problems });
  }
}
