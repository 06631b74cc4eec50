package dev.flotilla.bench.client;

import dev.flotilla.bench.client.LocalLoadClient.LoadCase;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import tools.jackson.databind.json.JsonMapper;

/**
 * A load generator that stays warm between trials (measured runs). The generator runs in the
 * caller's JVM, or in a separate process if the measured database's client libraries conflict with
 * Flotilla's.
 */
public interface LoadClient {

  /**
   * The parameters of one trial.
   *
   * @param cell the client type, workload and concurrency
   * @param rate the operations per second of an open loop, or 0 for a closed loop
   * @param leadInSeconds how long the load runs before the measurement begins
   */
  record TrialSpec(LoadCase cell, double rate, double leadInSeconds, double seconds) {}

  /**
   * Runs a trial, and returns its throughput and latency. If so configured, the first call preloads
   * all keys.
   */
  Reading runTrial(TrialSpec trial) throws IOException, InterruptedException;

  /** Runs a closed-loop trial. */
  default Reading run(LoadCase cell, double leadInSeconds, double seconds)
      throws IOException, InterruptedException {
    return runTrial(new TrialSpec(cell, 0, leadInSeconds, seconds));
  }

  /**
   * Returns a proxy for a load generator in another process, which must be running {@link #main}.
   */
  static LoadClient forProcess(Process process) {
    return trial -> {
      Writer requests = process.outputWriter(StandardCharsets.UTF_8);
      requests.write(JsonMapper.shared().writeValueAsString(trial) + "\n");
      requests.flush();
      BufferedReader results = process.inputReader(StandardCharsets.UTF_8);
      for (String line = results.readLine(); line != null; line = results.readLine()) {
        // Skip non-JSON lines, because libraries print to the same stream.
        if (line.startsWith("{")) {
          return JsonMapper.shared().readValue(line, Reading.class);
        }
      }
      throw new IOException("the client process has ended");
    };
  }

  /**
   * Runs a load generator process, which reads one JSON line per trial and prints one JSON line
   * with the result. The only argument is the generator's configuration as JSON.
   */
  @SuppressWarnings("CatchAndPrintStackTrace") // Standard error is this process's log.
  static void main(String[] arguments) {
    JsonMapper json = JsonMapper.shared();
    try (BufferedReader requests =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      LoadClient client =
          LocalLoadClient.of(json.readValue(arguments[0], LocalLoadClient.Config.class));
      for (String line = requests.readLine(); line != null; line = requests.readLine()) {
        System.out.println(
            json.writeValueAsString(client.runTrial(json.readValue(line, TrialSpec.class))));
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      e.printStackTrace();
    }
    // Exit explicitly, because some client libraries leave threads running and the parent process
    // would wait forever.
    System.exit(0);
  }
}
