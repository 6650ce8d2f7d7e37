// A NestJS module with one client, producers to inject, and workers that follow the application's
// life. It uses no decorators, so it needs no compiler.
import { Logger } from '@nestjs/common';
import { connect } from 'walrus-client';

/** Injects the client: `@Inject(WALRUS)`. */
export const WALRUS = Symbol('walrus');

/** Injects a topic's producer: `@Inject(producerOf('mails'))`. */
export function producerOf(topic) {
  return `walrus:producer:${topic}`;
}

class Connection {
  constructor(client) {
    this.client = client;
  }

  // This comes after the workers and the HTTP server have stopped, which may still produce.
  onApplicationShutdown() {
    return this.client.close();
  }
}

class Worker {
  #logger = new Logger('Walrus');
  #queue;

  constructor(client, processor, { closeTimeoutMs = 20_000, ...options }) {
    Object.assign(this, { client, processor, closeTimeoutMs, options });
  }

  async onApplicationBootstrap() {
    const onError = (error) => this.#logger.warn(error);
    this.#queue = await this.client.queue({ onError, ...this.options });
    // It rejects only if the queue is deleted or denied. That ends the process, as it should.
    void this.#queue.run((job) => this.processor.process(job));
  }

  // Jobs that outlast the timeout go to other workers, with their attempts unused.
  async onModuleDestroy() {
    const closing = this.#queue?.close({ timeoutMs: this.closeTimeoutMs });
    await closing?.catch((error) => this.#logger.warn(error));
  }
}

// oxlint-disable-next-line typescript/no-extraneous-class -- NestJS knows a module by its class
export class WalrusModule {
  /** Import it once. It takes the options of `connect`, and those of each producer. */
  static forRoot({ producers = [], ...options }) {
    const exported = [
      { provide: WALRUS, useFactory: () => connect(options) },
      ...producers.map((each) => ({
        provide: producerOf(each.topic),
        useFactory: (client) => client.producer(each),
        inject: [WALRUS],
      })),
    ];
    const connection = {
      provide: Connection,
      useFactory: (client) => new Connection(client),
      inject: [WALRUS],
    };
    const providers = [...exported, connection];
    return { module: WalrusModule, global: true, providers, exports: exported };
  }
}

/**
 * Returns a provider that gives each job to `process(job)` of another provider.
 * It takes the options of `client.queue`, and `closeTimeoutMs`.
 */
export function workerFor(processorToken, options) {
  return {
    provide: `walrus:worker:${options.group}:${options.topic}`,
    useFactory: (client, processor) => new Worker(client, processor, options),
    inject: [WALRUS, processorToken],
  };
}
