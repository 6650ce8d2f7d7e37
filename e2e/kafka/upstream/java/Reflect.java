package upstream;

/** Reaches what differs between Kafka's releases, since one build serves them all. */
class Reflect {
  static Object get(Object from, String getter) throws Exception {
    return from.getClass().getMethod(getter).invoke(from);
  }

  static Class<?> eitherClass(String name, String otherName) throws Exception {
    try {
      return Class.forName(name);
    } catch (ClassNotFoundException absent) {
      return Class.forName(otherName);
    }
  }
}
