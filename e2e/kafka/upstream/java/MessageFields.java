package upstream;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.*;
import java.io.*;
import java.lang.reflect.*;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Message;

/** What the fields of a message name, from the specifications in the client's jar. */
class MessageFields {
  private static final ObjectMapper json =
      new ObjectMapper().enable(JsonParser.Feature.ALLOW_COMMENTS);
  private static final Map<Class<?>, List<Field>> fields = new ConcurrentHashMap<>();
  /** By class and field, the latter in lower case. */
  private static final Map<String, String> entityTypes = new ConcurrentHashMap<>();

  static List<Field> list(Message message) {
    return fields.computeIfAbsent(message.getClass(), MessageFields::load);
  }

  /** Returns an entity type such as `topicName`, or else the field's name. */
  static String classify(Message message, Field field) throws Exception {
    String type = message.getClass().getName();
    String name = field.getName();
    if (type.contains("FindCoordinator") && name.matches("key|coordinatorKeys")) return "groupId";
    if (type.contains("Config") && name.equals("resourceName")) {
      byte resourceType = (byte) Reflect.get(message, "resourceType");
      return switch (ConfigResource.Type.forId(resourceType).name()) {
        case "TOPIC" -> "topicName";
        case "GROUP" -> "groupId";
        case "BROKER", "BROKER_LOGGER" -> "brokerId";
        default -> name;
      };
    }
    if (type.contains("Config") && name.equals("value")
        && "errors.deadletterqueue.topic.name".equals(Reflect.get(message, "name")))
      return "topicName";
    if (name.equals("leaderId") || name.equals("nodeId")) return "brokerId";
    return entityTypes.getOrDefault(type + "." + name.toLowerCase(), name);
  }

  private static List<Field> load(Class<?> type) {
    if (type.getEnclosingClass() == null) {
      String file = "/common/message/" + type.getSimpleName().replaceAll("Data$", ".json");
      try (InputStream specification = type.getResourceAsStream(file)) {
        learn(type.getName(), type.getName(), json.readTree(specification));
      } catch (IOException error) {
        throw new UncheckedIOException(error);
      }
    }
    List<Field> found = Arrays.stream(type.getDeclaredFields())
        .filter(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.PRIVATE)) == 0)
        .toList();
    found.forEach(field -> field.setAccessible(true));
    return found;
  }

  private static void learn(String message, String owner, JsonNode struct) {
    for (JsonNode field : struct.path("fields")) {
      String key = owner + "." + field.get("name").asText().toLowerCase();
      if (field.has("entityType")) entityTypes.put(key, field.get("entityType").asText());
      learn(message, message + "$" + field.get("type").asText().replace("[]", ""), field);
    }
    for (JsonNode common : struct.path("commonStructs"))
      learn(message, message + "$" + common.get("name").asText(), common);
  }
}
