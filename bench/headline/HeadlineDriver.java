import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The headline workloads: Kafka's clients with their default settings. Commands are framed as in
 * KafkaDriver.java. The clients live from `open` to `close`, so that a warm-up covers them too.
 *
 * <pre>
 * open SERVERS PARTITIONS CODEC [CA]    creates topics and a producer; with a CA file, over TLS
 * touch                                 writes one record to every partition
 * focus NODE                            from now on, uses only the partitions that a node holds
 * roll                                  rolls each partition over a few times
 * fill RECORDS                          writes so many records
 * write MS                              writes as fast as possible
 * fixed MS RECORDS                      writes one batch of so many to every partition, and waits
 * steady MS RATE                        writes on a schedule, and times the acknowledgements
 * read MS                               reads what `fill` wrote, again and again
 * tail MS                               writes to one partition, and waits for a consumer of all
 * commit MS CONSUMERS                   consumers of one group commit one partition each
 * transact MS RECORDS                   commits transactions of so many records, one at a time
 * leave                                 closes the consumers
 * close                                 closes the clients and deletes the topics
 * </pre>
 */
public class HeadlineDriver {
  private static final long MS_NS = 1_000_000L;
  private static final int SAMPLES = 1 << 16;
  private static final int TOPIC_PARTITIONS_MAX = 1000;
  private static final Duration PATIENCE = Duration.ofSeconds(120);
  private static final String[] WORDS =
      ("order cart item paid shipped returned blue green large small express standard gift coupon "
          + "mobile desktop search detail checkout review warehouse invoice pending member").split(" ");
  private static final byte[][] KEYS = new byte[SAMPLES][];
  private static final byte[][] VALUES = new byte[SAMPLES][];
  private static final ExecutorService THREADS = Executors.newCachedThreadPool();

  private final Map<String, Object> servers;
  private final List<String> topics = new ArrayList<>();
  private final List<TopicPartition> partitions = new ArrayList<>();
  private final List<KafkaConsumer<byte[], byte[]>> consumers = new ArrayList<>();
  private final KafkaProducer<byte[], byte[]> producer;
  private KafkaProducer<byte[], byte[]> transactor;
  private KafkaProducer<byte[], byte[]> batcher;
  private Map<TopicPartition, Long> fillOffsets;
  private boolean isFocused;
  private long filled;
  private volatile Exception failure;
  private long written;
  // Of the current command.
  private long count;
  private long bytes;
  private final List<Long> latenciesNs = new ArrayList<>();

