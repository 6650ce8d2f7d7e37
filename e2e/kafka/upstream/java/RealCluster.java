package upstream;

import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.quota.*;

/** The cluster under test, through the admin client. It sees only the current test's names. */
class RealCluster implements AutoCloseable {
  static final String CLIENT_ID = "upstream-runner";
  static final ConfigResource DEFAULTS = new ConfigResource(ConfigResource.Type.BROKER, "");
  /** How long a change gets to reach all nodes. */
  static final int PROPAGATION_MS = 200;
  private static final int WAIT_MS_MAX = 20_000;
  private static final int POLL_MS = 100;

  private final Admin admin;

  RealCluster(List<String> addresses) {
    admin = Admin.create(Map.<String, Object>of(
        "bootstrap.servers", addresses,
        "client.id", CLIENT_ID,
        "default.api.timeout.ms", WAIT_MS_MAX,
        "request.timeout.ms", WAIT_MS_MAX / 2,
        "metadata.recovery.strategy", "none"));
  }

  static void await(Callable<Boolean> condition) throws Exception {
    for (int waitedMs = 0; !condition.call(); waitedMs += POLL_MS) {
      if (waitedMs > WAIT_MS_MAX) throw new AssertionError("The topics did not settle");
      Thread.sleep(POLL_MS);
    }
  }

  List<Node> nodes() throws Exception {
    return new ArrayList<>(admin.describeCluster().nodes().get());
  }

  Map<String, Uuid> topicIds() throws Exception {
    Map<String, Uuid> ids = new HashMap<>();
    for (var topic : admin.listTopics().listings().get()) ids.put(topic.name(), topic.topicId());
    return ids;
  }

  /** Empty if the topic does not exist. */
  List<TopicPartitionInfo> partitions(String topic) throws Exception {
    try {
      return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions();
    } catch (ExecutionException error) {
      if (error.getCause() instanceof UnknownTopicOrPartitionException) return List.of();
      throw error;
    }
  }

  Optional<TopicPartitionInfo> partition(TopicPartition name) throws Exception {
    return partitions(name.topic()).stream().skip(name.partition()).findFirst();
  }

  ListOffsetsResult.ListOffsetsResultInfo offset(
      TopicPartition name, OffsetSpec spec, IsolationLevel level) throws Exception {
    var options = new ListOffsetsOptions(level);
    return admin.listOffsets(Map.of(name, spec), options).partitionResult(name).get();
  }

  void createTopic(NewTopic topic) throws Exception {
    admin.createTopics(List.of(topic)).all().get();
    await(() -> partitions(topic.name()).size() == topic.numPartitions());
  }

  void deleteTopics(Collection<String> names) throws Exception {
    if (names.isEmpty()) return;
    for (var deletion : admin.deleteTopics(names).topicNameValues().values()) {
      try {
        deletion.get();
      } catch (ExecutionException error) {
        if (!(error.getCause() instanceof UnknownTopicOrPartitionException)) throw error;
      }
    }
    Thread.sleep(PROPAGATION_MS); // a client may create them again, so their absence is no sign
  }

  /** The configs whose source begins with a text. */
  Properties configs(ConfigResource resource, String source) throws Exception {
    Properties found = new Properties();
    for (var entry : admin.describeConfigs(List.of(resource)).all().get().get(resource).entries())
      if (entry.value() != null && entry.source().name().startsWith(source))
        found.put(entry.name(), entry.value());
    return found;
  }

  /** Null deletes the config. If the cluster rejects it, the test runs without it. */
  void setConfig(ConfigResource resource, String name, String value) throws Exception {
    var type = value == null ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET;
    var change = new AlterConfigOp(new ConfigEntry(name, value), type);
    try {
      admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
      Thread.sleep(PROPAGATION_MS);
    } catch (ExecutionException error) {
      System.err.println("Cannot set " + name + ": " + error);
    }
  }

  /** Removes topic defaults, quotas and credentials. */
  void reset() throws Exception {
    for (String name : configs(DEFAULTS, "DYNAMIC_DEFAULT").stringPropertyNames()) {
      if (name.equals("min.insync.replicas")) setConfig(DEFAULTS, name, "1"); // Kafka keeps it
      setConfig(DEFAULTS, name, null);
    }
    var quotas = admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get();
    for (ClientQuotaEntity entity : quotas.keySet()) {
      var removals = quotas.get(entity).keySet().stream()
          .map(key -> new ClientQuotaAlteration.Op(key, null))
          .toList();
      admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, removals))).all().get();
    }
    for (var user : admin.describeUserScramCredentials().all().get().values()) {
      for (var credential : user.credentialInfos()) {
        var deletion = new UserScramCredentialDeletion(user.name(), credential.mechanism());
        admin.alterUserScramCredentials(List.of(deletion)).all().get();
      }
    }
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
  }
}
