/** A cluster, and a way into it for each interface. */
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { createRequire } from 'node:module';
import path from 'node:path';
import process from 'node:process';
import { text } from 'node:stream/consumers';
import { startCluster } from '../../cli/dev/index.ts';
import type { TestCluster } from '../../cli/dev/index.ts';
import { connect, connectText } from '../../client/index.ts';
import type { Client, TextClient } from '../../client/index.ts';
import { installOne } from '../../e2e/kafka/install.ts';
import { openStore } from '../../node/io/embedded/index.ts';
import type { EmbeddedStore } from '../../node/io/embedded/index.ts';
import { cacheRoot } from '../../scripts/tools/cache.ts';
import { run } from '../../scripts/tools/commands.ts';
import type { Kafka, KafkaJs } from './kafkajs.ts';

export const WALRUS = path.resolve(import.meta.dirname, '../../cli/walrus.mjs');

export class Rig {
  readonly cluster: TestCluster;
  readonly client: Client;
  readonly text: TextClient;
  readonly store: EmbeddedStore;
  readonly kafka: Kafka;
  #second: Promise<TestCluster> | undefined;
  readonly #directory: string;
  readonly #agent: http.Agent;

  private constructor(
    parts: Pick<Rig, 'cluster' | 'client' | 'text' | 'store'>,
    directory: string,
  ) {
    ({ cluster: this.cluster, client: this.client, text: this.text, store: this.store } = parts);
    const { addresses, tls } = this.cluster;
    this.#directory = directory;
    this.#agent = new (tls ? https : http).Agent({ keepAlive: true, ...tls });
    const modules = installOne(path.join(cacheRoot(process.env), 'kafka'), 'node');
    const { Kafka } = createRequire(path.join(modules, 'index.js'))('kafkajs') as KafkaJs;
    this.kafka = new Kafka({ brokers: addresses, ssl: tls, logLevel: 0 });
  }

  /** @param directory - For input files and the embedded store. */
  static async start(directory: string, hasTls: boolean): Promise<Rig> {
    const settings = hasTls ? { httpTls: 'required' } : {};
    const cluster = await startCluster({ nodes: 3, tls: hasTls, settings });
    const { addresses, tls } = cluster;
    const client = await connect({ addresses, tls });
    const textClient = connectText(cluster.node(1).address, { tls });
    const store = await openStore({ directory: path.join(directory, 'store') });
    return new Rig({ cluster, client, text: textClient, store }, directory);
  }

  /** Another cluster, of one node. The first call starts it. */
  secondCluster(): Promise<TestCluster> {
    return (this.#second ??= startCluster({ tls: this.cluster.tls !== false }));
  }

  /** Runs `walrus` in a new process. @returns its output. */
  cli(line: string, input = ''): Promise<string> {
    const { bootstrapServers, caFile } = this.cluster;
    const tls = { WALRUS_TLS: String(caFile !== undefined), WALRUS_TLS_CA_FILE: caFile };
    const env = { ...process.env, WALRUS_ADDR: bootstrapServers, ...tls };
    return run(process.execPath, [WALRUS, ...line.split(' ')], { env, input });
  }

  /** @returns its output. */
  kcat(line: string): Promise<string> {
    const { bootstrapServers, caFile } = this.cluster;
    const tls = caFile === undefined ? [] : ['-F', this.writeKafkaConfig()];
    return run('kcat', ['-b', bootstrapServers, ...tls, '-q', ...line.split(' ')]);
  }

  /** Writes how librdkafka and a mirror connect. @returns the file's path. */
  writeKafkaConfig(): string {
    const { caFile } = this.cluster;
    const file = path.join(this.#directory, 'client.properties');
    const tls = `security.protocol=SSL\nssl.ca.location=${caFile}\n`;
    fs.writeFileSync(file, caFile === undefined ? 'security.protocol=PLAINTEXT\n' : tls);
    return file;
  }

  /** Calls the HTTP API, with POST if there is a body. A string is sent as it is. */
  async http<Response>(route: string, body?: object | string): Promise<Response> {
    const origin = `${this.cluster.tls ? 'https' : 'http'}://${this.cluster.node(1).httpAddress}`;
    const request = http.request(`${origin}/api/v1${route}`, {
      method: body === undefined ? 'GET' : 'POST',
      headers: { 'content-type': 'application/json' },
      agent: this.#agent,
    });
    request.end(typeof body === 'string' ? body : JSON.stringify(body));
    const [response] = (await once(request, 'response')) as [http.IncomingMessage];
    const result = await text(response);
    if (response.statusCode !== 200 && response.statusCode !== 204)
      throw new Error(`${route} failed with ${response.statusCode}: ${result.slice(0, 300)}`);
    return JSON.parse(result || 'null') as Response;
  }

  /** Replaces the input file. @returns its path. */
  writeInput(lines: readonly string[]): string {
    const file = path.join(this.#directory, 'input');
    fs.writeFileSync(file, `${lines.join('\n')}\n`);
    return file;
  }

  async stop(): Promise<void> {
    this.#agent.destroy();
    this.text.close();
    this.client.abort();
    await Promise.all([this.store.close(), this.cluster.stop(), (await this.#second)?.stop()]);
  }
}
