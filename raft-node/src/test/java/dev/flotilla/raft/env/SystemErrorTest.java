package dev.flotilla.raft.env;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests localized system errors. The C library reads its locale only once, so the errors are
 * triggered in a child process.
 */
@EnabledOnOs(OS.LINUX)
final class SystemErrorTest {
  @Test
  void errorsAreRecognizedInGerman(@TempDir Path temp) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                Provoke.class.getName(),
                temp.resolve("absent").toString())
            .redirectErrorStream(true);
    builder.environment().putAll(Map.of("LC_ALL", "C.UTF-8", "LANGUAGE", "de"));
    String output =
        new String(builder.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assumeFalse(output.contains("No space left"), "the C library has no German texts (libc-l10n)");
    assertThat(output).contains("full=true", "absent=true", "absent is full=false");
  }

  static final class Provoke {
    private Provoke() {}

    static void main(String[] arguments) {
      try (FileOutputStream full = new FileOutputStream("/dev/full")) {
        full.write(1);
      } catch (IOException e) {
        System.out.println(e.getMessage() + ": full=" + DiskFullException.isCauseOf(e));
      }
      try {
        new FileInputStream(arguments[0]).close();
      } catch (IOException e) {
        System.out.println("absent=" + SystemError.NO_SUCH_FILE.isIn(e.getMessage()));
        System.out.println("absent is full=" + DiskFullException.isCauseOf(e));
      }
    }
  }
}
