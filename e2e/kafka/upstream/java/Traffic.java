package upstream;

import static upstream.Worker.sandbox;

import java.util.*;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.Message;

/** Sees every request and response of the JVM. */
public class Traffic {
  /** Logged after a failure. */
  static final Queue<Message> recent = new LinkedBlockingQueue<>(200);

  public static short capVersion(short apiKey, short latest) {
    return (short) Math.min(latest, Integer.getInteger("maxVersion." + apiKey, latest));
  }

  /** Returns what is sent instead. */
  public static Message sending(Message request) throws Exception {
    String api = request.getClass().getSimpleName();
    if (!api.endsWith("RequestData")) return request;
    // OffsetDelete compares its topics with those in the members' opaque subscriptions.
    if (api.matches("(OffsetDelete|.*ClientQuotas|.*ScramCredentials).*")) sandbox.requireAlone();
    if (api.contains("AlterConfigs")) noteConfigs(request);
    if (api.matches("(Consumer|Share)GroupHeartbeat.*")) {
      String group = (String) Reflect.get(request, "groupId");
      sandbox.configureGroup(group, api.startsWith("Share") ? "share" : "consumer");
    }
    remember(request);
    return (Message) Renamer.OUTGOING.convert(request.duplicate(), "");
  }

  public static void received(Message response) throws Exception {
    if (response instanceof ApiVersionsResponseData versions) {
      var feature = versions.finalizedFeatures().find("transaction.version");
      short level = sandbox.transactionVersion;
      if (feature != null && level < feature.maxVersionLevel())
        feature.setMinVersionLevel(level).setMaxVersionLevel(level);
      return;
    }
    Renamer.INCOMING.convert(response, "");
    remember(response);
  }

  private static void noteConfigs(Message request) throws Exception {
    for (Object resource : (Collection<?>) Reflect.get(request, "resources")) {
      if ((byte) Reflect.get(resource, "resourceType") == ConfigResource.Type.BROKER.id())
        sandbox.requireAlone();
      Object owner = Reflect.get(resource, "resourceName");
      for (Object config : (Collection<?>) Reflect.get(resource, "configs"))
        sandbox.configured.add(Arrays.asList(owner, Reflect.get(config, "name")));
    }
  }

  private static void remember(Message message) {
    if (message instanceof ApiVersionsRequestData) return;
    if (Thread.currentThread().getName().endsWith(RealCluster.CLIENT_ID)) return;
    while (!recent.offer(message)) recent.poll();
  }
}
