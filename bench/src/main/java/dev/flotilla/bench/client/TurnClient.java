package dev.flotilla.bench.client;

import dev.flotilla.bench.client.Trial.Cell;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import tools.jackson.databind.json.JsonMapper;

/**
 * A load generator that stays warm between trials (measured runs). The generator runs in the
 * caller's JVM, or in a separate process if the system's libraries conflict with Flotilla's.
 */
public interface TurnClient {

  /**
   * The parameters of one trial.
   *
   * @param cell the client type, workload and concurrency
   * @param rate the operations per second of an open loop, or 0 for a closed loop
   * @param leadInSeconds how long the load runs before the measurement begins
   */
  record Turn(Cell cell, double rate, double leadInSeconds, double seconds) {}

  /** Runs a trial. If so configured, the first call preloads all keys. */
  Reading take(Turn turn) throws IOException, InterruptedException;

  /** Runs a closed-loop trial. */
  default Reading run(Cell cell, double leadInSeconds, double seconds)
      throws IOException, InterruptedException {
    return take(new Turn(cell, 0, leadInSeconds, seconds));
  }

  /**
   * Returns a proxy for a load generator in another process, which must be running {@link #main}.
   */
  static TurnClient in(Process process) {
    return turn -> {
      Writer turns = process.outputWriter(StandardCharsets.UTF_8);
      turns.write(JsonMapper.shared().writeValueAsString(turn) + "\n");
      turns.flush();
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
    try (BufferedReader turns =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      TurnClient client = Trial.of(json.readValue(arguments[0], Trial.Plan.class));
      for (String line = turns.readLine(); line != null; line = turns.readLine()) {
        System.out.println(json.writeValueAsString(client.take(json.readValue(line, Turn.class))));
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      e.printStackTrace();
    }
    // Exit explicitly, because some client libraries leave threads running and the caller would
    // wait forever.
    System.exit(0);
  }
}
