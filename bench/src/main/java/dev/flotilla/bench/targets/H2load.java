package dev.flotilla.bench.targets;

import com.google.protobuf.MessageLite;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.testbed.Scale;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Generates load by repeating one HTTP/2 request with the {@code h2load} tool. Each client has a
 * separate connection.
 *
 * @param arguments the {@code h2load} arguments for the headers, the body file and the URL
 * @param minResponseBytes the minimum body size of a successful response
 */
record H2load(Processes processes, List<String> arguments, int minResponseBytes) {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int GRPC_PREFIX_BYTES = 5;
  private static final Pattern RESULT =
      Pattern.compile(
          "finished in ([0-9.]+)(s|ms|us),.* (\\d+) succeeded, (\\d+) failed.*\\((\\d+)\\) data",
          Pattern.DOTALL);

  /**
   * Returns a load that calls a method of etcd's KV service.
   *
   * @param responseBytes the minimum message size of a successful response
   */
  static H2load grpc(
      Processes processes, String address, String method, MessageLite request, int responseBytes)
      throws IOException {
    byte[] message = request.toByteArray();
    Path body = processes.directory().resolve(method + ".bin");
    Files.write(
        body,
        ByteBuffer.allocate(GRPC_PREFIX_BYTES + message.length)
            .put((byte) 0)
            .putInt(message.length)
            .put(message)
            .array());
    return new H2load(
        processes,
        List.of(
            "--header=content-type: application/grpc",
            "--header=te: trailers",
            "--data=" + body,
            "http://" + address + "/etcdserverpb.KV/" + method),
        GRPC_PREFIX_BYTES + responseBytes);
  }

  Reading forSeconds(int seconds) throws IOException, InterruptedException {
    return run(Scale.CLIENTS, "--duration=" + seconds);
  }

  Reading forRequests(int requests) throws IOException, InterruptedException {
    return run(Math.min(Scale.CLIENTS, requests), "--requests=" + requests);
  }

  private Reading run(int clients, String amount) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of("h2load", "--clients=" + clients, "--max-concurrent-streams=1", amount));
    command.addAll(arguments);
    return parse(processes.run("h2load", command, Map.of(), TIMEOUT), minResponseBytes);
  }

  /**
   * Parses the output of {@code h2load}. A gRPC error also has HTTP status 200 but no body, so
   * errors are inferred from the number of bytes received.
   */
  static Reading parse(String output, int minResponseBytes) throws IOException {
    Matcher result = RESULT.matcher(output);
    if (!result.find()) {
      throw new IOException("h2load has printed no result: " + output);
    }
    double unit =
        switch (result.group(2)) {
          case "us" -> 1e-6;
          case "ms" -> 1e-3;
          default -> 1;
        };
    double seconds = Double.parseDouble(result.group(1)) * unit;
    long responses = Long.parseLong(result.group(3));
    long succeeded = Math.min(responses, Long.parseLong(result.group(5)) / minResponseBytes);
    // The zeros are the unmeasured lead-in time and the latency percentiles, which are not
    // reported.
    return new Reading(
        succeeded / seconds,
        seconds,
        0,
        0,
        0,
        Long.parseLong(result.group(4)) + responses - succeeded);
  }
}
