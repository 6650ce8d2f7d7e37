/**
 * What the library needs from its environment: time, randomness and connections. The real one is in
 * client/io.
 */
import { Backoff } from '../base/scheduling/backoff.ts';
import type { Clock } from '../base/system/clock.ts';
import type { Network } from '../base/system/network.ts';
import type { Random } from '../base/system/random.ts';
import type { ScramMath } from '../protocol/scram.ts';
import type { Codec, Encoder } from '../protocol/compression/recompress.ts';
import type { Tracer } from './tracing.ts';

export interface ClientWorld {
  readonly clock: Clock;
  readonly random: Random;
  readonly network: Pick<Network, 'connect'>;
  /** Looks up the name in an address in the background, for a later connection. */
  readonly lookUp?: (address: string) => void;
  /** Makes a buffer of exactly this size without clearing it, for a large response. */
  readonly allocate?: (sizeBytes: number) => Uint8Array<ArrayBuffer>;
  /** Needed by those who sign in with a password or make one. */
  readonly scram?: ScramMath;
  /** Needed by producers that compress. It throws if a codec is unavailable. */
  readonly loadEncoder?: (codec: Codec) => Encoder;
  /** Needed for a token in a file. */
  readonly readText?: (file: string) => Promise<string>;
  /** Logs a problem that the application has no callback for. */
  readonly warn?: (message: string, error?: unknown) => void;
  /** Whether a stream, which reads ahead, has made the current call. */
  readonly isCalledByStream?: () => boolean;
  readonly tracer?: Tracer;
}

const BACK_OFF_MIN_MS = 20;
const BACK_OFF_MAX_MS = 1000;

/**
 * How long to wait before the next attempt.
 * @param failures - The number of failed attempts in a row, from 1.
 * @param maxMs - The longest wait.
 */
export function backOffMs(world: ClientWorld, failures: number, maxMs = BACK_OFF_MAX_MS): number {
  return new Backoff({ minMs: BACK_OFF_MIN_MS, maxMs }).jitteredMs(failures - 1, world.random);
}
