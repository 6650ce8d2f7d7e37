import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A worker with Kafka's own client. queues.ts says how it is called. */
public class Worker {
  public static void main(String[] args) throws Exception {
    Map<String, Object> options =
        Map.of("bootstrap.servers", args[0], "group.id", args[1], "share.acknowledgement.mode", "explicit");
    var text = new StringDeserializer();
    try (var consumer = new KafkaShareConsumer<>(options, text, text)) {
      consumer.subscribe(List.of(args[1]));
      while (true) {
        for (var job : consumer.poll(Duration.ofSeconds(1))) {
          if (job.offset() % 10 == 0) Thread.sleep(1);
          boolean isGood = job.value().startsWith("good");
          if (isGood) System.out.println(job.value());
          consumer.acknowledge(job, isGood ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE);
        }
      }
    }
  }
}
