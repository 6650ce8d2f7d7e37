import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * A Flink job that writes numbers exactly once. Arguments: the bootstrap servers, how many numbers,
 * and how many a second. It fails three times, so that it recovers from checkpoints.
 *
 * <p>There is a topic for each way to name transactions: after a failure, INCREMENTING finds the
 * lingering ones by probing, and POOLING with ListTransactions.
 */
public class Numbers {
  private static final Set<Long> FAILED = ConcurrentHashMap.newKeySet();

  public static void main(String[] args) throws Exception {
    long count = Long.parseLong(args[1]);
    var config = new Configuration();
    config.setString("rest.bind-address", "127.0.0.1");
    config.setString("restart-strategy.type", "fixed-delay");
    config.setString("restart-strategy.fixed-delay.attempts", "10");
    var env = StreamExecutionEnvironment.createLocalEnvironment(2, config);
    env.enableCheckpointing(2000);
    env.getCheckpointConfig().setMinPauseBetweenCheckpoints(1000);
    var rate = RateLimiterStrategy.perSecond(Double.parseDouble(args[2]));
    var source = new DataGeneratorSource<Long>(index -> index, count, rate, Types.LONG);
    var numbers = env.fromSource(source, WatermarkStrategy.noWatermarks(), "numbers").map(number -> {
      boolean isFatal = number < count / 2 && number % (count / 6) == count / 12;
      if (isFatal && FAILED.add(number)) throw new IllegalStateException("a planned failure");
      return number.toString();
    });
    for (var naming : TransactionNamingStrategy.values()) {
      var records = KafkaRecordSerializationSchema.<String>builder()
          .setTopic(naming.name())
          .setValueSerializationSchema(new SimpleStringSchema());
      numbers.sinkTo(KafkaSink.<String>builder()
          .setBootstrapServers(args[0])
          .setRecordSerializer(records.build())
          .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
          .setTransactionalIdPrefix(naming.name())
          .setTransactionNamingStrategy(naming)
          // Flink's default of an hour is above the limit, as it is on Kafka.
          .setProperty("transaction.timeout.ms", "900000")
          .build());
    }
    env.execute();
  }
}
