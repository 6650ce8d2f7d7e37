package upstream;

import static org.apache.kafka.common.IsolationLevel.*;
import static upstream.Worker.sandbox;

import java.lang.reflect.Proxy;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.*;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.objenesis.ObjenesisHelper;

/**
 * Stands in for a broker, a controller or a part of one, and answers from the real cluster. A test
 * that calls anything else counts as not run. Only a replica has a partition.
 */
@SuppressWarnings({"unchecked", "rawtypes"}) // Reflection erases generic types.
public record Hollow(Object sharedServer, int id, TopicPartition partition) {
  static final int CONTROLLER = -1;
  /** Harnesses ask for the controller's port, where nothing listens. */
  private static final int CONTROLLER_PORT = 9;

  public static void constructed(Object server, Object[] args) throws Exception {
    boolean isBroker = args.length == 1;
    Object config = Reflect.get(args[0], isBroker ? "brokerConfig" : "controllerConfig");
    int id = isBroker ? (int) Reflect.get(config, "nodeId") : CONTROLLER;
    sandbox.hollows.put(server, new Hollow(args[0], id, null));
    ((AbstractConfig) config).originals()
        .forEach((name, value) -> sandbox.properties.put(name, String.valueOf(value)));
    sandbox.clusterId = (String) Reflect.get(args[0], "clusterId");
    if (isBroker) sandbox.brokers.add(id);
    else sandbox.transactionVersion = (short) args[2].getClass()
        .getMethod("featureLevel", String.class).invoke(args[2], "transaction.version");
  }

  public static Object call(Object self, String method, Object[] args, Class type)
      throws Exception {
    if (method.contains("$default$")) return type == boolean.class ? false : null; // Scala's
    Hollow hollow = sandbox.hollows.get(self);
    return wrap(type, switch (method) {
      case "toString" -> "hollow";
      case "hashCode" -> System.identityHashCode(self);
      case "equals" -> self == args[0];
      default -> hollow == null
          ? Harnesses.answer(method, args)
          : hollow.partition == null
              ? hollow.askServer(method, args, type)
              : hollow.askReplica(method, type);
    });
  }

  private static Object wrap(Class type, Object value) {
    if (type == Optional.class) return Optional.ofNullable(value);
    if (type == scala.Option.class) return scala.Option.apply(value);
    if (type == CompletableFuture.class) return CompletableFuture.completedFuture(value);
    if (!(value instanceof Collection items) || !type.getName().startsWith("scala.")) return value;
    var converted = scala.jdk.javaapi.CollectionConverters.asScala(items);
    return value instanceof Set ? converted.toSet() : converted.toList();
  }

  private Object askServer(String method, Object[] args, Class type) throws Exception {
    if (method.equals("startup") && id != CONTROLLER) sandbox.startBroker(id);
    if (method.equals("shutdown")) sandbox.stopServer(id);
    boolean isStopped = sandbox.stopped.contains(id);
    return switch (method) {
      case "startup", "shutdown", "awaitShutdown", "authorizer", "authorizerPlugin" -> null;
      case "isActive", "isConsumerGroupProtocolEnabled" -> true;
      case "isShutdown" -> isStopped;
      case "brokerState" -> Enum.valueOf(type, isStopped ? "NOT_RUNNING" : "RUNNING");
      case "sharedServer" -> sharedServer;
      case "clusterId" -> sandbox.clusterId;
      case "socketServerFirstBoundPortFuture" -> CONTROLLER_PORT;
      case "boundPort" -> {
        if (id == CONTROLLER) throw sandbox.cannotRun("a separate controller");
        yield Integer.valueOf(Worker.job.addresses().get(id).split(":")[1]);
      }
      case "config" -> args.length > 0 && args[0] instanceof ConfigResource resource
          ? sandbox.real().configs(resource, "DYNAMIC_" + resource.type())
          : Reflect.get(sharedServer, id == CONTROLLER ? "controllerConfig" : "brokerConfig");
      case "socketServer", "metadataCache", "replicaManager", "logManager", "controller",
          "dataPlaneRequestProcessor" -> impersonate(type);
      case "onlinePartition", "getPartitionOrException" ->
          findReplica((TopicPartition) args[0], Class.forName("kafka.cluster.Partition"));
      case "getLog", "localLog", "localLogOrException" -> findLog((TopicPartition) args[0]);
      default -> askMetadata(method, args);
    };
  }

