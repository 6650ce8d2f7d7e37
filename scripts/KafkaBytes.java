import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Prints messages as Kafka's own code writes them, with a value in every field: one line for each
 * message and version that the arguments name. scripts/kafkaMessages.ts runs it.
 */
public class KafkaBytes {
  private static final Pattern REFUSED = Pattern.compile("non-default (\\w+) at version");
  /** `next` and `prev` belong to the collections that have a message. */
  private final Set<String> leftOut = new HashSet<>(Set.of("next", "prev"));
  private int next = 1;

  public static void main(String[] names) throws Exception {
    for (ApiMessageType type : ApiMessageType.values()) {
      if (!List.of(names).contains(type.name)) continue;
      for (short v = type.lowestSupportedVersion(); v <= type.highestSupportedVersion(true); v++) {
        print(type.name + " request " + v, type.newRequest(), v);
        print(type.name + " response " + v, type.newResponse(), v);
      }
    }
  }

  private static void print(String name, ApiMessage empty, short version) throws Exception {
    KafkaBytes filler = new KafkaBytes();
    while (true) {
      ApiMessage message = empty.getClass().getDeclaredConstructor().newInstance();
      filler.next = 1;
      filler.fill(message);
      try {
        byte[] bytes = MessageUtil.toByteBufferAccessor(message, version).buffer().array();
        System.out.println(name + " " + HexFormat.of().formatHex(bytes));
        return;
      } catch (UnsupportedVersionException refusal) {
        // This version does not have the field, and may not leave it out silently.
        Matcher field = REFUSED.matcher(refusal.getMessage());
        if (!field.find() || !filler.leftOut.add(field.group(1))) throw refusal;
      }
    }
  }

  private void fill(Object message) throws Exception {
    for (Field field : message.getClass().getDeclaredFields()) {
      if (leftOut.contains(field.getName())) continue;
      for (Method setter : message.getClass().getDeclaredMethods()) {
        if (!setter.getName().equals("set" + capital(field.getName()))) continue;
        // Some ports are unsigned 16-bit numbers.
        setter.invoke(message, field.getName().equals("port") ? 40000 + next++ : value(field));
      }
    }
  }

  private static String capital(String name) {
    return Character.toUpperCase(name.charAt(0)) + name.substring(1);
  }

  private Object value(Field field) throws Exception {
    Class<?> type = field.getType();
    if (!Collection.class.isAssignableFrom(type)) return value(type);
    if (type == List.class) {
      Class<?> item =
          (Class<?>) ((ParameterizedType) field.getGenericType()).getActualTypeArguments()[0];
      return new ArrayList<>(List.of(value(item), value(item)));
    }
    Class<?> item =
        (Class<?>) ((ParameterizedType) type.getGenericSuperclass()).getActualTypeArguments()[0];
    @SuppressWarnings("unchecked")
    Collection<Object> items = (Collection<Object>) type.getDeclaredConstructor().newInstance();
    items.add(value(item));
    return items;
  }

  private Object value(Class<?> type) throws Exception {
    int number = next++;
    if (type == boolean.class) return true;
    if (type == byte.class || type == Byte.class) return (byte) number;
    if (type == short.class || type == Short.class) return (short) (number + 256);
    if (type == int.class || type == Integer.class) return number + 65536;
    if (type == long.class || type == Long.class) return number + (1L << 33);
    if (type == double.class) return number + 0.1;
    if (type == String.class) return "text" + number;
    if (type == Uuid.class) return new Uuid(number, number);
    if (type == byte[].class) return new byte[] {(byte) number};
    if (type.isAssignableFrom(MemoryRecords.class)) {
      return MemoryRecords.readableRecords(ByteBuffer.wrap(new byte[] {1, 2, (byte) number}));
    }
    Object nested = type.getDeclaredConstructor().newInstance();
    fill(nested);
    return nested;
  }
}
