package dev.flotilla.bench.testbed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.client.Reading;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WarmUpTest {

  @ParameterizedTest(name = "{0} s with compilers that are busy for {1} s take {2} s")
  @CsvSource({"36, 0, 36", "36, 24, 36", "36, 48, 60", "36, 1000, 108", "4, 1000, 4"})
  void goesOnWhileTheCompilersAreBusy(int seconds, long busySeconds, double expected)
      throws Exception {
    AtomicLong elapsed = new AtomicLong();
    WarmUp warmUp = new WarmUp(() -> Math.min(elapsed.get(), busySeconds) * 1_000_000_000L);

    WarmUp.Result result =
        warmUp.run(
            seconds,
            slice -> {
              elapsed.addAndGet(slice);
              return new Reading(1, slice, 0, 0, 0, 0);
            });

    assertThat(result.seconds()).isEqualTo(expected).isEqualTo(elapsed.doubleValue());
  }

  @Test
  void countsOnlyTheOptimisingCompilersOfLivingProcesses(@TempDir Path proc) throws IOException {
    thread(proc.resolve("7/task/8"), "C2 CompilerThre", 500);
    thread(proc.resolve("7/task/9"), "C1 CompilerThre", 30);
    thread(proc.resolve("10/task/11"), "C2 CompilerThre", 2);

    assertThat(WarmUp.of(proc, List.of(7L, 10L, 12L)).compilerNanos().getAsLong()).isEqualTo(502);
  }

  private static void thread(Path folder, String name, long nanos) throws IOException {
    Files.createDirectories(folder);
    Files.writeString(folder.resolve("comm"), name + "\n");
    Files.writeString(folder.resolve("schedstat"), nanos + " 1 1\n");
  }
}
