// Usage: node counter.mjs ADDRESS[,ADDRESS...]
// Counts the records of each partition of "orders" exactly once, in the compacted topic "counts".
// Run as many instances as you like, and kill them at any time.
import { connect } from 'walrus-client';

// After a crash, the next owner of a partition may have to wait this long for the open transaction.
const TRANSACTION_TIMEOUT_MS = 10_000;

const client = await connect({ addresses: process.argv[2].split(',') });
const counts = new Map();

// The table has every committed write, including the last ones of the previous owner.
async function loadCounts(partitions) {
  const table = await client.table('counts');
  for (const { partition } of partitions)
    counts.set(partition, Number(table.get(String(partition)) ?? 0));
  await table.close();
}

const orders = await client.subscribe({
  group: 'counter',
  topics: ['orders'],
  autoCommit: false,
  onAssigned: loadCounts,
});
process.once('SIGTERM', () => orders.stop());

async function countBatch({ partition, recordsCount }) {
  const count = counts.get(partition) + recordsCount;
  try {
    // The new count and the group's offset are committed together, or not at all.
    await client.transaction(
      (tx) => tx.send('counts', { key: String(partition), value: String(count) }),
      { consumer: orders, timeoutMs: TRANSACTION_TIMEOUT_MS },
    );
    counts.set(partition, count);
    console.log(`partition ${partition}: ${count}`);
  } catch (error) {
    // After an abort, the batch is delivered again. After an unknown outcome, restart.
    if (error.details?.outcome !== 'aborted') throw error;
    console.error(error.message);
  }
}

try {
  for await (const batch of orders.batches()) await countBatch(batch);
} finally {
  await client.close();
}
