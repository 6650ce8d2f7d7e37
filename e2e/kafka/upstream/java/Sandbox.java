package upstream;

import static upstream.Worker.job;

import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** The cluster that one test believes it has started, mapped onto the real one. */
class Sandbox {
  private static final int NODES_MAX = 6;
  private static final String UNSUPPORTED = "authorizer.class.name|.*policy.class.name"
      + "|sasl.enabled.mechanisms|ssl.keystore.location|remote.log.storage.manager.class.name";
  private static final String TOPIC_DEFAULTS = "message.max.bytes|min.insync.replicas"
      + "|compression.type|log.(message.timestamp.*|cleanup.policy|retention.(ms|bytes))";
  private static final List<String> GROUP_CONFIGS = List.of(
      "heartbeat.interval.ms", "session.timeout.ms",
      "record.lock.duration.ms", "partition.max.record.locks", "delivery.count.limit");

  final String prefix = "z" + ThreadLocalRandom.current().nextInt(1_000_000, 10_000_000) + "z-";
  final Map<Object, Hollow> hollows = Collections.synchronizedMap(new IdentityHashMap<>());
  final Map<String, String> properties = new ConcurrentHashMap<>();
  final Set<Integer> brokers = ConcurrentHashMap.newKeySet();
  final Set<Integer> stopped = ConcurrentHashMap.newKeySet();
  /** The resources and names of the configs that are set. */
  final Set<List<Object>> configured = ConcurrentHashMap.newKeySet();
  /** Replaces the result of a test that cannot run here, whatever it does with the exception. */
  final AtomicReference<Map<String, Object>> interruption = new AtomicReference<>();
  volatile String clusterId;
  volatile short transactionVersion = 2;
  volatile boolean isInTestBody;
  volatile boolean isClassWide;
  private RealCluster real;

  synchronized RealCluster real() {
    if (real == null) real = new RealCluster(job.addresses());
    return real;
  }

  Error cannotRun(String need) {
    interruption.compareAndSet(null, Map.of("status", "not run", "detail", "needs " + need));
    return new Error("The test needs " + need);
  }

  void requireAlone() {
    if (job.alone()) return;
    interruption.compareAndSet(null, Map.of("status", "deferred", "alone", true));
    // This exception fails a request without ending the client's thread.
    throw new UnsupportedVersionException("The test must run alone");
  }

  synchronized void startBroker(int id) throws Exception {
    if (stopped.remove(id)) {
      Worker.send("start", id);
      return;
    }
    properties.forEach((name, value) -> {
      if (name.matches(UNSUPPORTED) && !value.isEmpty()) throw cannotRun(name);
    });
    if (id >= NODES_MAX) throw cannotRun("other broker ids");
    requireProfile();
    for (String name : properties.keySet()) {
      if (!name.matches(TOPIC_DEFAULTS) || !configured.add(List.of("", name))) continue;
      requireAlone();
      real().setConfig(RealCluster.DEFAULTS, name, properties.get(name));
    }
  }

  private void requireProfile() {
    int nodes = brokers.size() > 3 ? NODES_MAX : brokers.size() > 1 ? 3 : 1;
    Worker.Profile wanted = new Worker.Profile(
        Math.max(nodes, job.profile().nodes()),
        Boolean.parseBoolean(properties.getOrDefault("auto.create.topics.enable", "true")),
        Integer.parseInt(properties.getOrDefault("num.partitions", "1")));
    if (wanted.equals(job.profile())) return;
    interruption.compareAndSet(null, Map.of("status", "deferred", "profile", wanted));
    throw new Error("The test needs " + wanted);
  }

  /** A test's teardown stops nothing. */
  void stopServer(int id) {
    if (!isInTestBody || interruption.get() != null || stopped.contains(id)) return;
    boolean losesQuorum = !stopped.isEmpty() && 2 * (stopped.size() + 1) >= job.profile().nodes();
    if (id == Hollow.CONTROLLER || losesQuorum) throw cannotRun("a separate controller");
    requireAlone();
    stopped.add(id);
    Worker.send("stop", id);
  }

  /** Turns broker-wide settings into a group's configs, unless the test has set those. */
  synchronized void configureGroup(String group, String type) throws Exception {
    for (String suffix : GROUP_CONFIGS) {
      String name = type + "." + suffix;
      String value = properties.get("group." + name);
      if (value != null && !group.isBlank() && configured.add(List.of(group, name)))
        real().setConfig(new ConfigResource(ConfigResource.Type.GROUP, group), name, value);
    }
  }

  /** Removes what the next test could see. */
  void close() {
    Thread.interrupted();
    if (!stopped.isEmpty()) Worker.send("heal", "");
    if (real == null) return;
    try (RealCluster cluster = real) {
      cluster.deleteTopics(cluster.topicIds().keySet());
      if (job.alone()) cluster.reset();
    } catch (Exception error) {
      error.printStackTrace();
    }
  }
}
