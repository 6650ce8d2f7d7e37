import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Arrays;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs Kafka's tools in one JVM, which starts once and stays warm. Each line of the input has the
 * class of a tool and its arguments, separated by tabs. The output of each ends with the line
 * "driver: done" or "driver: failed: WHY".
 */
public class KafkaDriver {
  private static volatile Throwable failure;

  public static void main(String[] args) throws Exception {
    Exit.setExitProcedure((code, message) -> {
      if (code != 0) failure = new Exception("exit code " + code + ": " + message);
    });
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split("\t");
      failure = null;
      try {
        run(words[0], Arrays.copyOfRange(words, 1, words.length));
      } catch (Throwable error) {
        failure = error.getCause() == null ? error : error.getCause();
      }
      String outcome = failure == null ? "done" : "failed: " + failure;
      System.out.println("\ndriver: " + outcome.replace('\n', ' '));
    }
    System.exit(0);
  }

  private static void run(String name, String[] args) throws Exception {
    Class.forName(name).getMethod("main", String[].class).invoke(null, (Object) args);
  }
}
