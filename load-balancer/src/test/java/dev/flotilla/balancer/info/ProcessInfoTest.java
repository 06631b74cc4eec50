package dev.flotilla.balancer.info;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProcessInfoTest {
  @TempDir Path directory;
  private final List<String> fields = new ArrayList<>();

  @Test
  void timesAndResidentMemoryAreParsed() throws IOException {
    Files.writeString(
        directory.resolve("stat"), "7 (a) b) S 1 7 7 0 -1 4194560 90 0 3 0 1234 56 7 0 20 0 1\n");
    Files.writeString(directory.resolve("status"), "VmHWM:\t 9 kB\nVmRSS:\t    8 kB\n");
    ProcessInfo usage = new ProcessInfo(directory, () -> 0);
    usage.addCpuTimes((name, value) -> fields.add(name + ":" + value));

    assertThat(fields)
        .containsExactly(
            "used_cpu_user:12.340000",
            "used_cpu_sys:0.560000",
            "used_cpu_user_children:0.070000",
            "used_cpu_sys_children:0.000000");
    assertThat(usage.residentBytes()).hasValue(8_192);
  }

  @Test
  void aSystemWithoutTheFilesHasNoFields() {
    ProcessInfo usage = new ProcessInfo(directory, () -> 0);
    usage.addCpuTimes((name, _) -> fields.add(name));

    assertThat(fields).isEmpty();
    assertThat(usage.residentBytes()).isEmpty();
  }

  @Test
  void aFileIsReadOncePerTick() throws Exception {
    AtomicLong nanos = new AtomicLong();
    ProcessInfo usage = new ProcessInfo(directory, nanos::get);
    Files.writeString(directory.resolve("status"), "VmRSS: 1 kB");
    assertThat(usage.residentBytes()).hasValue(1_024);

    Files.writeString(directory.resolve("status"), "VmRSS: 2 kB");
    assertThat(usage.residentBytes()).hasValue(1_024);
    nanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(10));
    assertThat(usage.residentBytes()).hasValue(2_048);
  }
}
