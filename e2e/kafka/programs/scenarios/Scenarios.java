import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.internals.Exit;

/** Scenarios for Kafka's own client. differential/clientScenarios.ts says how it is called. */
public class Scenarios {
  private static final PrintStream OUT = System.out;
  private static final long WAIT_NS = 60_000_000_000L;
  private static final int RECORDS = 12;

  private static String servers;
  /** Of the scenario's topic, group and user. */
  private static String name;
  private static TopicPartition partition;
  private static Admin admin;

  public static void main(String[] args) throws Exception {
    servers = args[0];
    name = "java-" + args[1];
    partition = new TopicPartition(name, 0);
    admin = Admin.create(Map.of("bootstrap.servers", servers));
    produce();
    if (args[1].equals("tools")) {
      tools();
    } else {
      cluster();
      group();
      credentials();
      quotas();
    }
    System.exit(0);
  }

  private static void observe(String action, Object result) {
    OUT.println(action + "\t" + result);
  }

  /** Observes a call that may be rejected. */
  private static void attempt(String action, KafkaFuture<?> call) throws Exception {
    try {
      observe(action, call.get());
    } catch (ExecutionException error) {
      observe(action, error.getCause().getClass().getSimpleName());
    }
  }

  /** Repeats a read until a change has reached the node that answers. */
  private static <T> T eventually(Callable<T> read) throws Exception {
    for (long start = System.nanoTime(); ; Thread.sleep(50)) {
      try {
        return Objects.requireNonNull(read.call());
      } catch (ExecutionException | NullPointerException error) {
        if (System.nanoTime() - start > WAIT_NS) throw error;
      }
    }
  }

  private static void produce() throws Exception {
    var text = new StringSerializer();
    try (var producer = new KafkaProducer<>(Map.of("bootstrap.servers", servers), text, text)) {
      for (long i = 0; i < RECORDS; i++) {
        producer.send(new ProducerRecord<>(name, 0, 1000 + 10 * i, "k", "v" + i)).get();
      }
    }
  }

