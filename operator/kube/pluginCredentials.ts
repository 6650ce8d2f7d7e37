/**
 * The credentials of a plugin. They are kept while they are valid, and renewed before they expire,
 * so a plugin that is slow or fails for a while does no harm. All waiting requests share one run.
 * After a failure, the plugin runs again after a back-off, without a limit.
 */
import { Backoff } from '../../base/scheduling/backoff.ts';
import type { Clock } from '../../base/system/clock.ts';
import { messageOf } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { KubeError } from './api.ts';
import type { Credential, CredentialPlugin } from './credentialPlugin.ts';

/**
 * After this time, the plugin is stopped. Those of clouds take seconds, and more while their
 * services are slow.
 */
const RUN_MS_MAX = 60_000;
/** When to log a slow plugin: before the operator loses its lease because of it. */
const SLOW_MS = 5000;
const BACKOFF = new Backoff({ minMs: 1000, maxMs: 30_000 });
/** Credentials are renewed after this share of their lifetime. */
const RENEWAL_SHARE = 0.8;
/**
 * New credentials are used for this long, whatever the clock says and even if the API server
 * refuses them: another set would be no better.
 */
const HELD_MS_MIN = 10_000;

export interface PluginCredentialsOptions {
  readonly plugin: CredentialPlugin;
  readonly run: (plugin: CredentialPlugin, signal: AbortSignal) => Promise<string>;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Held {
  readonly credential: Credential;
  /** On the monotonic clock. */
  readonly sinceMs: number;
  /** On the wall clock, as the plugin gives them. */
  readonly renewAtMs: number;
  readonly endsAtMs: number;
}

export class PluginCredentials {
  readonly #options: PluginCredentialsOptions;
  readonly #stop = new AbortController();
  #held: Held | null = null;
  #running: Promise<void> | null = null;
  #failures = 0;
  /** On the monotonic clock. */
  #retryAtMs = -Infinity;
  #problem: string | null = null;

  constructor(options: PluginCredentialsOptions) {
    this.#options = options;
  }

  /**
   * Why there are no credentials, in a sentence; null if there are, or the plugin is still expected
   * to give them.
   */
  get problem(): string | null {
    return this.#valid === null ? this.#problem : null;
  }

  /** @throws {KubeError} */
  async get(): Promise<Credential> {
    const { clock } = this.#options;
    const isDue = this.#held === null || clock.wallMs() >= this.#held.renewAtMs;
    if (isDue && !this.#stop.signal.aborted && clock.monotonicMs() >= this.#retryAtMs) {
      this.#running ??= this.#renew().finally(() => {
        this.#running = null;
      });
    }
    if (this.#valid === null) await this.#running;
    const valid = this.#valid;
    const problem = this.#problem ?? this.#problemMessage('has given no credentials yet');
    if (valid === null) throw new KubeError(0, 'NoCredentials', problem);
    return valid;
  }

  /** The API server refuses these credentials. */
  refused(credential: Credential): void {
    if (this.#held?.credential !== credential) return;
    const heldMs = this.#options.clock.monotonicMs() - this.#held.sinceMs;
    if (heldMs >= HELD_MS_MIN) this.#held = null;
  }

  /** Stops the plugin if it runs. */
  stop(): void {
    this.#stop.abort();
  }

  get #valid(): Credential | null {
    const { credential = null, endsAtMs = 0 } = this.#held ?? {};
    return this.#options.clock.wallMs() < endsAtMs ? credential : null;
  }

  /** Never rejects: `problem` reports what went wrong. */
  async #renew(): Promise<void> {
    const { plugin, run, clock } = this.#options;
    const late = new AbortController();
    const timers = [
      clock.setTimer(SLOW_MS, () =>
        this.#reportProblem(`has not responded for ${SLOW_MS / 1000} s`),
      ),
      clock.setTimer(RUN_MS_MAX, () => late.abort()),
    ];
    try {
      const output = await run(plugin, AbortSignal.any([late.signal, this.#stop.signal]));
      this.#hold(plugin.read(output));
    } catch (error) {
      const isLate = late.signal.aborted;
      this.#failed(
        isLate ? `did not respond within ${RUN_MS_MAX / 1000} s` : `failed: ${messageOf(error)}`,
      );
    } finally {
      for (const timer of timers) timer.cancel();
    }
  }

  #hold(credential: Credential): void {
    const { clock, logger, plugin } = this.#options;
    const nowMs = clock.wallMs();
    const endsAtMs = Math.max(credential.expiresAtMs ?? Infinity, nowMs + HELD_MS_MIN);
    const renewAtMs = nowMs + (endsAtMs - nowMs) * RENEWAL_SHARE;
    this.#held = { credential, sinceMs: clock.monotonicMs(), renewAtMs, endsAtMs };
    if (this.#problem !== null) {
      logger.log('info', 'the credential plugin works again', { plugin: plugin.command });
    }
    this.#problem = null;
    this.#failures = 0;
  }

  #failed(what: string): void {
    const backoffMs = BACKOFF.delayMs(this.#failures);
    this.#failures += 1;
    this.#retryAtMs = this.#options.clock.monotonicMs() + backoffMs;
    if (!this.#stop.signal.aborted) this.#reportProblem(what);
  }

  #problemMessage(what: string): string {
    return `The credential plugin ${this.#options.plugin.command} of the kubeconfig ${what}`;
  }

  #reportProblem(what: string): void {
    const { plugin, logger } = this.#options;
    this.#problem = this.#problemMessage(what);
    const fields = { plugin: plugin.command, reason: this.#problem };
    logger.log('warn', 'no new credentials for the API server', fields);
  }
}
