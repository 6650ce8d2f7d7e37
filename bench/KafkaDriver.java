import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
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
