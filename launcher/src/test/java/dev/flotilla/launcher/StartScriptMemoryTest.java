package dev.flotilla.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.OperatingSystemMXBean;
import dev.flotilla.common.text.InvalidValueException;
import dev.flotilla.common.text.Sizes;
import dev.flotilla.launcher.InstalledScript.Started;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How the start script sizes a JVM. */
final class StartScriptMemoryTest {
  @TempDir private Path home;

  private InstalledScript script;

  @BeforeEach
  void install() throws IOException {
    script = InstalledScript.in(home);
  }

  /** The rows of the manual's table. */
  @ParameterizedTest
  @CsvSource({
    "node, 512MiB, 128, 64, Serial",
    "node, 1GiB, 256, 256, Serial",
    "node, 2GiB, 512, 512, Serial",
    "node, 4g, 1024, 1024, G1",
    "node, 16 GB, 4096, 1024, G1",
    "node, 064Gi, 8192, 1024, G1",
    "balancer, 512m, 192, 128, Serial",
    "balancer, 1GiB, 384, 256, G1",
    "balancer, 4GiB, 1536, 1024, G1",
    "balancer, 64GiB, 2048, 1024, G1"
  })
  void theJvmIsSizedFromTheSetting(
      String command, String memory, int heap, int direct, String collector) throws Exception {
    assertThat(script.start(Map.of(), command, "--memory", memory).lines())
        .contains(
            "-Xmx" + heap + "m",
            "-XX:MaxDirectMemorySize=" + direct + "m",
            "-XX:+Use" + collector + "GC");
  }

  @Test
  void theSmallestNodeUsesNoHugePages() throws Exception {
    assertThat(script.start(Map.of(), "node", "--memory", "512MiB").lines())
        .contains("-Xmx128m")
        .doesNotContain("-XX:+UseTransparentHugePages");
  }

  @Test
  void theSingleClusterHasASmallHeapAndSmallerCaches() throws Exception {
    assertThat(script.start(Map.of(), "up", "--single").lines())
        .contains("-Xmx256m", "-Dflotilla.memory.caches=32")
        .doesNotContain("-XX:+UseTransparentHugePages");
  }

  @ParameterizedTest
  @CsvSource({"512MiB, 192, 128", "1GiB, 512, 256", "2GiB, 1024, 512", "64GiB, 10240, 1024"})
  void upSizesTheJvmFromTheMemoryVariable(String memory, int heap, int direct) throws Exception {
    for (String flag : List.of("--fresh", "--single")) {
      assertThat(script.start(Map.of("FLOTILLA_MEMORY", memory), "up", flag).lines())
          .filteredOn(line -> line.matches("-Xmx.*|-XX:MaxDirect.*|warning.*"))
          .containsExactly("-Xmx" + heap + "m", "-XX:MaxDirectMemorySize=" + direct + "m");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"256MiB", "plenty"})
  void upRefusesAnUnusableMemoryVariable(String memory) throws Exception {
    Started started = script.start(Map.of("FLOTILLA_MEMORY", memory), "up");

    assertThat(started.exitCode()).isEqualTo(78);
    assertThat(started.lines()).singleElement().asString().contains("error: memory", memory);
  }

  @ParameterizedTest
  @ValueSource(strings = {"up", "node", "balancer"})
  void aServerThatRunsOutOfMemorySaysSoInItsLog(String command) throws Exception {
    Path log = script.file("logs/my data/elsewhere/n1.log", "");
    Path rocksDbLog = script.file("logs/my data/n1/000004.log", "");
    script.program(
        "bin/java",
        """
        #!/usr/bin/env bash
        exec 3>>"$LOG" 4>>"${LOG%%.log}.audit.jsonl" 5>>"$ROCKSDB_LOG"
        for option; do [[ "$option" != -XX:*OutOfMemoryError* ]] || options+=("$option"); done
        exec "$REAL_JAVA" "${options[@]}" -Xmx16m -cp "$CLASSES" '%s'
        """
            .formatted(ExhaustHeap.class.getName()));

    Started started =
        script.start(
            Map.of(
                "LOG", log.toString(),
                "ROCKSDB_LOG", rocksDbLog.toString(),
                "REAL_JAVA", System.getProperty("java.home") + "/bin/java",
                "CLASSES", Path.of("target/test-classes").toAbsolutePath().toString()),
            command);

    assertThat(started.exitCode()).isEqualTo(3);
    assertThat(log).content().contains(" ERROR ", "event=out-of-memory", "FLOTILLA_MEMORY");
    assertThat(rocksDbLog).isEmptyFile();
  }

  static final class ExhaustHeap {
    static void main() {
      System.out.println(new byte[32 << 20].length);
    }
  }

