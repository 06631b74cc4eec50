package dev.flotilla.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.InstalledScript.Started;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A real JVM starts with the script's options and the user's, and prints what it has chosen. */
@Tag("slow")
final class StartScriptOptionsTest {
  private static final Path JAVA = Path.of(System.getProperty("java.home"), "bin", "java");

  @TempDir private Path home;
  private InstalledScript script;

  @BeforeEach
  void install() throws IOException {
    script = InstalledScript.in(home);
    script.program(
        "bin/java",
        """
        #!/usr/bin/env bash
        options=()
        while (($# > 0)) && [[ "$1" != -cp ]]; do options+=("$1"); shift; done
        exec '%s' "${options[@]}" -XX:+PrintCommandLineFlags -version
        """
            .formatted(JAVA));
    // The JVM ignores caches that it cannot read.
    script.file("up.aot", "a cache");
    script.file("command.jsa", "a cache");
    script.file("options", "# -XX:+UseZGC was slower\n\"-XX:+UseG1GC\"\n-Xmx64m");
  }

  private List<String> flags(String variables, String command) throws Exception {
    Started started = script.start(parse(variables), command.split(" ", -1));
    assertThat(started.exitCode()).as("%s", started.lines()).isZero();
    return List.of(String.join(" ", started.lines()).split(" ", -1));
  }

  private static Map<String, String> parse(String variables) {
    Map<String, String> parsed = new HashMap<>(Map.of("FLOTILLA_MEMORY", "1GiB"));
    for (String variable : variables.split(";", -1)) {
      String[] parts = variable.strip().split("=", 2);
      parsed.put(parts[0], parts[1]);
    }
    return parsed;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          FLOTILLA_JAVA_OPTS=-XX:+UseG1GC                                   | backup list    | G1       | 288
          FLOTILLA_JAVA_OPTS=-XX:+UseG1GC                                   | status         | G1       | 128
          FLOTILLA_JAVA_OPTS=-XX:+UseSerialGC -Xmx512m                      | up             | Serial   | 512
          FLOTILLA_JAVA_OPTS=@options                                       | restore        | G1       | 64
          JAVA_TOOL_OPTIONS=-XX:+UseParallelGC                              | node           | Parallel | 256
          JDK_JAVA_OPTIONS=-XX:+UseG1GC                                     | up --processes | G1       | 128
          _JAVA_OPTIONS=-XX:+UseG1GC -Xmx32M                                | recover        | G1       | 32
          JAVA_TOOL_OPTIONS=-XX:+UseG1GC; FLOTILLA_JAVA_OPTS=-XX:+UseParallelGC | balancer   | Parallel | 384
          FLOTILLA_JAVA_OPTS=-XX:MaxHeapSize=134217728                      | node           | Serial   | 128
          FLOTILLA_JAVA_OPTS=-Xms1g                                         | import         | Serial   | 1024
          JAVA_TOOL_OPTIONS=-Xms1g -Xmx2g -Xmn512m                          | get            | Serial   | 128
          JAVA_TOOL_OPTIONS=-Xshare:off                                     | node           | Serial   | 256
          JDK_JAVA_OPTIONS=-XX:AOTCache=other.aot                           | status         | Serial   | 128
          """)
  void aCommandStartsWithTheUsersOptions(
      String variables, String command, String collector, long heap) throws Exception {
    assertThat(flags(variables, command))
        .contains("-XX:MaxHeapSize=" + (heap << 20), "-XX:+Use" + collector + "GC");
  }

  @Test
  void onlyASingleBackupOrExportCompilesLessAndItsJvmSaysNothingAboutThat() throws Exception {
    String threshold = "-XX:Tier4InvocationThreshold=100000";
    assertThat(flags("FLOTILLA_JAVA_OPTS=", "backup create target"))
        .contains(threshold)
        .doesNotContain("CompileCommand:");
    assertThat(flags("FLOTILLA_JAVA_OPTS=", "export"))
        .contains(threshold)
        .doesNotContain("CompileCommand:");
    assertThat(flags("FLOTILLA_JAVA_OPTS=", "backup run target")).doesNotContain(threshold);
    assertThat(flags("FLOTILLA_JAVA_OPTS=", "restore target")).doesNotContain(threshold);
  }

  /** Machine code in the AOT cache would be specific to the CPU that created it. */
  @ParameterizedTest
  @ValueSource(strings = {"FLOTILLA_START_CACHE=", "FLOTILLA_START_CACHE=none"})
  void noMachineCodeIsReadFromAStartCacheOrWrittenIntoOne(String variables) throws Exception {
    assertThat(flags(variables, "node")).contains("-XX:-AOTAdapterCaching");
  }

  @Test
  void aJavaThatChecksTheProcessorItselfNeedNotKnowThatOption() throws Exception {
    script.file("release", "JAVA_VERSION=\"27.0.1\"\n");
    assertThat(flags("FLOTILLA_PREPARED=1", "node")).doesNotContain("-XX:-AOTAdapterCaching");
  }

  @Test
  void aJavaWithoutAReleaseFileIsFoundAlthoughItFirstNamesItsOptions() throws Exception {
    Files.delete(home.resolve("release"));
    assertThat(flags("JAVA_TOOL_OPTIONS=-Dany", "status")).contains("-XX:+PrintCommandLineFlags");
  }

  /** The JVM's default forces a full collection once 36 MiB of code are compiled. */
  @ParameterizedTest
  @CsvSource({"node", "balancer", "up"})
  void compilingForcesNoCollectionInAServer(String command) throws Exception {
    assertThat(flags("FLOTILLA_MEMORY=1GiB", command))
        .anyMatch(flag -> flag.startsWith("-XX:SweeperThreshold=40"));
  }

  @ParameterizedTest
  @CsvSource({
    "MAVEN_OPTS=, -XX:+UseParallelGC",
    "MAVEN_OPTS=-XX:+UseG1GC, -XX:+UseG1GC",
    "JAVA_TOOL_OPTIONS=-XX:+UseSerialGC, -XX:+UseSerialGC",
    "MAVEN_OPTS=-Xmx200m, -XX:+UseParallelGC"
  })
  void theFirstBuildStarts(String variables, String collector) throws Exception {
    Files.delete(home.resolve("lib"));
    script.file("launcher/build.sh", Files.readString(Path.of("build.sh")));
    script.program("bin/javac", "");
    script.program("bin/mvn", "#!/bin/sh\nexec java $MAVEN_OPTS\n");

    script.start(parse(variables), "status");

    assertThat(home.resolve("launcher/target/flotilla-build.log"))
        .content()
        .contains(collector, "Runtime Environment")
        .doesNotContain("[warning]");
  }

  @Test
  void aScriptWithoutItsJarsSaysSo() throws Exception {
    Files.delete(home.resolve("lib"));

    InstalledScript.Started started = script.start(Map.of(), "status");

    assertThat(started.exitCode()).isEqualTo(78);
    assertThat(started.lines()).singleElement().asString().contains("/lib is missing");
  }

  /**
   * Forked tools inherit JAVA_TOOL_OPTIONS, and a JVM does not start if two garbage collectors are
   * selected.
   */
  @Test
  void theToolsThatTheBuildForksGetNoCollector() throws IOException {
    assertThat(Files.readAllLines(Path.of("..", "pom.xml")))
        .noneMatch(line -> line.matches(".*-J-XX:\\+Use\\w+GC.*"));
  }
}
