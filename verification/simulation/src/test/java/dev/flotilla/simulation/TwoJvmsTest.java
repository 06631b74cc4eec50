package dev.flotilla.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.simulation.Scenarios.Profile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The same seeds give the same runs in another JVM, so nothing depends on identity hash codes or
 * per-JVM hash salts.
 */
@Tag("slow")
class TwoJvmsTest {
  private static final long FIRST = 40;
  private static final int SEEDS = Math.max(2, SimulationTest.SEEDS / 50);

  @ParameterizedTest
  @EnumSource(names = {"SWARM", "MVCC", "ELASTIC", "PLACEMENT", "BACKUP"})
  void theSameSeedsGiveTheSameTracesInAFreshJvm(Profile profile)
      throws IOException, InterruptedException {
    int seeds = profile == Profile.SWARM || profile == Profile.MVCC ? SEEDS : 1;
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UnlockExperimentalVMOptions",
                "-XX:hashCode=2",
                "-cp",
                System.getProperty(
                    "surefire.test.class.path", System.getProperty("java.class.path")),
                SimulateCommand.class.getName(),
                "--profile",
                profile.name(),
                "--hash",
                "--from",
                Long.toString(FIRST),
                "--seeds",
                Integer.toString(seeds))
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    List<String> here =
        LongStream.range(FIRST, FIRST + seeds)
            .mapToObj(seed ->
                "seed %d trace %016x".formatted(seed, Simulation.run(seed, profile).traceHash()))
            .toList();
    String printed = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(other.waitFor()).as(printed).isZero();

    List<String> there = printed.lines().filter(line -> line.startsWith("seed ")).toList();
    assertThat(there).isEqualTo(here);
  }
}
