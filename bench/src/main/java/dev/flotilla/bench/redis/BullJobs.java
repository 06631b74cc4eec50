package dev.flotilla.bench.redis;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.testbed.Testbed;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A load generator that runs BullMQ producers and workers in a Node.js process, which stays warm
 * between measured runs.
 */
record BullJobs(Processes processes, Process node) implements RedisLoad.Generator {

  static BullJobs start(Testbed testbed, List<Integer> ports, boolean waitsForDisks)
      throws IOException {
    Path script = testbed.environment.root().resolve("bench/bullmq/jobs.mjs");
    List<String> command =
        new ArrayList<>(
            List.of(
                "node",
                script.toString(),
                ports.stream().map(String::valueOf).collect(Collectors.joining(","))));
    if (waitsForDisks) {
      command.add("waitaof");
    }
    Processes processes = testbed.processes("bullmq");
    return new BullJobs(processes, processes.startToRead("bullmq", command));
  }

  /**
   * Runs the load for the lead-in and then measures it. No timeout is needed, because the script
   * exits if a run takes too long.
   */
  @Override
  public Reading run(double leadIn, double seconds) throws IOException {
    String line = null;
    if (node.isAlive()) {
      Writer turns = node.outputWriter();
      turns.write(leadIn + " " + seconds + "\n");
      turns.flush();
      line = node.inputReader().readLine();
    }
    if (line == null) {
      throw new IOException("BullMQ has ended:\n" + processes.tails());
    }
    double[] figures =
        Arrays.stream(line.split(" ", -1)).mapToDouble(Double::parseDouble).toArray();
    double rate = figures[0] / figures[1];
    // The jobs before and after the measured time count as lead-in, because they also take CPU
    // time.
    return new Reading(
        rate, figures[1], figures[5] / rate, figures[2], figures[3], (long) figures[4]);
  }
}
