package dev.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** In directories that anybody can enter, a server's files are still its own user's. */
@EnabledOnOs(OS.LINUX)
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class PrivateFilesIT {
  @TempDir private Path temp;

  @Test
  void newFilesArePrivateAndOldOnesAreTightened() throws Exception {
    try (ProcessCluster cluster = ClusterBuilder.in(temp).nodes(1).group("g1", "n1").processes()) {
      Path data = Files.createDirectories(cluster.folder(1));
      Path logs = cluster.config().logDirectory();
      HostTools.run("chmod", "755", data.toString(), logs.toString());
      cluster.startAndAwait(cluster::awaitHealthy);
      cluster.processes().forEach(ServerProcess::stop);
      assertThat(openFiles(data, logs)).isEmpty();

      Path foreign = Files.createFile(logs.resolve("other.log"));
      HostTools.run("chmod", "-R", "go+rX", data.toString(), logs.toString());
      cluster.startAll();
      cluster.awaitHealthy();
      cluster.processes().forEach(ServerProcess::stop);

      assertThat(openFiles(data, logs)).isEqualTo(foreign.toString());
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(data)))
          .isEqualTo("rwxr-xr-x");
    }
  }

  private static String openFiles(Path data, Path logs) {
    return HostTools.run(
            "find", data.toString(), logs.toString(), "-mindepth", "1", "-perm", "/077")
        .strip();
  }
}
