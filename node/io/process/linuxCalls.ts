/**
 * The calls of Linux that Node.js does not offer. This is the only file that uses `node:ffi`, which
 * is experimental, and no library imports it. On other systems, the answers say that nothing is
 * known. `node:ffi` does not save `errno`, so all failures count alike.
 */
import process from 'node:process';

/** The number of `cachestat` (Linux 6.5), which is the same on all CPUs. */
const SYS_CACHESTAT = 451n;
const RWF_NOWAIT = 8;
const SIOCOUTQ = 0x5411n;

/** `syscall` and `ioctl` are variadic, but Linux passes such arguments like any others. */
const DEFINITIONS = {
  getpagesize: { arguments: [], return: 'i32' },
  syscall: { arguments: ['i64', 'i64', 'pointer', 'pointer', 'i64'], return: 'i64' },
  preadv2: { arguments: ['i32', 'pointer', 'i32', 'i64', 'i32'], return: 'i64' },
  ioctl: { arguments: ['i32', 'u64', 'pointer'], return: 'i32' },
} as const;

const ffi = process.platform === 'linux' ? loadQuietly() : undefined;
const libc = ffi?.dlopen(null, DEFINITIONS).functions;
const CACHE_PAGE_BYTES = libc?.getpagesize() ?? 1;

/** The structures of the calls: `iovec` or `cachestat_range`, `cachestat`, and an `int`. */
const span = new BigUint64Array(2);
const pageCounts = new BigUint64Array(5);
const queuedBytes = new Int32Array(1);
/** These arrays live as long as the thread, and looking up an address costs as much as a call. */
const SPAN_AT = ffi?.getRawPointer(span) ?? 0n;
const PAGE_COUNTS_AT = ffi?.getRawPointer(pageCounts) ?? 0n;

/** Loading the module warns that it is experimental, which a user can do nothing about. */
function loadQuietly(): typeof import('node:ffi') | undefined {
  const emitWarning = process.emitWarning.bind(process);
  process.emitWarning = (): void => undefined;
  try {
    return process.getBuiltinModule('node:ffi');
  } finally {
    process.emitWarning = emitWarning;
  }
}

/**
 * Fills `into` from the page cache, and never waits for the device.
 * @returns false if the cache lacks any of the bytes, or the file system cannot tell, like tmpfs.
 */
export function readCached(fd: number, into: Uint8Array, position: number): boolean {
  if (ffi === undefined || libc === undefined || lacksPages(fd, position, into.length))
    return false;
  span[0] = ffi.getRawPointer(into);
  span[1] = BigInt(into.length);
  return Number(libc.preadv2(fd, SPAN_AT, 1, BigInt(position), RWF_NOWAIT)) === into.length;
}

/**
 * Recent kernels answer a read that misses by submitting it to the device, from the calling thread.
 * That bypasses the node's queue of loads, and can block if the device's own queue is full.
 */
function lacksPages(fd: number, position: number, length: number): boolean {
  span[0] = BigInt(position);
  span[1] = BigInt(length);
  if (libc?.syscall(SYS_CACHESTAT, BigInt(fd), SPAN_AT, PAGE_COUNTS_AT, 0n) !== 0n) return false;
  const first = Math.floor(position / CACHE_PAGE_BYTES);
  return Number(pageCounts[0]) < Math.ceil((position + length) / CACHE_PAGE_BYTES) - first;
}

/** Returns how many bytes of a TCP socket the other end has not acknowledged; 0 if unknown. */
export function sendQueueBytes(fd: number): number {
  return libc?.ioctl(fd, SIOCOUTQ, queuedBytes) === 0 ? (queuedBytes[0] as number) : 0;
}
