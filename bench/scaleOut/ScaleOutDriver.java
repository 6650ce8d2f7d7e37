import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * An uneven load, with the commands and responses of KafkaDriver.java:
 *
 * <pre>
 * start SERVERS PARTITIONS RECORD_BYTES TOPIC=RATE...  a producer and a consumer for each topic
 * sample NODES   prints the bytes sent to each node so far, and the p99 since the last sample
 * stop           fails unless every record has been received, in order
 * </pre>
 */
public class ScaleOutDriver {
  private static final long SECOND_NS = 1_000_000_000L;
  private static final long DRAIN_NS_MAX = 60 * SECOND_NS;

  private static final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
  private static final List<Thread> senders = new ArrayList<>();
  private static final LinkedBlockingQueue<Long> latenciesNs = new LinkedBlockingQueue<>();
  private static final AtomicLong pending = new AtomicLong();
  private static volatile boolean isStopping;
  private static volatile Throwable failure;

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> failure = error);
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split("\t");
      try {
        switch (words[0]) {
          case "start" -> start(words);
          case "sample" -> sample(Integer.parseInt(words[1]));
          default -> stop();
        }
      } catch (Exception error) {
        failure = error;
      }
      System.out.println("driver: " + (failure == null ? "done" : "failed: " + failure));
    }
    System.exit(0);
  }

  private static void start(String[] words) throws Exception {
    Map<String, Object> configs = Map.of("bootstrap.servers", words[1]);
    int partitions = Integer.parseInt(words[2]);
    int recordBytes = Integer.parseInt(words[3]);
    for (String word : List.of(words).subList(4, words.length)) {
      String topic = word.split("=")[0];
      double rate = Double.parseDouble(word.split("=")[1]);
      try (var admin = Admin.create(configs)) {
        var created = new NewTopic(topic, partitions, (short) 3);
        admin.createTopics(List.of(created.configs(Map.of("min.insync.replicas", "2")))).all().get();
      }
      var consumer = new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer());
      consumer.assign(IntStream.range(0, partitions).mapToObj(at -> new TopicPartition(topic, at)).toList());
      consumer.assignment().forEach(consumer::position); // waits for the leaders
      new Thread(() -> receive(consumer)).start();
      var producer = new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
      producers.add(producer);
      senders.add(new Thread(() -> send(producer, topic, rate, recordBytes)));
    }
    senders.forEach(Thread::start);
  }

  /** Each record begins with the time at which it was due, so a stall counts in full. */
  private static void send(KafkaProducer<byte[], byte[]> producer, String topic, double rate, int bytes) {
    int partitions = producer.partitionsFor(topic).size();
    byte[] filling = new byte[bytes];
    new Random().nextBytes(filling);
    long startNs = System.nanoTime();
    for (int count = 0; !isStopping; count++) {
      long dueNs = startNs + (long) (count * SECOND_NS / rate);
      while (System.nanoTime() < dueNs) LockSupport.parkNanos(dueNs - System.nanoTime());
      byte[] value = ByteBuffer.wrap(filling.clone()).putLong(dueNs).array();
      pending.incrementAndGet();
      producer.send(new ProducerRecord<>(topic, count % partitions, null, value), (metadata, error) -> {
        if (error != null) failure = error;
      });
    }
  }

  private static void receive(KafkaConsumer<byte[], byte[]> consumer) {
    var lastDueNs = new HashMap<Integer, Long>();
    while (true) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        long dueNs = ByteBuffer.wrap(record.value()).getLong();
        Long previous = lastDueNs.put(record.partition(), dueNs);
        if (previous != null && previous >= dueNs) throw new IllegalStateException("out of order: " + record);
        latenciesNs.add(System.nanoTime() - dueNs);
        pending.decrementAndGet();
      }
    }
  }

  private static void sample(int nodes) {
    var sentBytes = IntStream.rangeClosed(1, nodes).mapToObj(ScaleOutDriver::countSentBytes).toList();
    var sorted = new ArrayList<Long>();
    latenciesNs.drainTo(sorted);
    sorted.sort(null);
    double p99Ms = sorted.isEmpty() ? 0 : sorted.get(sorted.size() * 99 / 100) / 1e6;
    System.out.println("{\"sentBytes\":" + sentBytes + ",\"p99Ms\":" + p99Ms + "}");
  }

  private static double countSentBytes(int nodeId) {
    return producers.stream()
        .flatMap(producer -> producer.metrics().values().stream())
        .filter(metric -> metric.metricName().name().equals("outgoing-byte-total"))
        .filter(metric -> ("node-" + nodeId).equals(metric.metricName().tags().get("node-id")))
        .mapToDouble(metric -> (Double) metric.metricValue())
        .sum();
  }

  private static void stop() throws Exception {
    isStopping = true;
    for (Thread sender : senders) sender.join();
    long endNs = System.nanoTime() + DRAIN_NS_MAX;
    while (pending.get() > 0 && System.nanoTime() < endNs) Thread.sleep(100);
    if (pending.get() != 0) throw new IllegalStateException(pending + " records are missing");
  }
}
