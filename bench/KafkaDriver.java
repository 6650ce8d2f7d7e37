import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs Kafka's tools and clients in one JVM, which starts once and stays warm. Each line of the
 * input is a command, with tabs between its words:
 *
 * <pre>
 * CLASS ARGUMENT...        the main method of a tool
 * produce NAME=VALUE...    as `walrus bench produce`
 * consume NAME=VALUE...    as `walrus bench consume`
 * await NAME=VALUE...      waits until each partition of a new topic has its leader
 * transact NAME=VALUE...   producers that each commit one record at a time
 * fill NAME=VALUE...       writes many keys, every tenth twice, and closes the segment
 * compact NAME=VALUE...    turns compaction on for that topic, and waits for its end
 * join, drain, leave       share consumers start, acknowledge so many records, and close
 * </pre>
 *
 * Names with a point are settings of Kafka's client. The output of a command ends with the line
 * "driver: done" or "driver: failed: WHY".
 */
public class KafkaDriver {
  private static final long SECOND_NS = 1_000_000_000L;
  private static final long TICK_NS = 1_000_000L;
  private static final int VALUES_BYTES = 8 << 20;

  private static volatile Throwable failure;
  private static Workers workers;

  public static void main(String[] args) throws Exception {
    Exit.setExitProcedure((code, message) -> {
      if (code != 0) failure = new Exception("exit code " + code + ": " + message);
    });
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split("\t");
      failure = null;
      try {
        run(words[0], Arrays.copyOfRange(words, 1, words.length));
      } catch (Throwable error) {
        failure = error.getCause() == null ? error : error.getCause();
      }
      String outcome = failure == null ? "done" : "failed: " + failure;
      System.out.println("\ndriver: " + outcome.replace('\n', ' '));
    }
    System.exit(0);
  }

  private static void run(String name, String[] args) throws Exception {
    switch (name) {
      case "produce" -> new Producing(new Options(args)).run();
      case "consume" -> consume(new Options(args));
      case "await" -> awaitLeaders(new Options(args));
      case "transact" -> transact(new Options(args));
      case "fill" -> fill(new Options(args));
      case "compact" -> compact(new Options(args));
      case "join" -> workers = new Workers(new Options(args));
      case "drain" -> workers.drain(new Options(args).number("records", 0));
      case "leave" -> workers.consumers.forEach(KafkaShareConsumer::close);
      default -> Class.forName(name).getMethod("main", String[].class).invoke(null, (Object) args);
    }
  }

  /**
   * A broker may refuse a producer's first batch because it does not lead yet, and accept the
   * second one. The producer then repeats the first one until its time is over.
   */
  private static void awaitLeaders(Options options) {
    List<TopicPartition> partitions = IntStream.range(0, (int) options.number("partitions", 1))
        .mapToObj(partition -> new TopicPartition(options.own.get("topic"), partition))
        .toList();
    options.client.put("allow.auto.create.topics", "false");
    var deserializer = new ByteArrayDeserializer();
    try (var consumer = new KafkaConsumer<>(options.client, deserializer, deserializer)) {
      consumer.endOffsets(partitions); // only a leader answers this
    }
  }

  private static class Options {
    final Map<String, String> own = new HashMap<>();
    final Map<String, Object> client = new HashMap<>();

    Options(String[] args) {
      for (String arg : args) {
        String[] pair = arg.split("=", 2);
        if (pair[0].contains(".")) client.put(pair[0], pair[1]);
        else own.put(pair[0], pair[1]);
      }
    }

    long number(String name, long fallback) {
      return own.containsKey(name) ? Long.parseLong(own.get(name)) : fallback;
    }
  }

  private static class Workers {
    /** Kafka assigns a new topic with a later heartbeat. */
    private static final long JOIN_NS = 11 * SECOND_NS;

    final List<KafkaShareConsumer<byte[], byte[]>> consumers = new ArrayList<>();
    private final AtomicLong confirmed = new AtomicLong();

    Workers(Options options) throws Exception {
      var bytes = new ByteArrayDeserializer();
      while (consumers.size() < options.number("workers", 1)) {
        var consumer = new KafkaShareConsumer<>(options.client, bytes, bytes);
        consumer.setAcknowledgementCommitCallback((offsets, error) -> {
          if (error == null) offsets.values().forEach(each -> confirmed.addAndGet(each.size()));
        });
        consumer.subscribe(List.of(options.own.get("topic")));
        consumers.add(consumer);
      }
      long endNs = System.nanoTime() + JOIN_NS;
      pollWhile(() -> System.nanoTime() < endNs);
    }

    /** Times the first nine tenths: the last confirmations wait for a long poll. */
    void drain(long count) throws Exception {
      confirmed.set(0);
      long startNs = System.nanoTime();
      pollWhile(() -> confirmed.get() < 0.9 * count);
      report(confirmed.get(), startNs, null);
      pollWhile(() -> confirmed.get() < count);
    }

    private void pollWhile(BooleanSupplier condition) throws Exception {
      var threads = Executors.newCachedThreadPool();
      var polls = consumers.stream().map(consumer -> Executors.callable((Runnable) () -> {
        while (condition.getAsBoolean()) consumer.poll(Duration.ofMillis(50));
      }));
      for (var poll : threads.invokeAll(polls.toList())) poll.get();
      threads.shutdown();
    }
  }

  private static class Producing {
    private final Options options;
    private final String topic;
    private final byte[][] values;
    private final KafkaProducer<byte[], byte[]> producer;
    private final Callback check = (metadata, error) -> {
      if (error != null) failure = error;
    };
    /** Of the records of the last run on a schedule, in ascending order. */
    private long[] latenciesNs = null;

    Producing(Options options) {
      this.options = options;
      topic = options.own.get("topic");
      int recordBytes = (int) options.number("recordBytes", 0);
      values = new byte[VALUES_BYTES / recordBytes][recordBytes];
      var random = new Random();
      for (byte[] value : values) random.nextBytes(value);
      options.client.put("acks", "all");
      var serializer = new ByteArraySerializer();
      producer = new KafkaProducer<>(options.client, serializer, serializer);
    }

    void run() {
      try (producer) {
        send(options.number("warmUpMs", 0), Long.MAX_VALUE);
        long startNs = System.nanoTime();
        long count = send(
            options.number("durationMs", Integer.MAX_VALUE),
            options.number("records", Long.MAX_VALUE));
        report(count, startNs, latenciesNs);
      }
    }

    /** Returns the number of records, once all are acknowledged. */
    private long send(long durationMs, long recordsMax) {
      long rate = options.number("rate", 0);
      long count = rate == 0
          ? sendFreely(durationMs, recordsMax)
          : sendOnSchedule(rate, (int) (rate * durationMs / 1000));
      producer.flush();
      if (latenciesNs != null) Arrays.sort(latenciesNs);
      return count;
    }

    private long sendFreely(long durationMs, long recordsMax) {
      long endNs = System.nanoTime() + durationMs * TICK_NS;
      long count = 0;
      while (count < recordsMax && failure == null) {
        if (count % 64 == 0 && System.nanoTime() >= endNs) break;
        producer.send(record(count++), check);
      }
      return count;
    }

    /** A record goes out up to a tick early. It counts from then, or from when it was due. */
    private long sendOnSchedule(long rate, int count) {
      long[] latencies = latenciesNs = new long[count];
      long startNs = System.nanoTime();
      for (int i = 0; i < count && failure == null; i++) {
        long dueNs = startNs + i * SECOND_NS / rate;
        long nowNs = System.nanoTime();
        for (; dueNs - nowNs >= TICK_NS; nowNs = System.nanoTime()) {
          LockSupport.parkNanos(dueNs - nowNs - TICK_NS / 4);
        }
        long fromNs = Math.min(dueNs, nowNs);
        int index = i;
        producer.send(record(i), (metadata, error) -> {
          check.onCompletion(metadata, error);
          latencies[index] = System.nanoTime() - fromNs;
        });
      }
      return count;
    }

    private ProducerRecord<byte[], byte[]> record(long index) {
      return new ProducerRecord<>(topic, values[(int) (index % values.length)]);
    }
  }

  /** Reads all partitions from their start, without a group: so many records, or for so long. */
  private static void consume(Options options) {
    String topic = options.own.get("topic");
    long wanted = options.number("records", 0);
    var deserializer = new ByteArrayDeserializer();
    try (var consumer = new KafkaConsumer<>(options.client, deserializer, deserializer)) {
      List<TopicPartition> partitions = consumer.partitionsFor(topic).stream()
          .map(info -> new TopicPartition(topic, info.partition()))
          .toList();
      long startNs = System.nanoTime();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      long count = 0;
      long endNs = startNs + options.number("durationMs", Integer.MAX_VALUE) * TICK_NS;
      while (count < wanted && System.nanoTime() < endNs) {
        var records = consumer.poll(Duration.ofSeconds(30));
        if (records.isEmpty()) break;
        for (var record : records) if (record.value() != null) count++;
      }
      report(count, startNs, null);
    }
  }

  private static KafkaProducer<byte[], byte[]> producerOf(Options options, Map<String, ?> more) {
    var settings = new HashMap<>(options.client);
    settings.putAll(more);
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  /** With plain=1, the producers use no transactions. */
  private static void transact(Options options) throws Exception {
    boolean isPlain = options.number("plain", 0) == 1;
    var record = new ProducerRecord<byte[], byte[]>(options.own.get("topic"), new byte[100]);
    var producers = new ArrayList<KafkaProducer<byte[], byte[]>>();
    for (int i = 0; i < options.number("producers", 1); i++) {
      producers.add(producerOf(options, isPlain ? Map.of() : Map.of("transactional.id", "b" + i)));
      if (!isPlain) producers.get(i).initTransactions();
    }
    long startNs = System.nanoTime() + options.number("warmUpMs", 0) * TICK_NS;
    long endNs = startNs + options.number("durationMs", 0) * TICK_NS;
    var count = new AtomicLong();
    List<Callable<Void>> loops = producers.stream().<Callable<Void>>map(producer -> () -> {
      while (System.nanoTime() < endNs) {
        if (!isPlain) producer.beginTransaction();
        var sent = producer.send(record);
        producer.flush(); // on a busy machine, a commit can otherwise overtake its record
        sent.get();
        if (!isPlain) producer.commitTransaction();
        if (System.nanoTime() >= startNs) count.incrementAndGet();
      }
      return null;
    }).toList();
    var threads = Executors.newCachedThreadPool();
    for (var loop : threads.invokeAll(loops)) loop.get();
    report(count.get(), startNs, null);
    threads.shutdown();
    producers.forEach(KafkaProducer::close);
  }

  private static void configure(Options options, String name, String value) throws Exception {
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, options.own.get("topic"));
    var change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    try (var admin = Admin.create(options.client)) {
      admin.incrementalAlterConfigs(Map.of(topic, List.of(change))).all().get();
    }
  }

  /** Keys have 16 bytes, and values too. */
  private static void fill(Options options) throws Exception {
    String topic = options.own.get("topic");
    long keys = options.number("keys", 0);
    long startNs = System.nanoTime();
    Callback check = (metadata, error) -> {
      if (error != null) failure = error;
    };
    try (var producer = producerOf(options, Map.of("batch.size", 256 << 10))) {
      for (int step : new int[] {1, 10}) {
        for (long i = 0; i < keys; i += step) {
          byte[] key = Long.toString(1_000_000_000_000_000L + i).getBytes();
          producer.send(new ProducerRecord<>(topic, key, key), check);
        }
      }
      producer.flush();
      configure(options, "segment.ms", "1000");
      Thread.sleep(3000);
      producer.send(new ProducerRecord<>(topic, new byte[1], new byte[1])).get();
      configure(options, "segment.ms", "604800000");
    }
    report(keys + keys / 10, startNs, null);
  }

  /** Only the last pass can remove the record that the last one of `fill` supersedes. */
  private static void compact(Options options) throws Exception {
    try (var producer = producerOf(options, Map.of("linger.ms", 0))) {
      var record = new ProducerRecord<byte[], byte[]>(options.own.get("beside"), new byte[100]);
      double beforeMs = 0;
      for (int round = 0; round < 2; round++) { // the first one warms up
        long endNs = System.nanoTime() + 5 * SECOND_NS;
        beforeMs = p99Until(producer, record, () -> System.nanoTime() >= endNs);
      }
      configure(options, "cleanup.policy", "compact");
      long startNs = System.nanoTime();
      var removed = CompletableFuture.runAsync(() -> awaitRemoval(options));
      double duringMs = p99Until(producer, record, removed::isDone);
      removed.get();
      System.out.printf(
          "{\"seconds\":%f,\"p99BeforeMs\":%f,\"p99DuringMs\":%f}%n",
          (double) (System.nanoTime() - startNs) / SECOND_NS, beforeMs, duringMs);
    }
  }

  private static void awaitRemoval(Options options) {
    var partition = new TopicPartition(options.own.get("topic"), 0);
    long offset = options.number("keys", 0) - 10;
    var settings = new HashMap<>(options.client);
    settings.putAll(Map.of("max.partition.fetch.bytes", 1, "max.poll.records", 1));
    var deserializer = new ByteArrayDeserializer();
    try (var consumer = new KafkaConsumer<>(settings, deserializer, deserializer)) {
      consumer.assign(List.of(partition));
      while (true) {
        consumer.seek(partition, offset);
        for (var record : consumer.poll(Duration.ofSeconds(5))) {
          if (record.offset() > offset) return;
        }
        LockSupport.parkNanos(SECOND_NS / 2);
      }
    }
  }

  /** Sends one record at a time, with pauses of 5 ms. */
  private static double p99Until(
      KafkaProducer<byte[], byte[]> producer,
      ProducerRecord<byte[], byte[]> record,
      BooleanSupplier isOver) throws Exception {
    var latencies = new ArrayList<Long>();
    do {
      long sentNs = System.nanoTime();
      producer.send(record).get();
      latencies.add(System.nanoTime() - sentNs);
      Thread.sleep(5);
    } while (!isOver.getAsBoolean());
    return ms(latencies.stream().mapToLong(Long::longValue).sorted().toArray(), 0.99);
  }

  /** Prints those fields of `walrus bench --json` that the benchmark reads. */
  private static void report(long count, long startNs, long[] sortedNs) {
    double rate = (double) count * SECOND_NS / (System.nanoTime() - startNs);
    String latency = sortedNs == null || sortedNs.length == 0
        ? "null"
        : String.format("{\"p50\":%f,\"p99\":%f}", ms(sortedNs, 0.5), ms(sortedNs, 0.99));
    System.out.printf(
        "{\"records\":%d,\"recordsPerSecond\":%f,\"latencyMs\":%s}%n", count, rate, latency);
  }

  private static double ms(long[] sortedNs, double share) {
    return sortedNs[(int) (share * (sortedNs.length - 1))] / 1e6;
  }
}
