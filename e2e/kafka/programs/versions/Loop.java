import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The loops of the Java client's Javadoc. versions/clients.ts says how it is called. */
public class Loop {
  public static void main(String[] args) throws Exception {
    new Thread(() -> supervise(args)).start();
    var text = new StringSerializer();
    var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", args[0]), text, text);
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      var fields = List.of(line.split(" "));
      String topic = fields.get(0);
      for (String value : fields.subList(1, fields.size())) {
        producer.send(
            new ProducerRecord<>(topic, value, value),
            (metadata, error) -> System.out.println((error == null ? "acked " : "failed ") + topic + " " + value));
      }
    }
    Runtime.getRuntime().halt(0);
  }

  private static void supervise(String[] args) {
    while (true) {
      try {
        consume(args[0], args[1], args[2], List.of(args).subList(3, args.length));
      } catch (RuntimeException error) {
        error.printStackTrace();
        System.out.println("crashed");
      }
    }
  }

  private static void consume(String servers, String group, String rack, List<String> topics) {
    Map<String, Object> configs =
        Map.of("bootstrap.servers", servers, "group.id", group, "client.rack", rack, "auto.offset.reset", "earliest");
    var text = new StringDeserializer();
    try (var consumer = new KafkaConsumer<>(configs, text, text)) {
      consumer.subscribe(topics);
      while (true) {
        for (var each : consumer.poll(Duration.ofSeconds(1))) {
          System.out.println("read " + each.topic() + " " + each.value() + " " + each.partition() + " " + each.offset());
        }
      }
    }
  }
}
