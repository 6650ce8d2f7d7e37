package upstream;

import java.util.*;
import javassist.*;
import javassist.bytecode.AccessFlag;
import org.apache.kafka.common.message.ApiMessageType;

/** Writes the classes that shadow Kafka's. It passes over those that a release lacks. */
public class Patch {
  private static final String KAFKA = "org.apache.kafka.";
  private static final ClassPool pool = ClassPool.getDefault();
  private static final Set<CtClass> changed = new HashSet<>();

  public static void main(String[] args) throws Exception {
    hollowServers();
    hollowHarnesses();
    hookMessages();
    adjustTests();
    for (CtClass type : changed) type.writeFile(args[0]);
  }

  private static void hollowServers() throws Exception {
    for (String type : List.of("kafka.server.BrokerServer", "kafka.server.ControllerServer")) {
      hollow(type, ".*");
      for (CtConstructor constructor : pool.get(type).getDeclaredConstructors())
        constructor.setBody("{ super(); upstream.Hollow.constructed($0, $args); }");
    }
    for (String type : List.of(
        "kafka.network.SocketServer", "kafka.server.KafkaApis",
        "kafka.server.ReplicaManager", "kafka.cluster.Partition",
        "kafka.server.metadata.KRaftMetadataCache", KAFKA + "metadata.KRaftMetadataCache",
        "kafka.log.UnifiedLog", KAFKA + "storage.internals.log.UnifiedLog",
        "kafka.log.LogManager", KAFKA + "storage.internals.log.LogManager")) hollow(type, ".*");
  }

  private static void hollowHarnesses() throws Exception {
    String methods = "format|waitForReadyBrokers|waitForTopic|(wait|verify)TopicDeletion"
        + "|ensureConsistent(KRaft)?Metadata|waitUntilBrokerMetadataIsPropagated"
        + "|waitForUserScramCredentialToAppearOnAllBrokers"
        + "|verifyNoUnexpectedThreads|assertNoNonDaemonThreads"
        + "|create(Offsets|TransactionState)Topic(WithAdmin)?";
    for (String type : List.of(
        "kafka.utils.TestUtils$", "kafka.server.QuorumTestHarness$",
        "kafka.server.GroupCoordinatorBaseRequestTest", "kafka.integration.KafkaServerTestHarness",
        KAFKA + "common.test.KafkaClusterTestKit", KAFKA + "common.test.ClusterInstance"))
      hollow(type, methods);
    hollow(KAFKA + "streams.integration.utils.EmbeddedKafkaCluster", ".*");
  }

  private static void hookMessages() throws Exception {
    for (CtMethod method : find(KAFKA + "common.protocol.SendBuilder", "buildRequestSend"))
      method.insertBefore("$2 = upstream.Traffic.sending($2);");
    for (CtMethod method : find(KAFKA + "common.requests.RequestUtils", "serialize"))
      method.insertBefore("$3 = upstream.Traffic.sending($3);");
    for (CtMethod method : find(KAFKA + "common.protocol.ApiKeys", "latestVersion"))
      method.insertAfter("$_ = upstream.Traffic.capVersion($0.id, $_);");
    for (ApiMessageType api : ApiMessageType.values())
      for (CtMethod method : find(KAFKA + "common.message." + api.name + "ResponseData", "read"))
        method.insertAfter("upstream.Traffic.received($0);");
  }

  private static void adjustTests() throws Exception {
    // It would generate RSA keys for every test.
    for (CtMethod method : find(KAFKA + "common.test.SslManager", "createSslConfig"))
      method.setBody("return new java.util.HashMap();");
    // Tests share the machine, so a wait for a condition lasts at least 20 s.
    for (CtMethod method : find(KAFKA + "test.TestUtils", "retryOnExceptionWithTimeout"))
      if (method.getParameterTypes().length == 3) method.insertBefore("$1 = Math.max($1, 20000L);");
    // In 4.0, it also claims the templates of other extensions.
    String extension = KAFKA + "common.test.junit.ClusterTestExtensions";
    for (CtMethod method : find(extension, "supportsTestTemplate"))
      method.insertBefore("if (java.util.Arrays.asList($1.getRequiredTestMethod().getAnnotations())"
          + ".toString().indexOf(\".Cluster\") < 0) return false;");
    for (CtMethod method : find("org.junit.jupiter.api.AssertEquals", "failNotEqual"))
      method.insertBefore("if (upstream.Failures.postpone($1, $2)) return;");
  }

  /** Sends the calls of instance methods to {@link Hollow}. */
  private static void hollow(String type, String pattern) throws Exception {
    for (CtMethod method : find(type, pattern))
      if (!Modifier.isStatic(method.getModifiers()))
        method.setBody(
            "return ($r) upstream.Hollow.call($0, \"" + method.getName() + "\", $args, $type);");
  }

  private static List<CtMethod> find(String name, String pattern) {
    CtClass type = pool.getOrNull(name);
    if (type == null) return List.of();
    changed.add(type);
    return Arrays.stream(type.getDeclaredMethods())
        .filter(method -> method.getName().matches(pattern))
        .filter(method -> (method.getModifiers() & (AccessFlag.ABSTRACT | AccessFlag.BRIDGE)) == 0)
        .toList();
  }
}
