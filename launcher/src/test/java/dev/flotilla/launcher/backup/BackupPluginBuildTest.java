package dev.flotilla.launcher.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the start script of a checkout with stubs for {@code mvn} and {@code java}. */
final class BackupPluginBuildTest {
  private static final String MAVEN =
      """
      #!/bin/sh
      while [ "$1" != -pl ]; do shift; done
      echo "$2" >>built
      mkdir -p "$2/target/quick/flotilla/lib"
      touch "$2/target/quick/flotilla/lib/flotilla-${2##*/}-1.jar"
      """;

  @TempDir Path root;

  @BeforeEach
  void checkOut() throws IOException {
    Files.copy(
        Path.of("../flotilla"), root.resolve("flotilla"), StandardCopyOption.COPY_ATTRIBUTES);
    Files.copy(
        Path.of("build.sh"), Files.createDirectory(root.resolve("launcher")).resolve("build.sh"));
    Files.writeString(root.resolve("release"), "JAVA_VERSION=\"25\"\n");
    Path bin = Files.createDirectory(root.resolve("bin"));
    Files.writeString(bin.resolve("java"), "#!/bin/sh\nprintf '%s\\n' \"$@\"\n")
        .toFile()
        .setExecutable(true);
    Files.createFile(bin.resolve("javac")).toFile().setExecutable(true);
    Files.writeString(bin.resolve("mvn"), MAVEN).toFile().setExecutable(true);
  }

  private List<String> start(String arguments) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder((root.resolve("flotilla") + " " + arguments).split(" "));
    builder.environment().keySet().removeIf(name -> name.startsWith("FLOTILLA_"));
    builder.environment().put("JAVA_HOME", root.toString());
    builder.environment().put("PATH", root.resolve("bin") + ":" + System.getenv("PATH"));
    Process process = builder.redirectErrorStream(true).start();
    List<String> lines = process.inputReader(UTF_8).lines().toList();
    assertThat(process.waitFor()).as("%s", lines).isZero();
    return lines;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "backup key create k",
        "backup list s3://b",
        "restore b --key k",
        "up --restore=b --key=k"
      })
  void thePluginsAreBuiltOnceWhenACommandNeedsThemAndAreOnNoClassPath(String command)
      throws Exception {
    for (String other : List.of("up", "set s3://b --key", "backup create folder")) {
      start(other);
    }
    assertThat(root.resolve("built")).hasContent("launcher");
    start(command);
    assertThat(start(command))
        .containsSequence("-cp", root.toRealPath() + "/launcher/target/flotilla/lib/*");
    assertThat(root.resolve("built")).hasContent("launcher\ntools/backup-plugins");
  }

  @Test
  void jarsOfTwoVersionsAreNeverRunTogether() throws Exception {
    start("status");
    Path lib = root.resolve("launcher/target/flotilla/lib");
    Files.createFile(lib.resolve("flotilla-launcher-0.jar"));

    start("status");

    assertThat(lib.toFile().list()).containsExactly("flotilla-launcher-1.jar");
  }

  @ParameterizedTest
  @CsvSource({
    "bench, bench, bench.BenchMain",
    "simulate, verification/simulation, simulation.SimulateCommand"
  })
  void aCheckoutToolRunsWithItsOwnJarsAndWithoutTheCommandNameAsArgument(
      String command, String module, String mainClass) throws Exception {
    assertThat(start(command + " --help"))
        .endsWith(
            root.toRealPath() + "/" + module + "/target/flotilla/lib/*",
            "dev.flotilla." + mainClass,
            "--help");
    assertThat(root.resolve("built")).hasContent(module);
  }

  @Test
  void anInstallationUsesThePluginsInLibBackupWithoutABuild() throws Exception {
    Path lib = Files.createDirectory(root.resolve("lib")).toRealPath();
    assertThat(start("backup list s3://b")).contains("-Dflotilla.backupPlugins=" + lib + "/backup");
    assertThat(root.resolve("built")).doesNotExist();
  }
}
