/** What is not equal between Walrus and its peers, as the results say it. */

export const JETSTREAM_SYNCS =
  "**JetStream's syncs.** With `sync_interval: always`, the leader syncs the stream's Raft log and then sends the entry to the followers, which sync before they answer. " +
  'So two of three disks are synced before an acknowledgement, as in Walrus. ' +
  "JetStream then writes each record a second time, into the stream's own files, and syncs those later.";

export const PREPARED_FILES =
  '**Files.** Where it can, Walrus writes into space that it has prepared, or that a deleted topic has left. ' +
  'The peers append to files that grow, so their syncs also write metadata of the file system. ' +
  'Walrus bypasses the page cache for batches while new pages are slow. The floor overwrites the same cached pages again and again.';

export const SEGMENTS =
  "**Segments.** Both sides have segments of 1 GiB, which is Kafka's default. For that, Walrus runs with `--max-segment-entries 1000000000`. " +
  'By default, it also ends a segment after a million records, which lowers its rate with small ones.';

export const THIN_DRIVERS =
  '**Replies.** The same code drives both sides with their text protocols, connected to the leader. ' +
  "Walrus's client library finds the leader by itself; a client of NATS goes there only when it is given that address. " +
  'Walrus answers `OK`, and JetStream with a message of JSON, whose beginning is checked.';

export const KAFKA_SYNCS =
  "**Kafka's acknowledgements.** With `acks=all`, Kafka waits for all replicas that are in sync, here three; Walrus waits for two. " +
  'In the page cache, a record may be gone after a power failure of all machines. ' +
  'With `flush.messages=1`, a broker syncs after each append to a partition. A Walrus node syncs once for all that has arrived.';

export const KAFKA_CLIENT =
  "**Clients.** Kafka's Java client runs in one JVM, which stays warm, as do the brokers. " +
  "`walrus bench` is a new process in each leg: it warms up for two seconds, the first with small batches or fetches, as Kafka's client did at its start. " +
  "Kafka's client takes one record in each call. Walrus's takes a list (`sendValues`), and reads the clock once for it. " +
  "Kafka's client uses two threads to produce, and Walrus's uses one. " +
  "Kafka's has five batches in flight, which is its limit for an idempotent producer, and Walrus's has 32. The brokers have Kafka's default socket buffers.";

export const JETSTREAM_PIPELINE =
  '**JetStream has no batches here.** Each record is a publish with its own acknowledgement, with up to 4000 in flight for each stream, and without a linger. ' +
  'A stream stands for a partition. Beside JetStream at half load, Walrus does not linger either.';

export const CONSUMERS =
  '**Consumers.** Both read one topic twice in each leg, and the second time counts, so it comes from memory. Both join no group, ask for 2 MiB at a time, get all of it in one call, and take the value of every record. ' +
  "Kafka's client copies each value, and Walrus's returns a view of what it has fetched. Walrus's fetches up to 16 MiB ahead, and sends its next fetch when a response begins to arrive.";

export const ROCKSDB_WORK =
  '**RocksDB is a key-value store.** Beside its write-ahead log, `db_bench fillseq` puts each record into a sorted table in memory, with a key of 8 B, ' +
  'and other threads write those tables to files. Walrus only appends to its log. Neither compresses. ' +
  'Without syncs, both write batches of 1 MiB, and at most 1 GiB.';

export const SPARE_MEMBER =
  "**The third copy.** With many single records, Walrus's leader sends them at once to one follower, and to the other one together every 40 ms, since no client reads there. " +
  'The floor sends them to both at once.';

export const IDLE_CLUSTERS =
  "**Idle clusters.** Kafka's brokers take a quarter of a core when they are idle, so they are suspended during the legs of others. " +
  "Walrus's nodes and NATS would begin their next leg with elections, so they keep running.";

export const WARM_LEADERS =
  '**Warm-up.** Node.js compiles code while it runs, so each Walrus node leads a topic for a while before these items. ' +
  "JetStream's server is compiled in advance. Both client libraries get the same warm-up. The floor is small, and has new processes and one second in each leg.";
