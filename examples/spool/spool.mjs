// Usage: node spool.mjs DIRECTORY ADDRESS[,ADDRESS...]
// Takes events by HTTP POST, and forwards them to the topic "events" whenever the cluster is up.
// Delivery is at least once: a crash or a timeout before a commit repeats the last batch.
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { connect } from 'walrus-client';
import { openStore } from 'walrus-embedded';

// Below the cluster's limit, because an event that it rejects would block all later ones.
const EVENT_BYTES_MAX = 256 * 1024;
// Beyond this, new events get a 503, and the waiting ones stay.
const STORE_BYTES_MAX = 1024 ** 3;

const [directory, addresses] = process.argv.slice(2);
const store = await openStore({ directory, maxSizeBytes: STORE_BYTES_MAX });
const events = store.topic('events');
const cursor = events.cursor('forwarder');
await events.setRetention({ untilCommitted: true });

async function answer(request) {
  if (request.method !== 'POST') return [200, { backlog: cursor.backlog }];
  if (!(Number(request.headers['content-length']) <= EVENT_BYTES_MAX))
    return [413, { error: `An event needs a Content-Length of at most ${EVENT_BYTES_MAX}` }];
  try {
    return [201, { offset: await events.write(await buffer(request)) }];
  } catch (error) {
    return [503, { error: error.message }];
  }
}

let client = null;
let producer = null;

async function forward(records) {
  client ??= await connect({ addresses: addresses.split(',') });
  producer ??= await client.producer({ topic: 'events' });
  for (const { value } of records) await producer.send({ value });
  await producer.flush();
}

async function disconnect(error) {
  console.error(`Cannot forward: ${error.message}`);
  await client?.close().catch(() => undefined); // the retry sends its records again
  client = null;
  producer = null;
}

const server = createServer(async (request, response) => {
  const [status, body] = await answer(request);
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
});
server.listen(process.env.PORT ?? 0, '127.0.0.1', () => {
  console.log(`http://127.0.0.1:${server.address().port}`);
});

await cursor.consume(forward, {
  maxRetryDelayMs: 2000,
  onError: disconnect,
  onLoss: (error) => console.error(`Skipping events: ${error.message}`),
});
