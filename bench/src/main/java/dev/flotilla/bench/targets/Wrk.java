package dev.flotilla.bench.targets;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.testbed.Scale;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Generates HTTP load on random keys with the {@code wrk} tool.
 *
 * @param protocol {@link #FORM} for Flotilla's form posts, or {@link #JSON} for etcd's JSON gateway
 */
public record Wrk(Processes processes, String address, String protocol, int keys, int valueBytes) {
  public static final String FORM = "form";
  static final String JSON = "json";

  private static final String SCRIPT = "requests.lua";

  /**
   * The summary line of the Lua script that {@code wrk} runs: successful requests, seconds, median
   * and 99th percentile latency in milliseconds, failures, and reads of absent keys.
   */
  private static final Pattern RESULT =
      Pattern.compile("result (\\d+) (\\S+) (\\S+) (\\S+) (\\d+) (\\d+)");

  public Reading writes(int seconds) throws IOException, InterruptedException {
    return run("writes", seconds);
  }

  public Reading reads(int seconds) throws IOException, InterruptedException {
    return run("reads", seconds);
  }

  /**
   * Runs reads whose responses are checked, and fails if a key is absent. This is slower than
   * {@link #reads}.
   */
  public Reading checkedReads(int seconds) throws IOException, InterruptedException {
    return run("checked-reads", seconds);
  }

  private Reading run(String workload, int seconds) throws IOException, InterruptedException {
    Path script = processes.directory().resolve(SCRIPT);
    try (InputStream text = Objects.requireNonNull(Wrk.class.getResourceAsStream(SCRIPT))) {
      Files.write(script, text.readAllBytes());
    }
    List<String> command =
        List.of(
            "wrk",
            "--threads=1",
            "--connections=" + Scale.CLIENTS,
            "--duration=" + seconds,
            "--timeout=10",
            "--script=" + script,
            "http://" + address,
            "--",
            protocol,
            workload,
            Integer.toString(keys),
            Integer.toString(valueBytes),
            // Use a new seed, or this run would find the previous run's keys in the caches.
            Integer.toString(ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE)));
    return parse(processes.run("wrk", command, Map.of(), Duration.ofSeconds(seconds + 30L)));
  }

  static Reading parse(String output) throws IOException {
    Matcher result = RESULT.matcher(output);
    if (!result.find()) {
      throw new IOException("wrk has printed no result: " + output);
    }
    if (Long.parseLong(result.group(6)) > 0) {
      throw new IOException(result.group(6) + " reads have not found their key");
    }
    double seconds = Double.parseDouble(result.group(2));
    // The 0 is the unmeasured lead-in time, which wrk does not have.
    return new Reading(
        Long.parseLong(result.group(1)) / seconds,
        seconds,
        0,
        Double.parseDouble(result.group(3)),
        Double.parseDouble(result.group(4)),
        Long.parseLong(result.group(5)));
  }
}
