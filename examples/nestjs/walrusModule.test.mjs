import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { NestFactory } from '@nestjs/core';
import { connect, json } from 'walrus-client';
import { startCluster } from 'walrus/testing';
import { WalrusModule, producerOf, workerFor } from './walrusModule.mjs';

class MailProcessor {
  started = Promise.withResolvers();
  sent = [];

  constructor(receipts) {
    this.receipts = receipts;
  }

  async process({ value }) {
    this.started.resolve();
    await sleep(500);
    await this.receipts.deliver({ value: value.to });
    this.sent.push(value.to);
  }
}

// oxlint-disable-next-line typescript/no-extraneous-class -- NestJS knows a module by its class
class AppModule {
  static at(addresses) {
    const producers = [{ topic: 'mails', valueSerializer: json() }, { topic: 'receipts' }];
    const processor = {
      provide: MailProcessor,
      useFactory: (receipts) => new MailProcessor(receipts),
      inject: [producerOf('receipts')],
    };
    const queue = { topic: 'mails', group: 'mailers', valueDeserializer: json() };
    return {
      module: AppModule,
      imports: [WalrusModule.forRoot({ addresses, producers })],
      providers: [processor, workerFor(MailProcessor, queue)],
    };
  }
}

test('a shutdown lets the running job finish, and produce', { timeout: 120_000 }, async () => {
  await using cluster = await startCluster({ topics: ['mails', 'receipts'] });
  const { addresses } = cluster;
  const app = await NestFactory.createApplicationContext(AppModule.at(addresses));
  const processor = app.get(MailProcessor);
  await app.get(producerOf('mails')).deliver({ value: { to: 'ann@example.com' } });
  await processor.started.promise;
  await app.close(); // as on SIGTERM, after app.enableShutdownHooks()

  assert.deepEqual(processor.sent, ['ann@example.com']);
  await using client = await connect({ addresses });
  const { partitions } = await client.admin.describeQueue('mailers');
  assert.ok(partitions.every(({ backlog }) => backlog === 0));
});
