package dev.flotilla.bench.compare;

import dev.flotilla.bench.compare.client.Trial;
import dev.flotilla.bench.compare.client.Trial.Measured;
import dev.flotilla.bench.compare.server.BenchEnvironment;
import dev.flotilla.bench.compare.server.Processes;
import dev.flotilla.bench.compare.server.Starter;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs all rounds. A round measures each system once, one at a time, with new servers and empty
 * data directories. The order rotates, so that no system is always first.
 */
final class Suite implements AutoCloseable {

  private static final JsonMapper JSON = JsonMapper.builder().build();

  private final BenchEnvironment environment;
  private final Path workDirectory;
  private final Trial.Settings settings;
  private final List<Integer> outstanding;
  private final PrintWriter log;
  private volatile @Nullable Processes running;
  private volatile boolean closed;

  /**
   * @param workDirectory a directory on a real disk, empty, for all data
   */
  Suite(
      BenchEnvironment environment,
      Path workDirectory,
      Trial.Settings settings,
      List<Integer> outstanding,
      PrintWriter log) {
    this.environment = environment;
    this.workDirectory = workDirectory;
    this.settings = settings;
    this.outstanding = List.copyOf(outstanding);
    this.log = log;
  }

  /**
   * Measures all systems. If a trial fails, its results are discarded and it is repeated once.
   *
   * @param results the file that gets each measurement
   * @return trials without a result
   */
  int run(List<SystemUnderTest> systems, Path results) throws IOException, InterruptedException {
    int failedTrials = 0;
    for (int round = 1; round <= settings.rounds(); round++) {
      List<SystemUnderTest> order = new ArrayList<>(systems);
      Collections.rotate(order, 1 - round);
      for (SystemUnderTest system : order) {
        List<Measured> measured = trial(round, system);
        if (measured.isEmpty()) {
          measured = trial(round, system);
        }
        for (Measured each : measured) {
          Results.add(results, new Results.Entry(round, system.name(), each));
        }
        failedTrials += measured.isEmpty() ? 1 : 0;
      }
    }
    return failedTrials;
  }

  /** Stops the current trial's processes. The shutdown hook calls this when the user interrupts. */
  @Override
  public void close() {
    closed = true;
    Processes current = running;
    if (current != null) {
      current.close();
    }
  }

  /** Runs one trial. Returns an empty list if it fails. */
  private List<Measured> trial(int round, SystemUnderTest system)
      throws IOException, InterruptedException {
    print("round %d of %d: %s", round, settings.rounds(), system.title());
    Path directory = Files.createTempDirectory(workDirectory, system.name() + "-");
    try (Processes processes = new Processes(directory, workDirectory.resolve("pids"))) {
      running = processes;
      try {
        Starter.Servers servers = system.starter().start(environment, processes);
        Trial.Plan plan =
            new Trial.Plan(
                system.drivers(),
                servers.cluster(),
                servers.addresses(),
                servers.pids(),
                system.cells(outstanding),
                settings);
        List<String> client = environment.clientJvm(system.starter().clientClassPath(environment));
        client.add(Trial.class.getName());
        client.add(JSON.writeValueAsString(plan));
        return readResults(processes.startToRead("client", client));
      } catch (IOException | JacksonException e) {
        if (closed) {
          throw e;
        }
        print("%s failed: %s\n%s", system.title(), e, processes.tails());
        return List.of();
      }
    } finally {
      running = null;
      Processes.deleteTree(directory);
    }
  }

  private List<Measured> readResults(Process client) throws IOException, InterruptedException {
    List<Measured> all = new ArrayList<>();
    try (BufferedReader lines = client.inputReader(StandardCharsets.UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        // Libraries print to the same stream.
        if (line.startsWith("{")) {
          Measured measured = JSON.readValue(line, Measured.class);
          all.add(measured);
          print(
              "  %-16s %s %3d %,9.0f/s  p50 %6.2f ms  p99 %6.2f ms  CPU %.0f us servers, %.0f us"
                  + " client%s",
              measured.cell().shape(),
              measured.cell().work(),
              measured.cell().outstanding(),
              measured.operationsPerSecond(),
              measured.p50Micros() / 1e3,
              measured.p99Micros() / 1e3,
              measured.serverCpuMicros(),
              measured.clientCpuMicros(),
              measured.failures() == 0 ? "" : "  " + measured.failures() + " FAILED");
        }
      }
    }
    int status = client.waitFor();
    if (status != 0) {
      throw new IOException("the client process ended with " + status);
    }
    return all;
  }

  private void print(String format, Object... arguments) {
    log.println(String.format(Locale.ROOT, format, arguments));
    log.flush();
  }
}
