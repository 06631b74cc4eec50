package dev.flotilla.system.build;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Some modules run several test classes at a time. A class that changes the state of the whole JVM
 * would make the others fail by chance, so it must run alone.
 */
final class IsolationTest {
  private static final Pattern GLOBAL_CHANGE =
      Pattern.compile(
          "System\\.set(In|Out|Err|Property)\\(|(Locale|TimeZone)\\.setDefault\\("
              + "|\\(Logger\\) LoggerFactory|LogFiles\\.(start|stop)\\("
              + "|Fuzzer\\.of\\(|FuzzedMessages\\.");
  private static final Pattern SUPERCLASS = Pattern.compile("Test\\s+extends (\\w+)");
  private static final Pattern STATIC_LIFECYCLE = Pattern.compile("@(Before|After)All\\s+static");
  private static final Pattern RUNS_ALONE = Pattern.compile("(?m)^@(Isolated|Tag\\(\"slow\"\\))");

  @Test
  void aClassThatChangesGlobalStateRunsAlone() throws IOException {
    Sources sources = new Sources(Checkout.ROOT);
    List<String> concurrent = new ArrayList<>();
    List<String> unsafe = new ArrayList<>();
    for (String file : sources.files()) {
      if (file.matches("[^/]+/src/test/java/.*Test\\.java") && runsConcurrently(sources, file)) {
        concurrent.add(file);
        if (GLOBAL_CHANGE.matcher(sources.read(file)).find()) {
          unsafe.add(file);
        }
      }
    }

    assertThat(concurrent).isNotEmpty();
    assertThat(unsafe).as("classes that need @Isolated").isEmpty();
  }

  /** A test class and its subclass may run at the same time, and they share static fields. */
  @Test
  void aClassWithSubclassesHasNoStaticLifecycleMethods() throws IOException {
    Sources sources = new Sources(Checkout.ROOT);
    Set<String> superclasses = new HashSet<>();
    Set<String> withStaticLifecycle = new HashSet<>();
    for (String file : sources.files()) {
      if (file.matches("[^/]+/src/test/java/.*\\.java") && runsConcurrently(sources, file)) {
        String source = sources.read(file);
        SUPERCLASS.matcher(source).results().forEach(match -> superclasses.add(match.group(1)));
        if (STATIC_LIFECYCLE.matcher(source).find()) {
          withStaticLifecycle.add(file.replaceAll(".*/|\\.java", ""));
        }
      }
    }

    assertThat(withStaticLifecycle).isNotEmpty().doesNotContainAnyElementsOf(superclasses);
  }

  private static boolean runsConcurrently(Sources sources, String file) throws IOException {
    String pom = file.substring(0, file.indexOf('/')) + "/pom.xml";
    return sources.read(pom).contains("${concurrent.test.args}")
        && !RUNS_ALONE.matcher(sources.read(file)).find();
  }
}
