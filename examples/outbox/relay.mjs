// Usage: node relay.mjs ADDRESS[,ADDRESS...] DATABASE_URL
// Moves the rows of the table "outbox" to the topic "payments". Further instances are standbys.
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { connect, json } from 'walrus-client';

const RELAY_LOCK = 1;

const client = await connect({ addresses: process.argv[2].split(',') });
const producer = await client.producer({ topic: 'payments', valueSerializer: json() });
const database = new pg.Client(process.argv[3]);
await database.connect();
await database.query('SELECT pg_advisory_lock($1)', [RELAY_LOCK]);

for (;;) {
  const { rows } = await database.query('SELECT * FROM outbox ORDER BY id LIMIT 500');
  for (const { key, event } of rows) await producer.send({ key, value: event });
  await producer.flush();
  // A crash before this sends the rows again, and the worker skips them by their version.
  // Rows with lower ids may commit meanwhile, so only these are deleted.
  await database.query('DELETE FROM outbox WHERE id = ANY($1)', [rows.map(({ id }) => id)]);
  if (rows.length === 0) await sleep(100);
}
