// Usage: node sender.mjs ADDRESS[,ADDRESS...]
// Posts the events in the topic "webhooks" to their URLs. The key of an event is its customer, and
// each customer gets its events in order. Run as many instances as you like.
import { connect, json } from 'walrus-client';

const client = await connect({ addresses: process.argv[2].split(',') });
const queue = await client.queue({
  topic: 'webhooks',
  group: 'senders',
  mode: 'ordered',
  concurrency: 64,
  jobTimeoutMs: 4000,
  configs: {
    // With the backoff's limit of 15 minutes, an endpoint may be down for about two days.
    'share.delivery.count.limit': 200,
    // The jobs of an instance that has crashed wait for this long.
    'share.record.lock.duration.ms': 5000,
  },
  valueDeserializer: json(),
});
process.once('SIGTERM', () => queue.close({ timeoutMs: 5000 }).catch(console.error));

async function post(job) {
  const response = await fetch(job.value.url, {
    method: 'POST',
    // An event can arrive twice in a row, which this lets the customer see.
    headers: { 'webhook-id': `${job.partition}-${job.offset}` },
    body: JSON.stringify(job.value.event),
    signal: job.signal,
  });
  await response.body?.cancel();
  if (response.status === 429) job.retryAfter(retryAfterMs(response));
  else if (!response.ok) throw new Error(`The endpoint responded with ${response.status}`);
}

function retryAfterMs({ headers }) {
  const seconds = Number(headers.get('retry-after'));
  return 1000 * (seconds > 0 ? Math.min(seconds, 3600) : 10);
}

try {
  await queue.run(post);
} finally {
  await client.close();
}
