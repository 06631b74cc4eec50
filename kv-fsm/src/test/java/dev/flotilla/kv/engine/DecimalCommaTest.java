package dev.flotilla.kv.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * RocksDB formats numbers in the C library's locale, so testing another locale requires a new
 * process.
 */
final class DecimalCommaTest {
  private static final Path LOCALEDEF = Path.of("/usr/bin/localedef");

  @TempDir private Path temp;

  @Test
  @Timeout(120)
  void spaceIsReclaimedInALocaleWithADecimalComma() throws Exception {
    assumeTrue(Files.isExecutable(LOCALEDEF), "glibc's localedef is needed");
    Path source =
        Files.writeString(
            temp.resolve("source"),
            """
            LC_NUMERIC
            decimal_point ","
            thousands_sep "."
            grouping 3
            END LC_NUMERIC
            """);
    Path locale = temp.resolve("comma");
    // localedef warns about the missing categories and exits with 1.
    new ProcessBuilder(LOCALEDEF.toString(), "-c", "-i", source.toString(), locale.toString())
        .redirectError(ProcessBuilder.Redirect.DISCARD)
        .start()
        .waitFor();
    assumeTrue(Files.exists(locale.resolve("LC_NUMERIC")), "the package locales is needed");

    ProcessBuilder java =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--enable-native-access=ALL-UNNAMED",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            Reclaim.class.getName(),
            temp.toString());
    java.environment().keySet().removeIf(name -> name.startsWith("LC_") || name.equals("LANG"));
    java.environment().put("LOCPATH", temp.toString());
    java.environment().put("LC_NUMERIC", "comma");
    Process process = java.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  static final class Reclaim {
    private Reclaim() {}

    static void main(String[] arguments) throws IOException {
      try (RocksDbResources resources = new RocksDbResources();
          RocksDbEngine _ = new RocksDbEngine(Path.of(arguments[0]), "state", resources)) {
        resources.reclaimSpace();
      }
    }
  }
}
