package dev.flotilla.bench.client;

import dev.flotilla.bench.client.Trial.Cell;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import tools.jackson.databind.json.JsonMapper;

/**
 * A client that stays warm between its turns. It runs in the caller's JVM, or in a process of its
 * own if the system's libraries conflict with Flotilla's.
 */
public interface TurnClient {

  /**
   * One measurement.
   *
   * @param rate of an open loop, in operations a second; 0 for a closed loop
   */
  record Turn(Cell cell, double rate, double leadInSeconds, double seconds) {}

  /** The first turn writes every key before it begins, if the plan says so. */
  Reading take(Turn turn) throws IOException, InterruptedException;

  /** A closed loop. */
  default Reading run(Cell cell, double leadInSeconds, double seconds)
      throws IOException, InterruptedException {
    return take(new Turn(cell, 0, leadInSeconds, seconds));
  }

  /**
   * @param process runs {@link #main}
   */
  static TurnClient in(Process process) {
    return turn -> {
      Writer turns = process.outputWriter(StandardCharsets.UTF_8);
      turns.write(JsonMapper.shared().writeValueAsString(turn) + "\n");
      turns.flush();
      BufferedReader results = process.inputReader(StandardCharsets.UTF_8);
      for (String line = results.readLine(); line != null; line = results.readLine()) {
        // Libraries print to the same stream.
        if (line.startsWith("{")) {
          return JsonMapper.shared().readValue(line, Reading.class);
        }
      }
      throw new IOException("the client process has ended");
    };
  }

  /** Answers each line of JSON on its input with one. Its argument is a plan as JSON. */
  @SuppressWarnings("CatchAndPrintStackTrace") // the error output is this process's log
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
    // Some client libraries leave threads running, and the caller would wait for ever.
    System.exit(0);
  }
}
