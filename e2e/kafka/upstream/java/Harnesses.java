package upstream;

import static upstream.RealCluster.await;
import static upstream.Worker.sandbox;

import java.util.*;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;

/** Replaces the helpers of Kafka's harnesses that look into a server, and Streams' cluster. */
class Harnesses {
  @SuppressWarnings("unchecked") // Reflection erases generic types.
  static Object answer(String method, Object[] args) throws Exception {
    if (method.matches("format|stop|waitForReadyBrokers|waitUntilBrokerMetadataIsPropagated"
        + "|.*Threads|create(Offsets|TransactionState)Topic.*")) return null;
    RealCluster real = sandbox.real();
    Object last = args.length == 0 ? null : args[args.length - 1];
    switch (method) {
      case "ensureConsistentKRaftMetadata", "ensureConsistentMetadata",
          "waitForUserScramCredentialToAppearOnAllBrokers" ->
          Thread.sleep(RealCluster.PROPAGATION_MS);
      case "verifyTopicDeletion", "waitTopicDeletion" ->
          await(() -> real.partitions((String) args[0]).isEmpty());
      case "waitForTopic" -> await(() -> real.partitions((String) args[0]).size() == (int) args[1]);
      case "start" -> {
        sandbox.isClassWide = true;
        // Streams' tests are from a release that had no such limit.
        String unlimited = String.valueOf(Long.MAX_VALUE);
        real.setConfig(RealCluster.DEFAULTS, "log.message.timestamp.after.max.ms", unlimited);
      }
      case "createTopic", "createTopics" -> {
        boolean hasCounts = args.length > 2;
        for (String name : names(hasCounts ? args[0] : last)) {
          NewTopic topic = hasCounts
              ? new NewTopic(name, (int) args[1], (short) (int) args[2])
              : new NewTopic(name, 1, (short) 1);
          real.createTopic(last instanceof Map configs ? topic.configs(configs) : topic);
        }
      }
      case "deleteTopic", "deleteTopicAndWait", "deleteTopics", "deleteTopicsAndWait" ->
          real.deleteTopics(names(last));
      case "deleteAllTopicsAndWait" -> real.deleteTopics(real.topicIds().keySet());
      case "waitForRemainingTopics" -> await(() -> real.topicIds().keySet().equals(names(last)));
      default -> {
        return query(method, last);
      }
    }
    return null;
  }

  private static Object query(String method, Object argument) throws Exception {
    return switch (method) {
      case "bootstrapServers" -> Worker.job.addresses().get(0);
      case "getAllTopicsInCluster" -> sandbox.real().topicIds().keySet();
      case "getLogConfig" -> sandbox.real().configs(
          new ConfigResource(ConfigResource.Type.TOPIC, (String) argument), "DYNAMIC_TOPIC");
      default -> throw sandbox.cannotRun("a server's " + method);
    };
  }

  /** One topic or an array of them, without Kafka's internal ones. */
  private static Set<String> names(Object given) {
    Set<String> names =
        new HashSet<>(given instanceof String name ? List.of(name) : List.of((String[]) given));
    names.removeIf(name -> name.startsWith("__"));
    return names;
  }
}
