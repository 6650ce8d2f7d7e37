/** What is not equal between Walrus and its peers, as the results say it. */

export const JETSTREAM_SYNCS =
  "**JetStream's syncs.** With `sync_interval: always`, the leader syncs the stream's Raft log and then sends the entry to the followers, which sync before they answer. " +
  'So two of three disks are synced before an acknowledgement, as in Walrus. ' +
  "JetStream then writes each record a second time, into the stream's own files, and syncs those later.";

export const PREPARED_FILES =
  '**Files.** Walrus calls `fdatasync` on space that it has prepared, or that a deleted topic has left. ' +
  'The peers append to files that grow, so their syncs also write metadata of the file system.';

export const THIN_DRIVERS =
  '**Replies.** The same code drives both sides with their text protocols, connected to the leader. ' +
  "Walrus's client library finds the leader by itself; a client of NATS goes there only when it is given that address. " +
  'Walrus answers `OK`, and JetStream with a message of JSON, whose beginning is checked.';
