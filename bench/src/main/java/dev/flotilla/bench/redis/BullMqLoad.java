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
record BullMqLoad(Processes processes, Process node) implements RedisLoad.Generator {

  /**
   * Starts the Node.js process.
   *
   * @param testbed manages the benchmark's processes
   * @param ports the ports of the Redis servers
   * @param waitAof whether each of BullMQ's scripts is followed by WAITAOF, so that it waits until
   *     its writes are durable
   */
  static BullMqLoad start(Testbed testbed, List<Integer> ports, boolean waitAof)
      throws IOException {
    Path script = testbed.environment.root().resolve("bench/bullmq/jobs.mjs");
    List<String> command =
        new ArrayList<>(
            List.of(
                "node",
                script.toString(),
                ports.stream().map(String::valueOf).collect(Collectors.joining(","))));
    if (waitAof) {
      command.add("waitaof");
    }
    Processes processes = testbed.newProcesses("bullmq");
    return new BullMqLoad(processes, processes.startPiped("bullmq", command));
  }

  /**
   * Runs the load unmeasured for {@code leadIn} seconds, and then measures it. No timeout is
   * needed, because {@code jobs.mjs} exits if a run takes too long.
   */
  @Override
  public Reading run(double leadIn, double seconds) throws IOException {
    String line = null;
    if (node.isAlive()) {
      Writer requests = node.outputWriter();
      requests.write(leadIn + " " + seconds + "\n");
      requests.flush();
      line = node.inputReader().readLine();
    }
    if (line == null) {
      throw new IOException("BullMQ has ended:\n" + processes.logTails());
    }
    // The fields are the measured jobs, the seconds, the p50 and p99 in milliseconds, the failures,
    // and the unmeasured jobs.
    double[] fields = Arrays.stream(line.split(" ", -1)).mapToDouble(Double::parseDouble).toArray();
    double rate = fields[0] / fields[1];
    // The benchmark divides the CPU time of the whole run by the number of jobs, which must
    // therefore include the unmeasured ones. They are reported as the lead-in time (the third
    // argument): the seconds that they would take at the measured rate.
    return new Reading(rate, fields[1], fields[5] / rate, fields[2], fields[3], (long) fields[4]);
  }
}