  public static void main(String[] args) throws Exception {
    var random = new Random(1);
    for (int i = 0; i < SAMPLES; i++) {
      KEYS[i] = ("user-" + random.nextInt(10_000_000)).getBytes();
      VALUES[i] = event(random).getBytes();
    }
    HeadlineDriver driver = null;
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split("\t");
      try {
        if (!words[0].equals("open")) driver.run(words);
        else driver = new HeadlineDriver(serversOf(words), Integer.parseInt(words[2]), words[3]);
        System.out.println("driver: done");
      } catch (Exception error) {
        System.out.println("driver: failed: " + error.toString().replace('\n', ' '));
      }
    }
    System.exit(0);
  }

  private static String event(Random random) {
    var json = new StringBuilder("{\"id\":\"" + new UUID(random.nextLong(), random.nextLong()));
    json.append("\",\"time\":" + (1_700_000_000_000L + random.nextInt(1 << 30)) + ",\"items\":[");
    for (int i = 0; i < 5; i++) {
      json.append((i == 0 ? "" : ",") + "{\"sku\":\"SKU-" + random.nextInt(100_000))
          .append("\",\"quantity\":" + random.nextInt(5) + ",\"cents\":" + random.nextInt(10_000))
          .append(",\"currency\":\"EUR\",\"label\":\"" + WORDS[random.nextInt(WORDS.length)] + "\"}");
    }
    return json.append("],\"status\":\"" + WORDS[random.nextInt(WORDS.length)] + "\"}").toString();
  }

  private static Map<String, Object> serversOf(String[] words) {
    if (words.length < 5) return Map.of("bootstrap.servers", words[1]);
    return Map.of(
        "bootstrap.servers", words[1], "security.protocol", "SSL",
        "ssl.truststore.type", "PEM", "ssl.truststore.location", words[4]);
  }

  HeadlineDriver(Map<String, Object> servers, int partitionsCount, String compression) throws Exception {
    this.servers = servers;
    try (var admin = Admin.create(servers)) {
      while (partitions.size() < partitionsCount) {
        String topic = "headline-" + Long.toString(System.nanoTime(), 36);
        int size = Math.min(TOPIC_PARTITIONS_MAX, partitionsCount - partitions.size());
        admin.createTopics(List.of(new NewTopic(topic, size, (short) 3))).all().get();
        topics.add(topic);
        for (int i = 0; i < size; i++) partitions.add(new TopicPartition(topic, i));
      }
    }
    try (var consumer = consumer(Map.of("allow.auto.create.topics", false))) {
      consumer.endOffsets(partitions, PATIENCE); // waits for the leaders
    }
    var settings = new HashMap<>(servers);
    settings.put("compression.type", compression);
    producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  private KafkaConsumer<byte[], byte[]> consumer(Map<String, ?> more) {
    var settings = new HashMap<>(servers);
    settings.putAll(more);
    return new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  private void run(String[] words) throws Exception {
    long amount = words.length > 1 ? Long.parseLong(words[1]) : 0;
    count = bytes = 0;
    latenciesNs.clear();
    long startNs = System.nanoTime();
    long endNs = startNs + amount * MS_NS;
    switch (words[0]) {
      case "touch" -> partitions.forEach(partition -> send(partition, null));
      case "focus" -> focus(amount);
      case "roll" -> roll();
      case "fill" -> {
        fillOffsets = reader().endOffsets(partitions, PATIENCE);
        filled = amount;
        while (count < amount && failure == null) {
          send(isFocused ? partitions.get((int) (count / 30 % partitions.size())) : null, null);
        }
      }
      case "write" -> {
        while (failure == null && (count % 64 != 0 || System.nanoTime() < endNs)) send(null, null);
      }
      case "fixed" -> fixed(endNs, Integer.parseInt(words[2]));
      case "steady" -> steady(endNs, Long.parseLong(words[2]));
      case "read" -> read(endNs);
      case "tail" -> tail(endNs);
      case "commit" -> commit(endNs, Integer.parseInt(words[2]));
      case "transact" -> transact(endNs, Integer.parseInt(words[2]));
      case "leave" -> leave();
      case "close" -> {
        close();
        return;
      }
      default -> throw new IllegalArgumentException(words[0]);
    }
    producer.flush();
    if (failure != null) throw failure;
    double seconds = (System.nanoTime() - startNs) / 1e9;
    long[] sorted = latenciesNs.stream().mapToLong(Long::longValue).toArray();
    Arrays.sort(sorted);
    System.out.printf(
        "{\"count\":%d,\"bytes\":%d,\"seconds\":%f,\"p50Ms\":%f,\"p99Ms\":%f}%n",
        count, bytes, seconds, ms(sorted, 0.5), ms(sorted, 0.99));
  }

  private void focus(long nodeId) throws Exception {
    isFocused = true;
    try (var admin = Admin.create(servers)) {
      var described = admin.describeTopics(topics).allTopicNames().get();
      partitions.removeIf(each -> described.get(each.topic()).partitions().get(each.partition())
          .replicas().stream().noneMatch(node -> node.id() == nodeId));
    }
  }

  /** Two to four times, so that the partitions are not in step. The default applies again then. */
  private void roll() throws Exception {
    alterSegmentMs(AlterConfigOp.OpType.SET);
    for (int round = 0; round < 4; round++) {
      for (var partition : partitions) {
        if (round < 2 + partition.partition() % 3) send(partition, null);
      }
      producer.flush();
      Thread.sleep(2000);
    }
    alterSegmentMs(AlterConfigOp.OpType.DELETE);
  }

  private void alterSegmentMs(AlterConfigOp.OpType type) throws Exception {
    var change = List.of(new AlterConfigOp(new ConfigEntry("segment.ms", "1000"), type));
    try (var admin = Admin.create(servers)) {
      for (var topic : topics) {
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        admin.incrementalAlterConfigs(Map.of(resource, change)).all().get();
      }
    }
  }

  /** Only the flush sends, so the size of a batch does not depend on the speed of the servers. */
  private void fixed(long endNs, int recordsCount) {
    if (batcher == null) {
      var settings = new HashMap<>(servers);
      settings.put("linger.ms", 60_000);
      batcher = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }
    do {
      for (var partition : partitions) {
        for (int n = 0; n < recordsCount; n++) send(batcher, partition, null);
      }
      batcher.flush();
    } while (failure == null && System.nanoTime() < endNs);
  }

  private void transact(long endNs, int recordsCount) {
    if (transactor == null) {
      var settings = new HashMap<>(servers);
      settings.put("transactional.id", topics.get(0));
      transactor = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
      transactor.initTransactions();
    }
    do {
      transactor.beginTransaction();
      for (int n = 0; n < recordsCount; n++) {
        int i = (int) (written++ % SAMPLES);
        transactor.send(new ProducerRecord<>(topics.get(0), KEYS[i], VALUES[i]));
      }
      transactor.commitTransaction();
      count++;
    } while (System.nanoTime() < endNs);
  }

  private void send(TopicPartition to, Long fromNs) {
    send(producer, to, fromNs);
  }

  /** Without a partition, the key chooses one. With a time, the latency counts from then. */
  private void send(KafkaProducer<byte[], byte[]> sender, TopicPartition to, Long fromNs) {
    int i = (int) (written++ % SAMPLES);
    count++;
    bytes += KEYS[i].length + VALUES[i].length;
    var record = to == null
        ? new ProducerRecord<>(topics.get((int) (written % topics.size())), KEYS[i], VALUES[i])
        : new ProducerRecord<>(to.topic(), to.partition(), KEYS[i], VALUES[i]);
    sender.send(record, (metadata, error) -> {
      if (error != null) failure = error;
      else if (fromNs != null) latenciesNs.add(System.nanoTime() - fromNs);
    });
  }

  /** A record goes out up to 1 ms early. It counts from then, or from when it was due. */
  private void steady(long endNs, long rate) {
    for (long dueNs = System.nanoTime(); dueNs < endNs; dueNs += 1000 * MS_NS / rate) {
      while (dueNs - System.nanoTime() >= MS_NS) LockSupport.parkNanos(MS_NS * 3 / 4);
      send(null, Math.min(dueNs, System.nanoTime()));
    }
  }

  private KafkaConsumer<byte[], byte[]> reader() {
    if (consumers.isEmpty()) {
      consumers.add(consumer(Map.of()));
      consumers.get(0).assign(partitions);
      partitions.forEach(consumers.get(0)::position);
    }
    return consumers.get(0);
  }

  private void read(long endNs) {
    var consumer = reader();
    // A partition starts again well before its end, where a fetch would wait for new records.
    long turnCount = filled / partitions.size() * 8 / 10;
    fillOffsets.forEach(consumer::seek);
    while (System.nanoTime() < endNs) {
      var records = consumer.poll(PATIENCE);
      if (records.isEmpty()) throw new IllegalStateException("no records arrived");
      count += records.count();
      for (var record : records) bytes += record.key().length + record.value().length;
      for (var partition : records.partitions()) {
        long start = fillOffsets.get(partition);
        if (consumer.position(partition) >= start + turnCount) consumer.seek(partition, start);
      }
    }
  }

  private void tail(long endNs) {
    var consumer = reader();
    for (long nowNs = System.nanoTime(); nowNs < endNs; nowNs = System.nanoTime()) {
      send(partitions.get(0), null);
      if (consumer.poll(PATIENCE).count() != 1) throw new IllegalStateException("not one record");
      latenciesNs.add(System.nanoTime() - nowNs);
    }
  }

  private void commit(long endNs, int consumersCount) throws Exception {
    var loops = new ArrayList<Callable<Long>>();
    for (var partition : partitions.subList(0, consumersCount)) {
      if (consumers.size() < consumersCount) {
        consumers.add(consumer(Map.of("group.id", topics.get(0), "enable.auto.commit", false)));
      }
      var consumer = consumers.get(partition.partition());
      loops.add(() -> {
        long offset = 0;
        while (System.nanoTime() < endNs) {
          consumer.commitSync(Map.of(partition, new OffsetAndMetadata(++offset)));
        }
        return offset;
      });
    }
    for (var loop : THREADS.invokeAll(loops)) count += loop.get();
  }

  private void leave() {
    consumers.forEach(KafkaConsumer::close);
    consumers.clear();
  }

  private void close() throws Exception {
    producer.close(Duration.ZERO);
    if (batcher != null) batcher.close(Duration.ZERO);
    if (transactor != null) transactor.close(Duration.ZERO);
    leave();
    try (var admin = Admin.create(servers)) {
      admin.deleteTopics(topics).all().get();
    }
  }

  private static double ms(long[] sortedNs, double share) {
    return sortedNs.length == 0 ? 0 : sortedNs[(int) (share * (sortedNs.length - 1))] / 1e6;
  }
}