  private static Object askMetadata(String method, Object[] args) throws Exception {
    RealCluster real = sandbox.real();
    return switch (method) {
      case "getAliveBrokerNodes" -> real.nodes();
      case "hasAliveBroker" -> real.nodes().stream().anyMatch(node -> args[0].equals(node.id()));
      case "findAllTopicIds", "topicNamesToIds" -> real.topicIds();
      case "getAllTopics" -> real.topicIds().keySet();
      case "getTopicId" -> real.topicIds().getOrDefault(args[0], Uuid.ZERO_UUID);
      case "findTopicIds" -> {
        Map<String, Object> found = new HashMap<>();
        for (String topic : (Collection<String>) args[1])
          found.put(topic, new ResultOrError<>(real.topicIds().get(topic)));
        yield found;
      }
      case "contains" -> args[0] instanceof TopicPartition name
          ? real.partition(name).isPresent()
          : !real.partitions((String) args[0]).isEmpty();
      case "numPartitions" -> {
        int count = real.partitions((String) args[0]).size();
        yield count == 0 ? null : count;
      }
      case "getPartitionLeaderEndpoint", "getLeaderAndIsr" -> {
        var info = real.partition(new TopicPartition((String) args[0], (int) args[1])).orElse(null);
        if (info == null) yield null;
        if (method.endsWith("Endpoint")) yield info.leader();
        yield new LeaderAndIsr(leaderId(info), info.isr().stream().map(Node::id).toList());
      }
      default -> throw sandbox.cannotRun("a server's " + method);
    };
  }

  /** Every replica answers with the leader's offsets. */
  private Object askReplica(String method, Class type) throws Exception {
    RealCluster real = sandbox.real();
    int leader = real.partition(partition).map(Hollow::leaderId).orElse(-1);
    OffsetSpec latest = OffsetSpec.latest();
    return switch (method) {
      case "log", "localLogOrException" -> findLog(partition);
      case "leaderLogIfLocal" -> leader == id ? findLog(partition) : null;
      case "leaderReplicaIdOpt" -> leader;
      case "config" -> type.getConstructor(Map.class).newInstance(
          real.configs(new ConfigResource(ConfigResource.Type.TOPIC, partition.topic()), ""));
      case "getLeaderEpoch" ->
          real.offset(partition, latest, READ_UNCOMMITTED).leaderEpoch().orElse(0);
      case "logStartOffset" ->
          real.offset(partition, OffsetSpec.earliest(), READ_UNCOMMITTED).offset();
      case "logEndOffset", "highWatermark" ->
          real.offset(partition, latest, READ_UNCOMMITTED).offset();
      case "lastStableOffset" -> real.offset(partition, latest, READ_COMMITTED).offset();
      default -> throw sandbox.cannotRun("a replica's " + method);
    };
  }

  private static int leaderId(TopicPartitionInfo info) {
    return info.leader() == null ? -1 : info.leader().id();
  }

  private Object findLog(TopicPartition name) throws Exception {
    return findReplica(name, Reflect.eitherClass(
        "kafka.log.UnifiedLog", "org.apache.kafka.storage.internals.log.UnifiedLog"));
  }

  /** Null if this broker has no replica of the partition. */
  private Object findReplica(TopicPartition name, Class<?> type) throws Exception {
    return sandbox.real().partition(name)
        .filter(info -> info.replicas().stream().anyMatch(node -> node.id() == id))
        .map(info -> new Hollow(sharedServer, id, name).impersonate(type))
        .orElse(null);
  }

  /** Creates an object whose calls come here. */
  private Object impersonate(Class<?> type) {
    Object instance = type.isInterface()
        ? Proxy.newProxyInstance(type.getClassLoader(), new Class[] {type},
            (self, method, args) -> call(self, method.getName(), args, method.getReturnType()))
        : ObjenesisHelper.newInstance(type);
    sandbox.hollows.put(instance, this);
    return instance;
  }
}