  @Test
  void theFlagOverridesTheVariable() throws Exception {
    Map<String, String> variable = Map.of("FLOTILLA_MEMORY", "2GiB");
    assertThat(script.start(variable, "node").lines()).contains("-Dflotilla.memory=2048");
    assertThat(script.start(variable, "node", "--memory=3GiB").lines())
        .contains("-Dflotilla.memory=3072");
  }

  @Test
  void theDefaultComesFromTheMachineButALocalClusterStaysSmall() throws Exception {
    assertThat(script.start(Map.of(), "node").lines())
        .containsAnyOf(
            "-Dflotilla.memory.source=a quarter of the machine",
            "-Dflotilla.memory.source=the container's limit");
    assertThat(script.start(Map.of("FLOTILLA_SUPERVISED", "1"), "node").lines())
        .contains("-Xmx256m");
    assertThat(script.start(Map.of(), "up").lines()).contains("-Xmx1g");
  }

  @Test
  void optionsWrittenForASmallHeapDoNotConflictOnALargeMachine() throws Exception {
    Map<String, String> options = Map.of("FLOTILLA_JAVA_OPTS", "-Xmx512m -XX:+UseZGC");
    assertThat(script.start(options, "node", "--memory", "64GiB").lines())
        .filteredOn(line -> line.matches("-Xm[sx].*|-XX:\\+Use.*GC"))
        .containsOnly("-Xms256m", "-Xmx512m", "-XX:+UseZGC");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "511MiB",
        "0g",
        "8",
        "0.4GiB",
        "0%",
        "101%",
        "0.000001%",
        "-1GiB",
        "much",
        "99999999999999999999GiB"
      })
  void aWrongSizeIsABadConfiguration(String memory) throws Exception {
    Started started = script.start(Map.of("FLOTILLA_MEMORY", memory), "node");
    assertThat(started.exitCode()).isEqualTo(78);
    assertThat(started.lines()).singleElement().asString().startsWith("error: memory: expected");
  }

  /** Each row has a size and its value in MiB, rounded down, or 0 if the size is invalid. */
  @ParameterizedTest
  @CsvSource({
    "512M, 512",
    "512MB, 512",
    "512mb, 512",
    "512Mi, 512",
    "1G, 1024",
    "1gIb, 1024",
    "' 2 GiB ', 2048",
    "'2GiB\r', 2048",
    "'2\tg', 2048",
    "1.5GiB, 1536",
    ".75g, 768",
    "0.999999G, 1023",
    "08.09G, 8284",
    "1TiB, 1048576",
    "600000k, 585",
    "1073741824, 1024",
    "1073741823B, 1023",
    "1073741824 bytes, 1024",
    "999999999GiB, 1023999998976",
    "8388607.999999T, 8796093022206",
    "8388608T, 0",
    "17179869185G, 0",
    "1073741824.0, 0",
    "1.0000001G, 0",
    "1.G, 0",
    ".G, 0",
    "G, 0",
    "'1,5G', 0",
    "1e9, 0",
    "+1G, 0",
    "1GiBs, 0",
    "1 G B, 0",
    "1iB, 0",
    "1P, 0",
    "0x40000000, 0",
    "' ', 0"
  })
  void theScriptReadsSizesAsTheJvmDoes(String size, long mebibytes) throws Exception {
    Started started = script.start(Map.of("FLOTILLA_MEMORY", size), "node");
    if (mebibytes == 0) {
      assertThatThrownBy(() -> Sizes.parse(size)).isInstanceOf(InvalidValueException.class);
      assertThat(started.exitCode()).isEqualTo(78);
      assertThat(started.lines()).singleElement().asString().contains("such as 512MiB", size);
    } else {
      assertThat(Sizes.parse(size) >> 20).isEqualTo(mebibytes);
      assertThat(started.lines()).contains("-Dflotilla.memory=" + mebibytes);
    }
  }

  @Test
  void aPercentageIsRelativeToTheTotalAvailableMemory() throws Exception {
    long all = mebibytes("100%");
    var system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

    assertThat(all).isEqualTo(system.getTotalMemorySize() >> 20);
    assertThat(mebibytes("75%")).isEqualTo(all * 3 / 4);
    assertThat(mebibytes("87.5 %\r")).isEqualTo(all * 7 / 8);
  }

  private long mebibytes(String memory) throws Exception {
    String option = "-Dflotilla.memory=";
    return script.start(Map.of(), "node", "--memory", memory).lines().stream()
        .filter(line -> line.startsWith(option))
        .mapToLong(line -> Long.parseLong(line.substring(option.length())))
        .findFirst()
        .orElseThrow();
  }

  @ParameterizedTest
  @CsvSource({
    "--processes, 128m",
    "--processes=Yes, 128m",
    "--processes=on, 128m",
    "--processes=off, 1g"
  })
  void aSupervisorIsSmallHoweverItsFlagIsWritten(String flag, String heap) throws Exception {
    assertThat(script.start(Map.of(), "up", flag).lines()).contains("-Xmx" + heap);
  }
}
