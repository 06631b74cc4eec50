package dev.flotilla.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The start script of an installation, with a {@code java} that prints its arguments. */
final class StartScriptMemoryTest {
  @TempDir private Path home;

  private record Started(int exitCode, List<String> lines) {}

  @BeforeEach
  void install() throws IOException {
    Files.copy(
        Path.of("../flotilla"), home.resolve("flotilla"), StandardCopyOption.COPY_ATTRIBUTES);
    Files.createDirectory(home.resolve("lib"));
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"25\"\n");
    Path java = Files.createDirectory(home.resolve("bin")).resolve("java");
    Files.writeString(java, "#!/bin/sh\nprintf '%s\\n' \"$@\"\n");
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
  }

  /** The rows of the manual's table. */
  @ParameterizedTest
  @CsvSource({
    "node, 512MiB, 128, 64, Serial",
    "node, 1GiB, 256, 256, Serial",
    "node, 4g, 1024, 1024, Serial",
    "node, 16 GB, 4096, 1024, G1",
    "node, 064Gi, 8192, 1024, G1",
    "balancer, 512m, 192, 64, Serial",
    "balancer, 1GiB, 384, 256, Serial",
    "balancer, 4GiB, 1536, 1024, Serial",
    "balancer, 64GiB, 2048, 1024, Serial"
  })
  void theJvmIsSizedFromTheSetting(
      String command, String memory, int heap, int direct, String collector) throws Exception {
    assertThat(start(Map.of(), command, "--memory", memory).lines())
        .contains(
            "-Xmx" + heap + "m",
            "-XX:MaxDirectMemorySize=" + direct + "m",
            "-XX:+Use" + collector + "GC");
  }

  @Test
  void theSmallestNodeUsesNoHugePages() throws Exception {
    assertThat(start(Map.of(), "node", "--memory", "512MiB").lines())
        .contains("-Xmx128m")
        .doesNotContain("-XX:+UseTransparentHugePages");
  }

  @Test
  void theFlagOverridesTheVariable() throws Exception {
    Map<String, String> variable = Map.of("FLOTILLA_MEMORY", "2GiB");
    assertThat(start(variable, "node").lines()).contains("-Dflotilla.memory=2048");
    assertThat(start(variable, "node", "--memory=3GiB").lines()).contains("-Dflotilla.memory=3072");
  }

  @Test
  void theDefaultComesFromTheMachineButALocalClusterStaysSmall() throws Exception {
    assertThat(start(Map.of(), "node").lines())
        .containsAnyOf(
            "-Dflotilla.memory.source=a quarter of the machine",
            "-Dflotilla.memory.source=the container's limit");
    assertThat(start(Map.of("FLOTILLA_SUPERVISED", "1"), "node").lines()).contains("-Xmx256m");
    assertThat(start(Map.of("FLOTILLA_MEMORY", "64GiB"), "up").lines()).contains("-Xmx1g");
  }

  @Test
  void optionsWrittenForASmallHeapDoNotConflictOnALargeMachine() throws Exception {
    Map<String, String> options = Map.of("FLOTILLA_JAVA_OPTS", "-Xmx512m -XX:+UseZGC");
    assertThat(start(options, "node", "--memory", "64GiB").lines())
        .filteredOn(line -> line.matches("-Xm[sx].*|-XX:\\+Use.*GC"))
        .containsOnly("-Xms192m", "-Xmx512m", "-XX:+UseZGC");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"511MiB", "0g", "8", "1.5GiB", "-1GiB", "much", "99999999999999999999GiB"})
  void aWrongSizeIsABadConfiguration(String memory) throws Exception {
    Started started = start(Map.of("FLOTILLA_MEMORY", memory), "node");
    assertThat(started.exitCode()).isEqualTo(78);
    assertThat(started.lines()).singleElement().asString().startsWith("error: memory: expected");
  }

  private Started start(Map<String, String> variables, String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of(home.resolve("flotilla").toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.startsWith("FLOTILLA_"));
    builder.environment().put("JAVA_HOME", home.toString());
    builder.environment().putAll(variables);
    Process process = builder.start();
    List<String> lines =
        new String(process.getInputStream().readAllBytes(), UTF_8).lines().toList();
    return new Started(process.waitFor(), lines);
  }
}
