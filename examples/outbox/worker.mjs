// Usage: node worker.mjs ADDRESS[,ADDRESS...] DATABASE_URL
// Adds each payment to its account's statement: once, and in order.
import pg from 'pg';
import { connect, json, utf8 } from 'walrus-client';

const database = new pg.Pool({ connectionString: process.argv[3] });
await using client = await connect({ addresses: process.argv[2].split(',') });
const queue = await client.queue({
  topic: 'payments',
  group: 'statements',
  mode: 'ordered',
  concurrency: 8,
  configs: { 'share.record.lock.duration.ms': 5000, 'share.delivery.count.limit': 20 },
  keyDeserializer: utf8(),
  valueDeserializer: json(),
});
process.once('SIGTERM', () => queue.close());

// An account's events arrive in order, so one number tells which of them have been applied.
await queue.run(({ key, value }) =>
  database.query(
    `INSERT INTO statements VALUES ($1, ARRAY[$2::bigint], $3)
     ON CONFLICT (name) DO UPDATE SET lines = statements.lines || $2::bigint, version = $3
     WHERE statements.version < $3`,
    [key, value.cents, value.version],
  ),
);
await database.end();
