/**
 * Client servers on every machine of a simulated cluster, and clients of the text protocol for
 * them.
 */
import { assert } from '../../base/assert.ts';
import { BufferPool } from '../../base/binary/bufferPool.ts';
import { decodeUtf8Lossy, encodeUtf8 } from '../../base/binary/bytes.ts';
import type { Clock } from '../../base/system/clock.ts';
import { SILENT } from '../../base/system/log.ts';
import type { WalrusError } from '../../base/errors.ts';
import type { ByteStream, StreamSecurity } from '../../base/system/network.ts';
import { MIB } from '../../base/units.ts';
import { NO_METRICS } from '../metrics/metrics.ts';
import { ClientServer } from '../frontends/clientServer.ts';
import type { SecurityOptions } from '../security/security.ts';
import type { ServerLimits } from '../server/serverContext.ts';
import { connectFrames } from './connectFrames.ts';
import type { Machine, SimCluster } from './simCluster.ts';
import { simInspector } from './simInspector.ts';
import { SimScratchFile } from './simScratchFile.ts';
import { SimStreams } from './simStreams.ts';
import { SimSchemaEngine } from '../testing/schemaEngine.ts';

export const SIM_LIMITS: ServerLimits = {
  maxConnections: 1000,
  maxFrameBytes: 1024 * 1024,
  maxConnectionInFlightBytes: 8 * 1024 * 1024,
  maxNodeInFlightBytes: 64 * 1024 * 1024,
  maxFetchBytes: 4 * 1024 * 1024,
  requestTimeoutMs: 10_000,
};

/** Adds a client server to each process of a cluster. Create it before the machines are started. */
export class SimClients {
  readonly streams: SimStreams;
  /** The running servers, by machine. */
  readonly servers = new Map<Machine, ClientServer>();
  /** What TLS shows the nodes of those who connect from now on. */
  tls: StreamSecurity | null = null;
  /** Why they are refused, as by a port that does not take their certificates. */
  refusal: WalrusError | null = null;

  constructor(
    cluster: SimCluster,
    limits: Partial<ServerLimits> = {},
    security?: (clock: Clock) => SecurityOptions,
  ) {
    this.streams = new SimStreams(cluster.scheduler, cluster.random.fork());
    cluster.onEnded(() => this.streams.breakDead());
    cluster.onOpened((machine, parts) => {
      assert(machine.clock !== null && machine.process !== null, 'A machine that opens runs');
      const server = new ClientServer(parts, {
        clock: machine.clock,
        logger: SILENT,
        metrics: NO_METRICS,
        buffers: new BufferPool({ maxFreeBytes: 8 * MIB, spoils: true }),
        scratch: new SimScratchFile(machine.clock),
        inspector: simInspector(machine.clock),
        schemaEngine: new SimSchemaEngine(machine.clock),
        softwareVersion: 'sim',
        limits: { ...SIM_LIMITS, ...limits },
        ...(security === undefined ? {} : { security: security(machine.clock) }),
      });
      this.servers.set(machine, server);
      this.streams.listen(clientAddressOf(machine), machine.process, (stream) =>
        server.accept(Object.assign(stream, { security: this.tls, refusal: this.refusal })),
      );
    });
  }

  /** A client of the text protocol, connected to a machine. */
  text(machine: Machine): SimTextClient {
    return new SimTextClient(this.streams, clientAddressOf(machine));
  }
}

/** The address for clients of a machine. */
export function clientAddressOf({ nodeId }: Machine): string {
  return `node-${nodeId}:9091`;
}

/** A text client with many pending commands. */
export class SimTextClient {
  readonly stream: ByteStream;
  isClosed = false;
  /** The replies as they arrived. Payloads are bytes. */
  readonly replies: Uint8Array[] = [];
  readonly #waiting: ((reply: Uint8Array | null) => void)[] = [];

  constructor(streams: SimStreams, address: string) {
    this.stream = connectFrames(streams, address, {
      onFrame: (reply) => {
        this.replies.push(reply);
        this.#waiting.shift()?.(reply);
      },
      onClose: () => {
        this.isClosed = true;
        for (const waiting of this.#waiting.splice(0)) waiting(null);
      },
    });
  }

  /**
   * Sends a command. Resolves with the bytes of the reply, or null if the connection broke first.
   */
  send(command: string | Uint8Array): Promise<Uint8Array | null> {
    const content = typeof command === 'string' ? encodeUtf8(command) : command;
    const frame = new Uint8Array(4 + content.length);
    new DataView(frame.buffer).setUint32(0, content.length, true);
    frame.set(content, 4);
    if (this.isClosed) return Promise.resolve(null);
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.stream.write(frame);
    });
  }

  /** The same as text; 'CLOSED' when the connection broke. */
  async ask(command: string): Promise<string> {
    const reply = await this.send(command);
    return reply === null ? 'CLOSED' : decodeUtf8Lossy(reply);
  }
}
