package upstream;

import static upstream.Worker.job;
import static upstream.Worker.sandbox;

import java.lang.reflect.Field;
import java.util.*;
import java.util.regex.Pattern;
import org.apache.kafka.common.protocol.Message;

/**
 * Gives each test its own topics, groups and transactional ids in a shared cluster, and the
 * cluster id, host name and broker ids that its harness has chosen.
 */
enum Renamer {
  OUTGOING,
  INCOMING;

  private static final Pattern HIDDEN =
      Pattern.compile("z\\d{7}z-.*|__(consumer_offsets|transaction_state|share_group_state)");
  /** Higher ids name no broker, and stay as they are. */
  private static final int BROKER_ID_MAX = 100;
  private static volatile String realClusterId;

  /** Changes a message in place. Returns null for what the test must not see. */
  Object convert(Object value, String kind) throws Exception {
    if (value instanceof Message message) return convertFields(message);
    if (value instanceof Collection<?> items && !items.isEmpty()) return convertAll(items, kind);
    if (value instanceof Integer id && kind.equals("brokerId")) return renumber(id);
    if (!(value instanceof String text) || text.isBlank()) return value;
    if (kind.equals("brokerId"))
      return text.matches("\\d{1,3}") ? String.valueOf(renumber(Integer.parseInt(text))) : text;
    return this == OUTGOING ? toCluster(text, kind) : toTest(text, kind);
  }

  private Message convertFields(Message message) throws Exception {
    boolean isHidden = false;
    for (Field field : MessageFields.list(message)) {
      Object value = field.get(message);
      if (value == null) continue;
      Object converted = convert(value, MessageFields.classify(message, field));
      if (converted == null) isHidden = true;
      else field.set(message, converted);
    }
    return isHidden ? null : message;
  }

  @SuppressWarnings("unchecked") // Reflection erases generic types.
  private Object convertAll(Collection<?> items, String kind) throws Exception {
    Object[] before = items.toArray();
    var kept = items instanceof List ? new ArrayList<>() : (Collection<Object>) items;
    // Kafka's hash collections link their elements, and clear() would leave them linked.
    kept.removeIf(item -> true);
    for (Object item : before) {
      Object converted = convert(item, kind);
      if (converted != null) kept.add(converted);
    }
    return kept;
  }

  /** Tests count brokers from 0, and the cluster from 1. */
  private int renumber(int id) {
    int other = this == OUTGOING ? id + 1 : id - 1;
    return Math.min(id, other) >= 0 && Math.max(id, other) <= BROKER_ID_MAX ? other : id;
  }

  private static String toCluster(String text, String kind) {
    if (text.equals("__cluster_metadata")) return text;
    String prefix = sandbox.prefix;
    return switch (kind) {
      case "clusterId" -> text.equals(sandbox.clusterId) ? realClusterId : text;
      case "groupId", "transactionalId" -> prefix + text;
      case "topicName" -> job.alone() && !HIDDEN.matcher(text).matches() ? text : prefix + text;
      case "subscribedTopicRegex" -> job.alone() ? text : prefixPattern(text);
      case "transactionalIdPattern" -> prefixPattern(text);
      default -> text;
    };
  }

  private static String prefixPattern(String pattern) {
    return sandbox.prefix + "(?:" + pattern.replaceAll("^\\^", "") + ")";
  }

  private static String toTest(String text, String kind) {
    if (kind.equals("clusterId")) {
      realClusterId = text;
      return Objects.requireNonNullElse(sandbox.clusterId, text);
    }
    if (kind.equals("host") && text.equals("127.0.0.1")) return "localhost";
    if (!text.contains(sandbox.prefix)) return HIDDEN.matcher(text).matches() ? null : text;
    String bare = text.replace(sandbox.prefix, "");
    return kind.equals("subscribedTopicRegex") ? bare.replaceAll("^\\(\\?:|\\)$", "") : bare;
  }
}
