package dev.flotilla.bench.testbed;

import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * A running continuous backup service ({@code flotilla backup run}), whose impact on clients a
 * benchmark measures.
 *
 * @param testbed starts and owns all processes of the benchmark
 * @param target the service's backup directory, which is on the same disk as the nodes
 */
public record ArchiveProcess(
    Testbed testbed, Deployment cluster, Processes processes, Process process, Path target) {
  private static final String NAME = "service";
  private static final Duration BACKUP_TIMEOUT = Duration.ofHours(2);

  /**
   * Starts the service, and waits until it has completed its first backup and is only archiving the
   * log.
   */
  public static ArchiveProcess start(Testbed testbed, Deployment cluster)
      throws IOException, InterruptedException {
    Processes processes = testbed.newProcesses("archive");
    Path target = processes.directory().resolve("target");
    // The spool is the directory in which log segments await upload.
    String spool = "--spool=" + processes.directory().resolve("spool");
    List<String> command = testbed.command(cluster, "backup", "run", target.toString(), spool);
    ArchiveProcess service =
        new ArchiveProcess(
            testbed, cluster, processes, processes.start(NAME, command, Map.of()), target);
    Await.until(
        "backup run has a backup",
        () -> {
          service.requireAlive();
          return Files.readString(processes.logFile(NAME)).contains("is complete");
        });
    return service;
  }

  /** Throws if the service has exited, which would invalidate the measurement. */
  public void requireAlive() throws IOException {
    if (!process.isAlive()) {
      throw new IOException("backup run has ended");
    }
  }

  /**
   * Stops the service, prints the failures and the gaps in the archived log that it reported, and
   * deletes its backups.
   */
  public void stop() throws IOException, InterruptedException {
    processes.close();
    Files.readAllLines(processes.logFile(NAME)).stream()
        .filter(line -> line.contains("gap") || line.contains("failed"))
        .forEach(line -> testbed.log.print("%s", line));
    // The nodes still retain the log entries that the service has not archived, so that a restarted
    // service could continue. A one-off backup to the same directory ends that directory's
    // continuous archiving, which lets the nodes compact their logs again.
    cluster.processes.run(
        "backup",
        testbed.command(cluster, "backup", "create", target.toString()),
        Map.of(),
        BACKUP_TIMEOUT);
    testbed.discard(processes);
  }
}
