/** The real time, randomness and TCP connections of a client (world.ts). */
import * as crypto from 'node:crypto';
import * as dns from 'node:dns';
import * as zlib from 'node:zlib';
import { WalrusError } from '../../base/errors.ts';
import { parseAddress } from '../../base/net/address.ts';
import type { Clock, Timer } from '../../base/system/clock.ts';
import { HostAddresses } from '../../base/net/hostAddresses.ts';
import type { Random } from '../../base/system/random.ts';
import { installZlib } from '../../protocol/compression/decompress.ts';
import { scramMathOf } from '../../protocol/scram.ts';
import type { TlsOptions } from '../net/tlsOptions.ts';
import type { ClientWorld } from '../world.ts';
import { CHANNEL_TRACER } from './channelTracer.ts';
import { ClientTls } from './clientTls.ts';
import { loadEncoder } from './encoders.ts';
import { isCalledByStream } from './streamCaller.ts';
import { TcpConnection } from './tcpConnection.ts';

// In this module, so that every program with a client can read compressed records.
installZlib(zlib);

/** The longest delay that setTimeout takes; a longer one would fire at once. */
const DELAY_MS_MAX = 2 ** 31 - 1;

class SystemClock implements Clock {
  monotonicMs(): number {
    return performance.now();
  }

  wallMs(): number {
    return Date.now();
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const handle = setTimeout(callback, Math.min(delayMs, DELAY_MS_MAX));
    return { cancel: () => clearTimeout(handle) };
  }

  defer(callback: () => void): void {
    setImmediate(callback);
  }
}

class SystemRandom implements Random {
  readonly #word = new Uint32Array(1);

  uint32(): number {
    crypto.randomFillSync(this.#word);
    return this.#word[0] as number;
  }
}

/**
 * The real environment.
 * @param tls - null: connections without TLS.
 * @throws {WalrusError} INVALID_CONFIG if the files for TLS cannot be used.
 */
export function systemWorld(tls: TlsOptions | null = null): ClientWorld {
  return securedWorld(tls === null ? null : new ClientTls(tls));
}

/** The real environment, for a caller that provides the options of node:tls itself. */
export function securedWorld(secure: Pick<ClientTls, 'to'> | null): ClientWorld {
  // npm only warns about `engines`. Bun and Deno report other versions, so this tests a feature.
  if (!Object.hasOwn(Uint8Array, 'fromBase64')) {
    const message = `Walrus needs Node.js 26.14 or newer, and this is ${process.version}`;
    throw new WalrusError('UNSUPPORTED_VERSION', message);
  }
  const clock = new SystemClock();
  const hosts = new HostAddresses(dns.lookup, clock);
  const lookup = hosts.lookupFor(() => undefined);
  return {
    clock,
    random: new SystemRandom(),
    loadEncoder,
    readText: async (file) => (await import('./userText.ts')).readUserText(file),
    warn: (message, error) =>
      error === undefined
        ? console.error('walrus: %s', message)
        : console.error('walrus: %s:', message, error),
    isCalledByStream,
    tracer: CHANNEL_TRACER,
    scram: scramMathOf(crypto),
    allocate: (sizeBytes) => new Uint8Array(Buffer.allocUnsafeSlow(sizeBytes).buffer),
    lookUp: (address) => {
      const host = parseAddress(address)?.host;
      if (host !== undefined) lookup(host, {}, () => undefined);
    },
    network: {
      connect: (address, handlers) => new TcpConnection(address, handlers, { secure, hosts }),
    },
  };
}
