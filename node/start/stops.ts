/**
 * The list of what has to be stopped. A service is added where it is constructed, and stops run in
 * reverse, so each service stops before those that it was built on.
 */
import type { Clock } from '../../base/system/clock.ts';
import type { Logger } from '../../base/system/log.ts';
import { Shutdown } from './shutdown.ts';

/** How long each part of a process may take to close, after `shutdownTimeout`. */
export const CLOSE_MS_MAX = 3000;

/** Stops its services in one turn, so no callback finds only some of them running. */
export class Stops {
  readonly #stack = new DisposableStack();

  get hasRun(): boolean {
    return this.#stack.disposed;
  }

  add<Service extends { stop(): void }>(service: Service): Service {
    return this.#stack.adopt(service, () => service.stop());
  }

  defer(stop: () => void): void {
    this.#stack.defer(stop);
  }

  /** Only the first call has an effect. */
  run(): void {
    this.#stack.dispose();
  }
}

/** Waits for each stop, but logs and skips one that fails or hangs, so that a process ends. */
export class BoundedStops {
  readonly #stack = new AsyncDisposableStack();
  readonly #shutdown: Shutdown;
  #ended: Promise<void> | null = null;

  constructor(clock: Clock, logger: Logger) {
    this.#shutdown = new Shutdown(clock, logger);
  }

  get hasBegun(): boolean {
    return this.#stack.disposed;
  }

  /** @param step - What the log calls its stop. */
  add<Resource extends { close(): Promise<void> | void }>(
    step: string,
    resource: Resource,
  ): Resource {
    this.defer(step, () => resource.close());
    return resource;
  }

  defer(step: string, stop: () => Promise<void> | void): void {
    this.#stack.defer(async () => {
      await this.#shutdown.step(step, CLOSE_MS_MAX, async () => await stop());
    });
  }

  /** Every call resolves once all stops have ended. Never rejects. */
  run(): Promise<void> {
    return (this.#ended ??= this.#stack.disposeAsync());
  }
}
