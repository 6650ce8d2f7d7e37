/** Caveats of the comparison with other products, printed with the results. */

export const JETSTREAM_SYNCS =
  "**JetStream's syncs.** With `sync_interval: always`, the leader syncs its Raft log before replicating, and followers sync before responding. " +
  "As in Walrus, an acknowledgement means two synced disks. JetStream then writes each record again to the stream's files, and syncs those later.";

export const PREPARED_FILES =
  '**Files.** Walrus prefers preallocated or reused space, and uses direct I/O while page allocation is slow. ' +
  'The peers append to growing files, so they also sync file system metadata. The floor overwrites the same cached pages.';

export const SEGMENTS =
  "**Segments** are 1 GiB on both sides, Kafka's default. Walrus needs `--max-segment-entries 1000000000` for that; its default is slower with small records.";

export const THIN_DRIVERS =
  "**Responses.** One driver speaks both text protocols to the leader, and checks Walrus's `OK` or the start of JetStream's JSON. " +
  "Walrus's library finds the leader automatically; a NATS client must be given its address.";

export const KAFKA_SYNCS =
  "**Kafka's acknowledgements.** `acks=all` waits for all three in-sync replicas; Walrus waits for two. The page cache does not survive a power loss on all machines. " +
  'With `flush.messages=1`, Kafka syncs each append to a partition, while Walrus uses group commit.';

export const KAFKA_CLIENT =
  "**Clients.** Kafka's client stays warm in one JVM; `walrus bench` restarts for each run and warms up for two seconds. " +
  "Kafka's producer has two threads, takes one record per call, and has five batches in flight (its limit with idempotence). " +
  "Walrus's has one thread, takes a list with one timestamp (`sendValues`), and has 32. Brokers use the default socket buffers.";

export const JETSTREAM_PIPELINE =
  '**JetStream is not batched.** Each record is acknowledged separately, with up to 4000 in flight and no linger. ' +
  'A stream stands in for a partition. Against it at half load, Walrus has no linger either.';

export const CONSUMERS =
  '**Consumers** are timed on their second pass, from memory, with no group and 2 MiB per fetch and poll. Both access every value. ' +
  "Kafka's client copies values; Walrus's returns views, pipelines its fetches and prefetches up to 16 MiB.";

export const ROCKSDB_WORK =
  '**RocksDB is a key-value store.** Besides its write-ahead log, it fills a memtable (8 B keys) and flushes it in the background; Walrus only appends. ' +
  'Neither compresses. Without syncs, both write up to 1 GiB in 1 MiB batches.';

export const SPARE_MEMBER =
  '**The third replica.** With many single records, Walrus replicates to one follower immediately, and to the other every 4 ms (40 ms in releases 0.2.0 and 0.3.0). ' +
  'The floor sends to both immediately.';

export const IDLE_CLUSTERS =
  '**Idle clusters.** Idle Kafka brokers use a quarter of a core, so they are suspended during other runs. ' +
  'Walrus and NATS keep running, to avoid elections.';

export const WARM_LEADERS =
  '**Warm-up.** Walrus nodes warm up their JIT first; JetStream is precompiled. ' +
  'Both libraries get the same warm-up. The floor restarts for each run and gets one second.';
