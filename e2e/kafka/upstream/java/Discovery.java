package upstream;

import java.io.File;
import java.util.*;
import java.util.regex.Pattern;
import java.util.zip.ZipFile;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.LauncherFactory;

/** Prints JUnit's ids of the test methods in the classes that match a pattern. */
public class Discovery {
  public static void main(String[] args) throws Exception {
    Launcher launcher = LauncherFactory.create();
    for (String name : findClasses(Pattern.compile(args[0]))) {
      if (name.contains(".streams.")) { // the tests of such a class share their topics
        System.out.println("[engine:junit-jupiter]/[class:" + name + "]");
        continue;
      }
      TestPlan plan = launcher.discover(Worker.request(DiscoverySelectors.selectClass(name)));
      for (TestIdentifier root : plan.getRoots())
        for (TestIdentifier test : plan.getDescendants(root))
          if (test.getSource().orElse(null) instanceof MethodSource method && needsCluster(method))
            System.out.println(test.getUniqueId());
    }
  }

  /** The classes of the tools also have unit tests. */
  private static boolean needsCluster(MethodSource method) {
    return !method.getClassName().contains(".tools.")
        || Arrays.toString(method.getJavaMethod().getAnnotations()).contains(".Cluster");
  }

  private static Set<String> findClasses(Pattern pattern) throws Exception {
    Set<String> names = new TreeSet<>();
    for (String file : System.getProperty("java.class.path").split(File.pathSeparator)) {
      if (!file.endsWith("-test.jar")) continue;
      try (ZipFile jar = new ZipFile(file)) {
        jar.stream()
            .map(entry -> entry.getName().replace(".class", "").replace('/', '.'))
            .filter(name -> !name.contains("$") && pattern.matcher(name).find())
            .forEach(names::add);
      }
    }
    return names;
  }
}
