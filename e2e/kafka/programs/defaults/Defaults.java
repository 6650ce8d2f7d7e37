import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's own client with default settings. acceptance/applications.ts says how it is called. */
public class Defaults {
  private static final int TRANSACTION_RECORDS = 30;

  private static volatile boolean isStopping;

  public static void main(String[] args) {
    try {
      if (args[0].equals("produce")) produce(args[1], args[2], args[3]);
      else consume(args[1], args[2], List.of(args).subList(3, args.length));
    } catch (Exception error) {
      check(error);
    }
    Runtime.getRuntime().halt(0); // after SIGTERM, the exit code would be 143
  }

  private static void check(Exception error) {
    if (error == null) return;
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  private static void produce(String servers, String topic, String mode) {
    Map<String, Object> configs = new HashMap<>(Map.of("bootstrap.servers", servers));
    if (mode.equals("acks0")) configs.put("acks", "0");
    boolean isTransactional = mode.equals("transactional");
    if (isTransactional) configs.put("transactional.id", topic);
    var text = new StringSerializer();
    try (var producer = new KafkaProducer<>(configs, text, text)) {
      var records = new BufferedReader(new InputStreamReader(System.in)).lines()
          .map(line -> line.split("\t"))
          .map(fields -> new ProducerRecord<>(topic, fields[0], fields[1]))
          .iterator();
      if (isTransactional) producer.initTransactions();
      while (records.hasNext()) {
        if (isTransactional) producer.beginTransaction();
        for (int count = 0; count < TRANSACTION_RECORDS && records.hasNext(); count++) {
          producer.send(records.next(), (metadata, error) -> check(error));
        }
        if (isTransactional) producer.commitTransaction();
      }
    }
  }

  private static void consume(String servers, String group, List<String> topics) {
    Map<String, Object> configs =
        Map.of("bootstrap.servers", servers, "group.id", group, "auto.offset.reset", "earliest");
    Thread main = Thread.currentThread();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(main)));
    var text = new StringDeserializer();
    try (var consumer = new KafkaConsumer<>(configs, text, text)) {
      consumer.subscribe(topics);
      while (!isStopping) {
        var records = consumer.poll(Duration.ofMillis(200));
        var lines = new StringBuilder();
        for (var each : records) {
          lines.append(each.topic() + "\t" + each.partition() + "\t" + each.offset());
          lines.append("\t" + each.key() + "\t" + each.value() + "\n");
        }
        System.out.print(lines);
        if (!records.isEmpty()) consumer.commitSync();
      }
    }
  }

  private static void stop(Thread main) {
    isStopping = true;
    try {
      main.join();
    } catch (InterruptedException error) {
      check(error);
    }
  }
}
