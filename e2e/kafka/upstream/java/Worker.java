package upstream;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.lang.reflect.Method;
import java.util.*;
import org.junit.jupiter.api.extension.*;
import org.junit.platform.engine.*;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.*;

/** Runs the jobs that lane.ts sends. Each message is a line of JSON. */
public class Worker implements InvocationInterceptor, ExecutionCondition, TestExecutionListener {
  record Profile(int nodes, boolean autoCreate, int partitions) {}

  record Job(
      String id, Profile profile, boolean alone, List<String> skip, List<String> addresses) {}

  private static final String DUPLICATE = "duplicate";
  private static final String CLIENT_THREADS =
      "kafka-producer-network.*|consumer_background.*|.*StreamThread.*";
  private static final ObjectMapper json = new ObjectMapper();
  private static final PrintStream out = System.out;
  private static final BufferedReader in = new BufferedReader(new InputStreamReader(System.in));

  static volatile Job job;
  static volatile Sandbox sandbox;
  /** Whether the job's first test has combined controllers; null before it. */
  private static Boolean isCombined;
  private long startedMs = System.currentTimeMillis();

  public static void main(String[] args) throws Exception {
    System.setOut(System.err);
    Launcher launcher = LauncherFactory.create();
    for (String line; (line = in.readLine()) != null; ) {
      job = json.readValue(line, Job.class);
      isCombined = null;
      sandbox = new Sandbox();
      launcher.execute(request(DiscoverySelectors.selectUniqueId(job.id())), new Worker());
      sandbox.close();
      boolean hasLeaked = Thread.getAllStackTraces().keySet().stream()
          .anyMatch(thread -> thread.getName().matches(CLIENT_THREADS));
      out.println(json.writeValueAsString(Map.of("type", hasLeaked ? "leaked" : "done")));
    }
    Runtime.getRuntime().halt(0);
  }

  static LauncherDiscoveryRequest request(DiscoverySelector selector) {
    return LauncherDiscoveryRequestBuilder.request()
        .selectors(selector)
        .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
        .configurationParameter("junit.jupiter.execution.timeout.mode", "disabled")
        .build();
  }

  /** Returns once the lane has acted on the message. */
  static synchronized void send(String type, Object value) {
    try {
      out.println(json.writeValueAsString(Map.of("type", type, "value", value)));
      in.readLine();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  /** Most tests run with isolated and with combined controllers, which is the same here. */
  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    // It would wait forever for a producer that the default limit rejects.
    if (context.getUniqueId().matches(".*IfRevokedTaskDidNotMakeProgress.*#.*"))
      return ConditionEvaluationResult.disabled("needs a higher transaction.max.timeout.ms");
    String name = context.getDisplayName();
    boolean hasLayout = name.contains("Raft-Combined") || name.contains("Raft-Isolated");
    if (hasLayout && isCombined == null) isCombined = name.contains("Raft-Combined");
    boolean isOtherLayout = hasLayout && isCombined != name.contains("Raft-Combined");
    return isOtherLayout || job.skip().contains(context.getUniqueId())
        ? ConditionEvaluationResult.disabled(DUPLICATE)
        : ConditionEvaluationResult.enabled("");
  }

  @Override
  public void interceptTestMethod(
      Invocation<Void> test, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    // That class has its teardown in its tests.
    sandbox.isInTestBody = !job.id().contains("ConsumerTopicCreationTest");
    try {
      test.proceed();
    } finally {
      sandbox.isInTestBody = false;
    }
  }

  @Override
  public void interceptTestTemplateMethod(
      Invocation<Void> test, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    interceptTestMethod(test, method, context);
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (!test.isTest()) return;
    startedMs = System.currentTimeMillis();
    sandbox.real(); // a thread that starts within a test counts as its leak
    Traffic.recent.clear();
    System.err.println("=== " + test.getUniqueId() + " " + test.getDisplayName());
    send("begin", test.getUniqueId());
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    if (!reason.equals(DUPLICATE)) report(test, Map.of("status", "not run", "detail", reason));
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    result.getThrowable().ifPresent(Failures::add);
    Map<String, Object> interruption = sandbox.interruption.getAndSet(null);
    if (interruption != null) {
      report(test, interruption);
    } else if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
      report(test, Map.of("status", "not run"));
    } else if (!Failures.byLine.isEmpty()) {
      for (Object message : Traffic.recent.toArray()) System.err.printf("%.1500s%n", message);
      report(test, Map.of("status", "failed", "lines", Failures.byLine.keySet()));
    } else if (test.isTest()) {
      report(test, Map.of("status", "passed"));
    }
    Failures.byLine.clear();
    if (!test.isTest() || sandbox.isClassWide) return;
    sandbox.close();
    sandbox = new Sandbox();
  }

  private void report(TestIdentifier test, Map<String, Object> fields) {
    Map<String, Object> result = new TreeMap<>(Map.of(
        "id", test.getUniqueId(),
        "profile", job.profile(),
        "alone", job.alone(),
        "lines", List.of(),
        "detail", "%.6000s".formatted(String.join("\n", Failures.byLine.values())),
        "durationMs", System.currentTimeMillis() - startedMs));
    result.putAll(fields);
    send("result", result);
  }
}
