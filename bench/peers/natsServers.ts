/** NATS with JetStream: servers on free ports that sync every write. */
import type { ChildProcess } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { freePorts } from '../../base/testing/ports.ts';
import { hasEnded, kill, startProgram } from '../processes.ts';
import { fetched, problemOf } from './fetch.ts';
import { askJetStream } from './natsWire.ts';

/** The last one that Go 1.26 builds. */
const VERSION = '2.15.3';
export const JETSTREAM_NAME = `JetStream ${VERSION}`;
const HOST = '127.0.0.1';
const READY_MS_MAX = 60_000;
const ASK_AGAIN_MS = 50;

interface Server {
  readonly name: string;
  readonly address: string;
  readonly logFile: string;
  readonly process: ChildProcess;
}

/** A stream, and the address of the server that leads it. */
export interface Stream {
  readonly name: string;
  readonly leaderAddress: string;
}

interface StreamInfo {
  readonly cluster?: {
    readonly leader?: string;
    readonly replicas?: readonly { readonly current: boolean }[];
  };
}

export class NatsServers {
  readonly #directory: string;
  readonly #servers: readonly Server[];
  #streamsCount = 0;

  private constructor(directory: string, servers: readonly Server[]) {
    this.#directory = directory;
    this.#servers = servers;
  }

  /** Starts servers with empty disks and waits until they make streams. @throws {Unavailable} */
  static async start(directory: string, count: number): Promise<NatsServers> {
    const program = fetchServer();
    fs.mkdirSync(directory, { recursive: true });
    const ports = await freePorts(2 * count);
    const servers = ports.slice(0, count).map((port, index) => {
      const name = `server-${index + 1}`;
      const place = path.join(directory, name);
      fs.writeFileSync(`${place}.conf`, settingsOf(index, ports, place));
      const logFile = `${place}.log`;
      const log = fs.openSync(logFile, 'a');
      const child = startProgram([program, '--config', `${place}.conf`], ['ignore', log, log]);
      fs.closeSync(log);
      return { name, address: `${HOST}:${port}`, logFile, process: child };
    });
    const started = new NatsServers(directory, servers);
    try {
      await started.withStreams(1, () => Promise.resolve());
    } catch (error) {
      await started.end();
      throw error;
    }
    return started;
  }

  get pids(): number[] {
    return this.#servers.map((server) => server.process.pid ?? 0);
  }

  /** Does something with new streams in files, which have a copy on every server. */
  async withStreams<Result>(
    count: number,
    work: (streams: readonly Stream[]) => Promise<Result>,
    settings: object = {},
  ): Promise<Result> {
    const streams: Stream[] = [];
    while (streams.length < count) streams.push(await this.#createStream(settings));
    const result = await work(streams);
    for (const { name, leaderAddress } of streams) {
      // The answer may take long for a large stream, and the next leg waits for quiet anyway.
      await askJetStream(leaderAddress, `STREAM.DELETE.${name}`).catch(() => null);
    }
    return result;
  }

  /** Ends everything and removes the data. */
  async end(): Promise<void> {
    for (const server of this.#servers) await kill(server.process);
    fs.rmSync(this.#directory, { recursive: true });
  }

  async #createStream(settings: object): Promise<Stream> {
    this.#streamsCount += 1;
    const name = `bench${this.#streamsCount}`;
    const config = {
      ...settings,
      name,
      subjects: [name],
      storage: 'file',
      num_replicas: this.#servers.length,
    };
    const address = this.#servers[0]?.address ?? '';
    await this.#again(() => askJetStream(address, `STREAM.CREATE.${name}`, config));
    return await this.#again(async () => {
      const { cluster } = (await askJetStream(address, `STREAM.INFO.${name}`)) as StreamInfo;
      const leader = this.#servers.find((server) => server.name === cluster?.leader);
      const currentCount = cluster?.replicas?.filter(({ current }) => current).length;
      if (leader === undefined || currentCount !== this.#servers.length - 1) {
        throw new Error(`the stream ${name} is not ready: ${JSON.stringify(cluster)}`);
      }
      return { name, leaderAddress: leader.address };
    });
  }

  /** Tries something until it works, while all servers run. */
  async #again<Result>(attempt: () => Promise<Result>): Promise<Result> {
    const endMs = performance.now() + READY_MS_MAX;
    while (true) {
      const ended = this.#servers.find((server) => hasEnded(server.process));
      if (ended !== undefined) {
        throw new Error(
          `a server of NATS ended: ${fs.readFileSync(ended.logFile, 'utf8').slice(-1000)}`,
        );
      }
      try {
        return await attempt();
      } catch (error) {
        if (performance.now() > endMs) throw error;
        await delay(ASK_AGAIN_MS);
      }
    }
  }
}

function fetchServer(): string {
  const folder = fetched(
    `nats/v${VERSION}`,
    `${JETSTREAM_NAME} needs Go 1.26 or newer and a network`,
    (into) =>
      problemOf(['go', 'install', `github.com/nats-io/nats-server/v2@v${VERSION}`], {
        GOBIN: into,
      }),
  );
  return path.join(folder, 'nats-server');
}

/** @param ports - For the clients of all servers, then for their routes. */
function settingsOf(index: number, ports: readonly number[], place: string): string {
  const routes = ports.slice(ports.length / 2).map((port) => `${HOST}:${port}`);
  return `server_name: ${path.basename(place)}
listen: "${HOST}:${ports[index] ?? 0}"
jetstream {
  store_dir: ${JSON.stringify(place)}
  sync_interval: always
}
cluster {
  name: bench
  listen: "${routes[index] ?? ''}"
  routes: [${routes.map((route) => `"nats://${route}"`).join(', ')}]
}
`;
}