  private static void cluster() throws Exception {
    Uuid id = admin.describeTopics(List.of(name)).allTopicNames().get().get(name).topicId();
    var options = new DescribeTopicsOptions().includeAuthorizedOperations(true);
    var byId = admin.describeTopics(TopicCollection.ofTopicIds(List.of(id)), options);
    var topic = byId.allTopicIds().get().get(id);
    observe("topic by id", topic.name() + new TreeSet<>(topic.authorizedOperations()));
    var unknown = TopicCollection.ofTopicIds(List.of(new Uuid(7, 7)));
    attempt("unknown topic id", admin.describeTopics(unknown).allTopicIds());

    var cluster =
        admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true));
    observe("cluster operations", new TreeSet<>(cluster.authorizedOperations().get()));
    var nodes = cluster.nodes().get().stream().map(Node::id).toList();
    var quorum = admin.describeMetadataQuorum().quorumInfo().get();
    var voters = quorum.voters().stream().map(QuorumInfo.ReplicaState::replicaId).toList();
    observe("the quorum's leader votes", voters.contains(quorum.leaderId()));
    observe("a log directory has the records",
        admin.describeLogDirs(nodes).allDescriptions().get().values().stream()
            .flatMap(directories -> directories.values().stream())
            .map(directory -> directory.replicaInfos().get(partition))
            .anyMatch(replica -> replica != null && replica.size() > 0));
    var features = admin.describeFeatures().featureMetadata().get();
    observe("has finalized features", !features.finalizedFeatures().isEmpty());
    observe("has metadata.version", features.finalizedFeatures().containsKey("metadata.version"));
    var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
    var brokerConfigs = admin.describeConfigs(List.of(broker)).all().get().get(broker);
    for (var config : List.of("transaction.max.timeout.ms", "group.min.session.timeout.ms",
        "group.max.session.timeout.ms")) {
      var entry = brokerConfigs.get(config);
      observe(config, List.of(entry.value(), entry.type(), entry.source(), entry.isReadOnly()));
    }
    var hours = brokerConfigs.get("log.retention.hours");
    observe(hours.name(), List.of(hours.type(), hours.source(), hours.isReadOnly()));

    var partitions = Set.of(partition);
    attempt("reassignments", admin.listPartitionReassignments(partitions).reassignments());
    for (var type : ElectionType.values()) {
      var result = admin.electLeaders(type, partitions).partitions().get().get(partition);
      observe(type + " election", result.map(error -> error.getClass().getSimpleName()));
    }
    var producers = admin.describeProducers(partitions).all().get().get(partition);
    observe("producers", producers.activeProducers().stream()
        .map(each -> List.of(each.producerEpoch(), each.lastSequence())).toList());
  }

  private static void group() throws Exception {
    String group = name + ": v2";
    Map<String, Object> configs = Map.of("bootstrap.servers", servers, "group.id", group,
        "auto.offset.reset", "earliest", "enable.auto.commit", false);
    var text = new StringDeserializer();
    try (var consumer = new KafkaConsumer<>(configs, text, text)) {
      consumer.subscribe(List.of(name));
      var values = new ArrayList<String>();
      while (values.size() < RECORDS) {
        consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
      }
      observe("consume", values);
      var found = consumer.offsetsForTimes(Map.of(partition, 1065L)).get(partition);
      observe("offset for a time", List.of(found.offset(), found.timestamp()));
      var offset = new OffsetAndMetadata(5, Optional.of(0), "m".repeat(4096));
      consumer.commitSync(Map.of(partition, offset));
      var read = consumer.committed(Set.of(partition)).get(partition);
      observe("committed", List.of(read.offset(), read.metadata().length()));
      observe("committed epoch", read.leaderEpoch().orElse(-1));
      attempt("delete a subscribed offset",
          admin.deleteConsumerGroupOffsets(group, Set.of(partition)).all());
      attempt("delete a live group", admin.deleteConsumerGroups(List.of(group)).all());
    }
    attempt("delete the group", admin.deleteConsumerGroups(List.of(group)).all());
    attempt("its offsets", admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
    var groups = admin.listGroups().all().get();
    observe("is listed", groups.stream().anyMatch(each -> each.groupId().equals(group)));
  }

  private static void credentials() throws Exception {
    var users = List.of(name);
    var mechanism = ScramMechanism.SCRAM_SHA_512;
    attempt("unknown user", admin.describeUserScramCredentials(users).description(name));
    for (int iterations : List.of(1, 8192)) {
      var info = new ScramCredentialInfo(mechanism, iterations);
      var change = new UserScramCredentialUpsertion(name, info, "secret");
      attempt(iterations + " iterations", admin.alterUserScramCredentials(List.of(change)).all());
    }
    observe("credentials",
        eventually(() -> admin.describeUserScramCredentials(users).description(name).get()));
    for (var each : List.of(ScramMechanism.SCRAM_SHA_256, mechanism)) {
      var change = new UserScramCredentialDeletion(name, each);
      attempt("delete " + each, admin.alterUserScramCredentials(List.of(change)).all());
    }
  }

  private static void quotas() throws Exception {
    var entity = new ClientQuotaEntity(Map.of("user", name));
    for (var change : List.of(
        new ClientQuotaAlteration.Op("no_such_rate", 1.0),
        new ClientQuotaAlteration.Op("producer_byte_rate", -1.0),
        new ClientQuotaAlteration.Op("producer_byte_rate", 1e6))) {
      var alteration = new ClientQuotaAlteration(entity, List.of(change));
      attempt(change.toString(), admin.alterClientQuotas(List.of(alteration)).all());
    }
    var user = ClientQuotaFilterComponent.ofEntity("user", name);
    var filter = ClientQuotaFilter.contains(List.of(user));
    observe("quotas",
        eventually(() -> admin.describeClientQuotas(filter).entities().get().get(entity)));
  }

  private static void tools() throws Exception {
    String topic = " --topic " + name;
    String groups = "consumer.group.ConsumerGroupCommand --group " + name;
    for (String command : List.of(
        "TopicCommand --list" + topic,
        "TopicCommand --describe --under-min-isr-partitions" + topic,
        "TopicCommand --describe --unavailable-partitions" + topic,
        "TopicCommand --create --config min.insync.replicas=2" + topic + "-2",
        "GetOffsetShell" + topic,
        "GetOffsetShell --time max-timestamp" + topic,
        "LeaderElectionCommand --election-type preferred --partition 0" + topic,
        groups + " --reset-offsets --to-offset 3 --execute" + topic,
        groups + " --describe",
        groups + " --delete",
        "TopicCommand --delete" + topic)) {
      observe(command, tool(command));
    }
  }

  /** Runs a stock tool in this JVM, and returns what it printed. */
  private static String tool(String command) throws Exception {
    String[] words = (command + " --bootstrap-server " + servers).split(" ");
    var printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed));
    Exit.setExitProcedure((code, message) -> {
      if (code != 0) throw new IllegalStateException(command + " failed: " + printed);
    });
    Class.forName("org.apache.kafka.tools." + words[0]).getMethod("main", String[].class)
        .invoke(null, (Object) Arrays.copyOfRange(words, 1, words.length));
    return printed.toString().strip().replaceAll("\\s+", " ");
  }
}
