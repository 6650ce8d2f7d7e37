/** What a node can afford under the memory limit of its container. Pure. */
import { BATCH_SHARES, FRAME_LIMIT_BYTES_MAX, NODE_BASE_BYTES } from '../../base/net/frameLimit.ts';
import { KIB, MIB } from '../../base/units.ts';
import { type NodeSettings, SETTINGS } from './settings.ts';

const SPARE_BYTES_MIN = 16 * MIB;
/** Clients' requests, the queues to two peers, and free buffers. */
const QUEUE_SHARES = 4;

/** @param limitBytes - Infinity without a limit. */
export function memoryShares(limitBytes: number): { batchBytes: number; queueBytes: number } {
  const spareBytes = Math.max(SPARE_BYTES_MIN, limitBytes - NODE_BASE_BYTES);
  return {
    batchBytes: Math.min(FRAME_LIMIT_BYTES_MAX, Math.floor(spareBytes / BATCH_SHARES)),
    queueBytes: Math.floor(spareBytes / QUEUE_SHARES),
  };
}

/** Requests get this share of the limit by default, and so do responses. */
const IN_FLIGHT_SHARE = 1 / 16;
/** One event loop has no use for more. */
const IN_FLIGHT_BYTES_MAX = 256 * MIB;
/** What idle connections take when they all become busy: both shares, exceeded by half. */
const RESERVED_SHARE = 2 * 1.5 * IN_FLIGHT_SHARE;

/** Returns the limit that `process.constrainedMemory` reports; Infinity if there is none. */
export function toLimitBytes(reportedBytes: number): number {
  return reportedBytes > 0 && Number.isSafeInteger(reportedBytes) ? reportedBytes : Infinity;
}

/** The default of `maxNodeInFlightBytes`. */
export function defaultInFlightBytes(limitBytes: number): number {
  if (limitBytes === Infinity) return SETTINGS.maxNodeInFlightBytes.default;
  return Math.min(IN_FLIGHT_BYTES_MAX, Math.ceil((IN_FLIGHT_SHARE * limitBytes) / MIB) * MIB);
}

/** With fewer CPUs, I/O threads would only take time from the event loop. */
const IO_CPU_COUNT_MIN = 4;
/** With TLS, one thread is nearly as busy as the loop, so it takes two. A fourth would idle. */
const IO_THREAD_COUNT_MAX = 3;
/** The memory limit that allows one more thread. */
const IO_THREAD_LIMIT_BYTES = 512 * MIB;

/** The default of `ioThreads`. */
export function defaultIoThreads(cpuCount: number, limitBytes: number): number {
  const count = Math.min(
    IO_THREAD_COUNT_MAX,
    1 + Math.floor(cpuCount / IO_CPU_COUNT_MIN),
    Math.floor(limitBytes / IO_THREAD_LIMIT_BYTES),
  );
  return count < 2 ? 0 : count;
}

/** The size of the memory that the event loop shares with I/O threads. */
export function sharedRegionBytes({ maxNodeInFlightBytes }: NodeSettings): number {
  return Math.ceil((1.5 * Math.min(maxNodeInFlightBytes, IN_FLIGHT_BYTES_MAX)) / MIB) * MIB;
}

/** The largest Kafka request. A smaller default rejects none that the memory can hold. */
export function kafkaRequestBytesMax(settings: NodeSettings, limitBytes: number): number {
  const { maxNodeInFlightBytes: bytes, maxConnectionInFlightBytes } = settings;
  if (bytes !== Math.max(defaultInFlightBytes(limitBytes), maxConnectionInFlightBytes))
    return bytes;
  return Math.max(
    bytes,
    Math.min(defaultInFlightBytes(Infinity), memoryShares(limitBytes).queueBytes),
  );
}

export interface ProcessMemory {
  /** Infinity without a limit. */
  readonly limitBytes: number;
  usedBytes(): number;
}

/** High: what is free is reserved for the present connections. Critical: little of that is left. */
export function memoryPressure(memory: ProcessMemory): 'Low' | 'High' | 'Critical' {
  const freeShare = 1 - memory.usedBytes() / memory.limitBytes;
  if (freeShare > RESERVED_SHARE) return 'Low';
  return freeShare > IN_FLIGHT_SHARE ? 'High' : 'Critical';
}

const HTTP_CONNECTION_COUNT_MIN = 256;
const HTTP_CONNECTION_COUNT_MAX = 16_384;
/** The spare memory that allows one more HTTP connection. It uses less than half of that. */
const HTTP_CONNECTION_BYTES = 64 * KIB;
const HTTPS_CONNECTION_BYTES = 160 * KIB;
/** File descriptors for data files, peers and the object store. */
const OWN_DESCRIPTOR_COUNT = 4096;

/**
 * How many connections the HTTP port keeps. It gets the file descriptors that the client port and
 * the disk leave, but at least a quarter.
 */
export function httpConnectionsWithin(
  limitBytes: number,
  descriptorCount: number,
  { maxConnections, httpTls }: Pick<NodeSettings, 'maxConnections' | 'httpTls'>,
): number {
  const count = Math.min(
    HTTP_CONNECTION_COUNT_MAX,
    (limitBytes - NODE_BASE_BYTES) /
      (httpTls === 'off' ? HTTP_CONNECTION_BYTES : HTTPS_CONNECTION_BYTES),
    Math.max(descriptorCount / 4, descriptorCount - maxConnections - OWN_DESCRIPTOR_COUNT),
  );
  return Math.max(HTTP_CONNECTION_COUNT_MIN, Math.floor(count));
}

/** The settings that do not fit into the limit, with the values that do. */
export function loweredSettings(
  settings: NodeSettings,
  limitBytes: number,
): Record<string, number> {
  const { batchBytes, queueBytes } = memoryShares(limitBytes);
  const caps = [
    ['maxFrameBytes', batchBytes],
    ['maxFetchBytes', queueBytes],
    ['maxConnectionInFlightBytes', queueBytes],
    ['maxNodeInFlightBytes', queueBytes],
    ['maxPeerQueueBytes', queueBytes],
    ['compactionMemoryBytes', queueBytes],
    [
      'objectStoreCacheBytes',
      settings.objectStore + settings.restoreFrom === '' ? Infinity : Math.floor(queueBytes / 2),
    ],
  ] as const;
  return Object.fromEntries(caps.filter(([name, cap]) => settings[name] > cap));
}

/**
 * The heap that lasting state can use. V8's limit includes the young generation, which stays large
 * when an option lowers the old one.
 * @param options - Those of Node.js. The last one counts.
 */
export function lastingHeapBytes(
  heapLimitBytes: number,
  limitBytes: number,
  options: string,
): number {
  const given = [...options.matchAll(/--max[-_]old[-_]space[-_]size[= ](\d+)/g)].at(-1)?.[1];
  return Math.floor(Math.min(heapLimitBytes, limitBytes / 2, Number(given) * MIB || Infinity));
}
