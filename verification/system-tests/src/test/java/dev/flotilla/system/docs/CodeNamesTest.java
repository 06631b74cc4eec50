package dev.flotilla.system.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that Java file names are unique, and that the types named in the contributor documentation
 * exist.
 */
final class CodeNamesTest {
  private static final Path ROOT = Checkout.ROOT;
  private static final List<String> PAGES = List.of("architecture", "hazards", "verification");

  /** A type in mixed case, and a member of it: {@code Fault.Kind}, {@code QuorumTest.h6…}. */
  private static final Pattern NAMED =
      Pattern.compile("`([A-Z]\\w*[a-z]\\w*)(?:\\.(\\w+))?(?:\\([^`)]*\\))?`");

  private static final Pattern DECLARED =
      Pattern.compile("\\b(?:class|interface|record|enum) (\\w+)");

  @Test
  void everyTypeAndEveryTestExists() throws IOException {
    Map<String, String> sources = sources();
    List<String> missing = new ArrayList<>();
    int checked = 0;
    for (String page : PAGES) {
      Matcher named =
          NAMED.matcher(Files.readString(ROOT.resolve("docs/internals/" + page + ".md")));
      while (named.find()) {
        checked++;
        String member = named.group(2);
        String source = sources.getOrDefault(named.group(1), "");
        if (source.isEmpty() || member != null && !source.contains(" " + member)) {
          missing.add(page + ": " + named.group());
        }
      }
    }
    assertThat(missing).isEmpty();
    assertThat(checked).isGreaterThan(150);
  }

  @Test
  void noTwoFilesHaveTheSameName() throws IOException {
    assertThat(javaFiles())
        .extracting(file -> file.getFileName().toString())
        .filteredOn(name -> !name.equals("package-info.java"))
        .doesNotHaveDuplicates();
  }

  /** The file that declares each type. */
  private static Map<String, String> sources() throws IOException {
    Map<String, String> sources = new HashMap<>();
    List<Path> files =
        new ArrayList<>(javaFilesIn(ROOT.resolve("verification/simulation/history")));
    files.addAll(javaFiles());
    for (Path file : files) {
      String text = Files.readString(file);
      DECLARED.matcher(text).results().forEach(type -> sources.put(type.group(1), text));
    }
    return sources;
  }

  private static List<Path> javaFiles() throws IOException {
    List<Path> modules;
    try (Stream<Path> folders = Checkout.modules()) {
      modules = folders.map(each -> each.resolve("src")).filter(Files::exists).toList();
    }
    List<Path> found = new ArrayList<>();
    for (Path module : modules) {
      found.addAll(javaFilesIn(module));
    }
    return found;
  }

  private static List<Path> javaFilesIn(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files.filter(path -> path.toString().endsWith(".java")).toList();
    }
  }
}
