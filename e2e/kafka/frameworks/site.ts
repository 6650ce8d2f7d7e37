/**
 * Where a framework is tried: three nodes with small segments, and the means to use and kill them.
 */
import fs from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Framework } from '../../../scripts/ci/kafkaSuites.ts';
import { assertDefined } from '../../../base/assert.ts';
import { retry } from '../../../scripts/tools/wait.ts';
import type { Cluster } from '../../launcher/cluster.ts';
import { ClientProcess, outputOf } from '../clientProcess.ts';
import { installOne, javaCommand } from '../install.ts';
import type { PackageName } from '../install.ts';
import type { Run } from '../outcome.ts';
import { startWalrus } from '../servers.ts';

const SEGMENT_RECORDS = 300;
const SETTLE_MS_MAX = 180_000;
const POLL_MS = 2000;
const SHOWN_CHARACTERS_MAX = 600;

/** A proof. It resolves with what it has checked, and throws when it fails. */
export interface Trial {
  readonly name: Framework;
  run(site: Site): Promise<string>;
}

/** A record as kcat shows it. A null key or value is `NULL`. */
export type Pair = readonly [key: string, value: string];

export class Site {
  readonly run: Run;
  readonly directory: string;
  cluster: Cluster | null = null;

  constructor(run: Run, name: string) {
    this.run = run;
    this.directory = path.join(run.directory, name);
    fs.mkdirSync(this.directory);
  }

  /** Starts the nodes. @returns the bootstrap servers. */
  async startCluster(settings: readonly string[] = []): Promise<string> {
    const cluster = await startWalrus(this.directory, SEGMENT_RECORDS, { count: 3, settings });
    this.cluster = cluster;
    this.run.onEnd(() => cluster.end());
    return cluster.addresses.join();
  }

  file(name: string): string {
    return path.join(this.directory, name);
  }

  /** Writes a properties file. @returns its path. */
  properties(name: string, values: Readonly<Record<string, string | number | boolean>>): string {
    const file = this.file(`${name}.properties`);
    const lines = Object.entries(values).map(([key, value]) => `${key}=${String(value)}\n`);
    fs.writeFileSync(file, lines.join(''));
    return file;
  }

  /** Installs a package unless it is there. @returns its folder. */
  folder(name: PackageName): string {
    return installOne(this.run.cache, name);
  }

  /** Starts a class of Kafka Streams or Connect, named from below `org.apache.kafka`. */
  startJava(main: string, ...args: string[]): ClientProcess {
    const command = [...javaCommand(this.folder('frameworks')), `org.apache.kafka.${main}`];
    return new ClientProcess([...command, ...args], this.file(`${main}.log`), () => undefined);
  }

  /** Runs one of Kafka's tools. @returns its lines. */
  tool(name: string, args: string, input?: string): Promise<string[]> {
    const command = [...javaCommand(this.run.installed.java), `org.apache.kafka.tools.${name}`];
    return outputOf([...command, ...args.split(' ')], this.file('tools.log'), input);
  }

  /** Starts an idempotent producer of lines. A line with a tab has a key before it. */
  producer(servers: string, topic: string): ClientProcess {
    // Without -E, kcat exits once each broker has been down, even if others are back by then.
    const command = ['kcat', '-P', '-E', '-b', servers, '-t', topic, '-K', '\t'];
    const configs = ['-X', 'enable.idempotence=true', '-X', 'batch.num.messages=100'];
    return new ClientProcess([...command, ...configs], this.file('kcat.log'), () => undefined);
  }

  async write(servers: string, topic: string, lines: readonly string[]): Promise<void> {
    const producer = this.producer(servers, topic);
    for (const line of lines) producer.write(line);
    await producer.finish();
  }

  /** Waits for one committed record beyond a topic's present end. */
  async awaitRecord(servers: string, topic: string): Promise<void> {
    const command = ['kcat', '-C', '-q', '-b', servers, '-t', topic, '-o', 'end', '-c', '1'];
    await retry(`a new record in ${topic}`, { deadlineMs: SETTLE_MS_MAX, everyMs: POLL_MS }, () =>
      outputOf([...command, '-f', '%o\n'], this.file('kcat.log')),
    );
  }

  /** Reads a topic's committed records. kcat sees the end only once a fetch returns nothing. */
  async read(servers: string, topic: string, ...options: string[]): Promise<Pair[]> {
    const command = ['kcat', '-C', '-e', '-q', '-Z', '-b', servers, '-t', topic, ...options];
    const lines = await outputOf([...command, '-f', '%k\t%s\n'], this.file('kcat.log'));
    return lines.map((line) => {
      const [key = '', value = ''] = line.split('\t');
      return [key, value];
    });
  }

  /** Kills a node, by default the metadata leader, and starts it again after the action. */
  async withoutNode(action: () => Promise<unknown>, nodeId?: number): Promise<void> {
    const cluster = assertDefined(this.cluster ?? undefined, 'The cluster has started');
    const chosen =
      nodeId === undefined ? await cluster.metadataLeader() : cluster.nodes[nodeId - 1];
    const node = assertDefined(chosen ?? cluster.nodes[0], 'There is a node');
    await node.kill();
    await action();
    cluster.startNode(node);
    await cluster.waitUntilReady();
  }
}

/** Polls until the result is the expected one. @throws {Error} with the last result or error. */
export async function eventually<T>(
  what: string,
  look: () => Promise<T>,
  expected: T,
): Promise<void> {
  await retry(what, { deadlineMs: SETTLE_MS_MAX, everyMs: POLL_MS }, async () => {
    expectEqual('the result', await look(), expected);
  });
}

/** @throws {Error} with both values, from where they differ. */
export function expectEqual(what: string, found: unknown, expected: unknown): void {
  if (isDeepStrictEqual(found, expected)) return;
  const ours = JSON.stringify(found);
  const theirs = JSON.stringify(expected);
  let same = 0;
  while (same < ours.length && ours[same] === theirs[same]) same += 1;
  const from = Math.max(0, same - SHOWN_CHARACTERS_MAX / 10);
  const shown = (text: string): string => text.slice(from, from + SHOWN_CHARACTERS_MAX);
  throw new Error(`${what}\n  expected: ${shown(theirs)}\n  found:    ${shown(ours)}`);
}

/** The latest value of each key that has no tombstone. */
export function tableOf(records: readonly Pair[]): Record<string, string> {
  return Object.fromEntries([...new Map(records)].filter(([, value]) => value !== 'NULL'));
}
