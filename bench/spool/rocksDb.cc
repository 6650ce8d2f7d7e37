// RocksDB as a spool, with the work of work.ts. Prints records per second.
// Usage: rocksDb DIRECTORY SPACE_BYTES SECONDS WRITERS, where 0 writers means batches without syncs.
#include <endian.h>
#include <rocksdb/db.h>
#include <rocksdb/slice_transform.h>

#include <atomic>
#include <chrono>
#include <cstring>
#include <iostream>
#include <thread>

using namespace rocksdb;
using Clock = std::chrono::steady_clock;

constexpr int TOPIC_COUNT = 10, BYTES_MIN = 500, BYTES_MAX = 1024;
constexpr int MEAN_BYTES = (BYTES_MIN + BYTES_MAX) / 2;

static void check(const Status& status) {
  if (status.ok()) return;
  std::cerr << status.ToString() << std::endl;
  std::_Exit(1);
}

static double writeRecords(DB* db, uint64_t countMax, double seconds, int writers) {
  static std::atomic<uint64_t> next;
  const uint64_t first = next;
  const std::string value(BYTES_MAX, 'w');
  const int groupRecords = writers == 0 ? (1 << 20) / MEAN_BYTES : 1;
  const auto start = Clock::now();
  const auto elapsed = [&] { return std::chrono::duration<double>(Clock::now() - start).count(); };
  const auto writer = [&] {
    WriteOptions options;
    options.sync = writers > 0;
    for (WriteBatch batch; next - first < countMax && (writers == 0 || elapsed() < seconds); batch.Clear()) {
      for (int i = 0; i < groupRecords; i++) {
        const uint64_t index = next++, offset = htobe64(index / TOPIC_COUNT);
        char key[9] = {char(index % TOPIC_COUNT)};
        std::memcpy(key + 1, &offset, 8);
        check(batch.Put(Slice(key, 9), Slice(value.data(), BYTES_MIN + index * 263 % (BYTES_MAX - BYTES_MIN + 1))));
      }
      check(db->Write(options, &batch));
    }
  };
  std::vector<std::thread> threads;
  for (int i = 0; i < std::max(1, writers); i++) threads.emplace_back(writer);
  for (auto& thread : threads) thread.join();
  return (next - first) / elapsed();
}

int main(int, char** argv) {
  const uint64_t spaceBytes = std::stoull(argv[2]);
  Options options;
  options.create_if_missing = true;
  options.compression = kNoCompression;
  options.compaction_style = kCompactionStyleFIFO;
  options.compaction_options_fifo.max_table_files_size = spaceBytes;
  options.max_write_buffer_number = 4;
  options.allow_concurrent_memtable_write = false;
  options.memtable_insert_with_hint_prefix_extractor.reset(NewFixedPrefixTransform(1));
  options.recycle_log_file_num = 4;
  options.wal_recovery_mode = WALRecoveryMode::kSkipAnyCorruptedRecords;
  DB* db;
  check(DB::Open(options, argv[1], &db));
  if (db->GetDBOptions().recycle_log_file_num == 0) check(Status::NotSupported("Logs are not recycled"));
  writeRecords(db, spaceBytes / MEAN_BYTES, 0, 0);
  check(db->Flush(FlushOptions()));
  check(db->SyncWAL());
  std::cout << writeRecords(db, spaceBytes / MEAN_BYTES, std::stod(argv[3]), std::stoi(argv[4])) << std::endl;
  delete db;
}
