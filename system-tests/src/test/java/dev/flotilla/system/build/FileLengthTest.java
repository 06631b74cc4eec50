package dev.flotilla.system.build;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Limits the length of source files, because a long file rarely has a single responsibility. */
final class FileLengthTest {
  private static final int MAX_LINES = 600;

  /** Matches source files, including scripts without an extension. */
  private static final Pattern CODE =
      Pattern.compile("(.*/)?([a-z-]+|.*\\.(java|proto|[cm]?js|css|html|sh|py|rb|go|lua|c))");

  /** Maps each exempt file to the reason for its exemption. */
  private static final Map<String, String> EXCEPTIONS =
      Map.of(
          "load-balancer/src/main/resources/dev/flotilla/balancer/dashboard/vendor/uPlot.esm.js",
          "an unchanged copy of a library");

  @Test
  void noFileOfCodeIsTooLong() throws IOException {
    Sources sources = new Sources(Path.of(".."));
    Map<String, Long> tooLong = new TreeMap<>();
    for (String file : sources.files()) {
      long lines = CODE.matcher(file).matches() ? sources.read(file).lines().count() : 0;
      if (lines > MAX_LINES) {
        tooLong.put(file, lines);
      }
    }

    assertThat(EXCEPTIONS.keySet()).as("an exception is outdated").isSubsetOf(tooLong.keySet());
    tooLong.keySet().removeAll(EXCEPTIONS.keySet());
    assertThat(tooLong).as("files of more than %d lines; split them", MAX_LINES).isEmpty();
  }
}
