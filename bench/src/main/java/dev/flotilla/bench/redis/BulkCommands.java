package dev.flotilla.bench.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.flotilla.bench.protocol.RespConnection;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Loads and reads benchmark data on a Redis port, using pipelines of large multi-element commands.
 */
public final class BulkCommands implements AutoCloseable {
  static final int ELEMENTS_PER_COMMAND = 1_000;
  static final int PIPELINE_DEPTH = 4;

  private static final int MAX_ATTEMPTS = 20;
  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  private final RespConnection connection;

  public BulkCommands(int port) throws IOException {
    connection = new RespConnection(port);
  }

  /**
   * Sends one command per thousand elements, and returns the replies.
   *
   * @param prefix the command name and the leading arguments of each command
   * @param element returns the arguments for the element with the given index
   */
  public List<String> sendChunked(List<String> prefix, int count, IntFunction<List<String>> element)
      throws IOException, InterruptedException {
    List<String> replies = new ArrayList<>();
    List<List<String>> commands = new ArrayList<>();
    for (int from = 0; from < count; from += ELEMENTS_PER_COMMAND) {
      int to = Math.min(count, from + ELEMENTS_PER_COMMAND);
      List<String> command = new ArrayList<>(prefix);
      for (int number = from; number < to; number++) {
        command.addAll(element.apply(number));
      }
      commands.add(command);
      if (commands.size() == PIPELINE_DEPTH || to == count) {
        replies.addAll(pipeline(commands));
        commands.clear();
      }
    }
    return replies;
  }

  public String call(String... command) throws IOException, InterruptedException {
    return pipeline(List.of(List.of(command))).getFirst();
  }

  /**
   * Sends the commands as a pipeline and returns their replies. A command that fails with a
   * retryable error is resent after the others.
   */
  List<String> pipeline(List<List<String>> commands) throws IOException, InterruptedException {
    for (List<String> command : commands) {
      connection.send(command);
    }
    List<String> replies = new ArrayList<>();
    while (replies.size() < commands.size()) {
      replies.add(connection.readReply());
    }
    for (int i = 0; i < commands.size(); i++) {
      for (int left = MAX_ATTEMPTS; left > 1 && isRetryable(replies.get(i)); left--) {
        Thread.sleep(RETRY_DELAY);
        replies.set(i, connection.call(commands.get(i)));
      }
      // A value is returned without its RESP type byte, but cannot be mistaken for an error,
      // because the benchmark's values begin with a digit.
      if (replies.get(i).startsWith("-")) {
        throw new IOException(commands.get(i).getFirst() + " was refused: " + replies.get(i));
      }
    }
    return replies;
  }

  static String text(byte[] ascii) {
    return new String(ascii, US_ASCII);
  }

  @Override
  public void close() throws IOException {
    connection.close();
  }

  private static boolean isRetryable(String reply) {
    return reply.startsWith("-TRYAGAIN") || reply.startsWith("-LOADING");
  }
}
