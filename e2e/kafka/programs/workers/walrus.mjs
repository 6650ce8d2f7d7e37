/** A worker with the client library. queues.ts says how it is called. */
import { setTimeout } from 'node:timers/promises';
import { connect, utf8 } from '../../../../client/index.ts';

const [addresses, name] = process.argv.slice(2);
const client = await connect({ addresses: addresses.split(',') });
const queue = await client.queue({
  topic: name,
  group: name,
  concurrency: 16,
  valueDeserializer: utf8(),
});
process.once('SIGTERM', () => client.close());
await queue.run(async ({ value }) => {
  await setTimeout(2);
  if (value.startsWith('bad')) throw new Error('This job always fails');
  await new Promise((resolve) => process.stdout.write(`${value}\n`, resolve));
});
