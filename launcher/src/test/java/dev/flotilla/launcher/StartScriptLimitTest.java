package dev.flotilla.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how the start script detects memory limits on a fake 24 GiB machine, with cgroup files in a
 * temporary directory.
 */
final class StartScriptLimitTest {
  @TempDir private Path home;

  /** The limits are in MiB. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0::/a/b/c       | a/b/c/memory.max=max a/memory.high=max                          | 6144
          0::/a/b/c       | a/b/c/memory.max=max a/memory.max=768                           | 768
          0::/a/b/c       | a/b/c/memory.max=4096 a/b/memory.max=900 a/memory.max=2048      | 900
          0::/a/b/c       | a/b/c/memory.max=4096 a/b/c/memory.high=3072                    | 3072
          0::/a:1/b c     | a:1/memory.high=768                                             | 768
          0::/a/b         | a/b/memory.max=20480 a/memory.max=16384                         | 16384
          # Other processes share the limit of a group above, so it raises nothing.
          0::/a/b         | a/memory.max=16384                                              | 6144
          # Containers, which see their own group as the root.
          0::/            | memory.max=16384                                                | 16384
          # A container that runs systemd is a machine for its services, and so is a slice with a limit.
          0::/s/n.service | memory.max=16384 s/n.service/memory.max=max                     | 4096
          0::/s/n.service | memory.max=3072 s/n.service/memory.max=max                      | 1024
          0::/s/n.service | memory.max=1536 s/n.service/memory.max=max                      | 768
          0::/s/n.service | memory.max=768 s/n.service/memory.max=max                       | 512
          0::/s/n.service | memory.max=16384 s/n.service/memory.max=12288                   | 12288
          0::/s/n.service | s/memory.max=4096 s/n.service/memory.max=max                    | 1024
          0::/s/1.scope   | memory.max=16384 s/1.scope/memory.max=max                       | 4096
          4:memory:/x/s/n.service | memory/memory.limit_in_bytes=16384                      | 4096
          4:memory:/pod/x | memory/memory.limit_in_bytes=16384                              | 16384
          4:memory:/pod/x | memory/memory.limit_in_bytes=none memory/memory.stat=768        | 768
          4:cpu,memory:/a/b | memory/a/b/memory.limit_in_bytes=none memory/a/memory.limit_in_bytes=768 | 768
          3:cpu:/a;0::/a;4:memory:/b | memory/a/memory.limit_in_bytes=768                   | 6144
          """)
  void theLowestMemoryLimitInTheCgroupHierarchyApplies(String groups, String limits, int memory)
      throws Exception {
    InstalledScript script = InstalledScript.in(home);
    script.program(
        "flotilla",
        Files.readString(home.resolve("flotilla"))
            .replaceAll("/proc/meminfo|/proc/self/cgroup|/sys/fs/cgroup", home + "$0"));
    script.file("proc/meminfo", "MemTotal: " + (24 << 20) + " kB\n");
    script.file("proc/self/cgroup", groups.replace(';', '\n') + "\n");
    for (String limit : limits.split(" ", -1)) {
      String[] parts = limit.split("=", 2);
      String bytes =
          switch (parts[1]) {
            case "max" -> "max";
            case "none" -> "9223372036854771712";
            default -> Long.toString(Long.parseLong(parts[1]) << 20);
          };
      String label = parts[0].endsWith(".stat") ? "cache 4096\nhierarchical_memory_limit " : "";
      script.file("sys/fs/cgroup/" + parts[0], label + bytes + "\n");
    }

    assertThat(script.start(Map.of(), "node").lines()).contains("-Dflotilla.memory=" + memory);
  }
}
