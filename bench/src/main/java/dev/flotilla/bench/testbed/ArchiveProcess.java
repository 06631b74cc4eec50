package dev.flotilla.bench.testbed;

import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** A process of {@code flotilla backup run}, with a target of its own on the nodes' disk. */
public record ArchiveProcess(
    Testbed testbed, Deployment cluster, Processes processes, Process process, Path target) {
  private static final String NAME = "service";
  private static final Duration BACKUP_LIMIT = Duration.ofHours(2);

  /** Returns when it has completed its first backup, and only archives the log. */
  public static ArchiveProcess start(Testbed testbed, Deployment cluster)
      throws IOException, InterruptedException {
    Processes processes = testbed.processes("archive");
    Path target = processes.directory().resolve("target");
    String spool = "--spool=" + processes.directory().resolve("spool");
    List<String> command = testbed.command(cluster, "backup", "run", target.toString(), spool);
    ArchiveProcess service =
        new ArchiveProcess(
            testbed, cluster, processes, processes.start(NAME, command, Map.of()), target);
    Await.until(
        "backup run has a backup",
        () -> {
          service.requireAlive();
          return Files.readString(processes.log(NAME)).contains("is complete");
        });
    return service;
  }

  /** A service that has ended would cost the clients nothing. */
  public void requireAlive() throws IOException {
    if (!process.isAlive()) {
      throw new IOException("backup run has ended");
    }
  }

  /** Prints its troubles, and deletes its target. */
  public void stop() throws IOException, InterruptedException {
    processes.close();
    Files.readAllLines(processes.log(NAME)).stream()
        .filter(line -> line.contains("gap") || line.contains("failed"))
        .forEach(line -> testbed.log.print("%s", line));
    // After a single backup the nodes no longer keep their logs for the service.
    cluster.processes.run(
        "backup",
        testbed.command(cluster, "backup", "create", target.toString()),
        Map.of(),
        BACKUP_LIMIT);
    testbed.discard(processes);
  }
}
