import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Kafka's own client as a producer and as a member of a group. groupClients.ts says how it is
 * called.
 */
public class KafkaClient {
  public static void main(String[] args) throws Exception {
    List<String> rest = Arrays.asList(args).subList(2, args.length);
    if (args[0].equals("produce")) produce(args[1], rest.get(0), rest.get(1));
    else consume(args[1], rest.get(0), rest.subList(1, rest.size()));
  }

  private static void produce(String address, String topic, String codec) throws Exception {
    Map<String, Object> options = Map.of("bootstrap.servers", address, "compression.type", codec);
    StringSerializer text = new StringSerializer();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(options, text, text)) {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        String[] fields = line.split("\t");
        ProducerRecord<String, String> record = new ProducerRecord<>(topic, fields[0], fields[1]);
        record.headers().add("trace", "abc".getBytes());
        producer.send(record).get();
        System.out.println(fields[1]);
      }
    }
  }

  private static void consume(String address, String group, List<String> topics) throws Exception {
    Map<String, Object> options =
        Map.of("bootstrap.servers", address, "group.id", group, "auto.offset.reset", "earliest",
            "group.protocol", System.getenv().getOrDefault("GROUP_PROTOCOL", "classic"));
    StringDeserializer text = new StringDeserializer();
    KafkaConsumer<String, String> consumer = new KafkaConsumer<>(options, text, text);
    Thread main = Thread.currentThread();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> end(consumer, main)));
    if (options.get("group.protocol").equals("classic")) consumer.subscribe(topics);
    else consumer.subscribe(new SubscriptionPattern(String.join("|", topics)));
    try {
      while (true) consumer.poll(Duration.ofSeconds(1)).forEach(KafkaClient::print);
    } catch (WakeupException end) {
      consumer.close();
    }
  }

  private static void end(KafkaConsumer<String, String> consumer, Thread main) {
    consumer.wakeup();
    try {
      main.join();
    } catch (InterruptedException interrupted) {
      main.interrupt();
    }
  }

  private static void print(ConsumerRecord<String, String> record) {
    String key = record.key() == null ? "" : record.key();
    StringBuilder headers = new StringBuilder();
    for (Header header : record.headers()) {
      headers.append(header.key()).append('=').append(new String(header.value()));
    }
    String place = record.topic() + "\t" + record.partition() + "\t" + record.offset();
    String content = key + "\t" + record.value() + "\t" + headers;
    System.out.println(place + "\t" + content + "\t" + record.timestamp());
  }
}
