package upstream;

import java.util.*;
import java.util.concurrent.ConcurrentSkipListMap;

/** Collects where the current test fails. */
public class Failures {
  private static final int CONTEXT_CHARACTERS = 60;
  static final Map<Integer, String> byLine = new ConcurrentSkipListMap<>();

  /**
   * Lets the long tests continue after a failed assertEquals, so that a known difference does not
   * hide the rest. They still fail. Returns false if the assertion must throw.
   */
  public static boolean postpone(Object expected, Object actual) {
    Throwable here = new Throwable();
    String stack = Arrays.toString(here.getStackTrace());
    if (!stack.matches(".*(Request|Migration|AdminIntegration)Test.*")
        || stack.matches(".*(retry|waitFor|waitUntil|tryUntil).*")) return false;
    String wanted = String.valueOf(expected);
    String found = String.valueOf(actual);
    int mismatch = Arrays.mismatch(wanted.toCharArray(), found.toCharArray());
    int from = Math.max(0, mismatch - CONTEXT_CHARACTERS);
    byLine.putIfAbsent(findLine(here),
        "expected %.200s, got %.200s".formatted(wanted.substring(from), found.substring(from)));
    return true;
  }

  static void add(Throwable thrown) {
    StringJoiner causes = new StringJoiner("; ");
    for (Throwable cause = thrown; cause != null; cause = cause.getCause())
      causes.add(cause.getClass().getSimpleName() + ": " + cause.getMessage());
    byLine.merge(findLine(thrown), causes.toString(), (first, next) -> first + "; " + next);
    thrown.printStackTrace();
  }

  /** The innermost line in a test method or one of its lambdas; 0 if there is none. */
  private static int findLine(Throwable thrown) {
    return Arrays.stream(thrown.getStackTrace())
        .filter(frame -> frame.getClassName().endsWith("Test"))
        .filter(frame -> frame.getMethodName().matches("(.*\\$)?(test|should).*"))
        .map(StackTraceElement::getLineNumber)
        .findFirst()
        .orElse(0);
  }
}
