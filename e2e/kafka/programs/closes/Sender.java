import java.util.HashMap;
import java.util.Scanner;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.serialization.StringSerializer;

/** Sends records. closes.ts says how it is called. */
public class Sender {
  public static void main(String[] args) {
    var text = new StringSerializer();
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      var options = new HashMap<String, Object>();
      options.put("bootstrap.servers", args[0]);
      if (lines.nextLine().equals("sasl")) {
        var login = ScramLoginModule.class.getName() + " required username=ann password=secret;";
        options.put("security.protocol", "SASL_PLAINTEXT");
        options.put("sasl.mechanism", "SCRAM-SHA-256");
        options.put("sasl.jaas.config", login);
      }
      var result = "ok";
      try (var producer = new KafkaProducer<>(options, text, text)) {
        producer.send(new ProducerRecord<>("orders", "v")).get();
      } catch (Exception error) {
        result = error.toString();
      }
      System.out.println(result);
    }
  }
}
