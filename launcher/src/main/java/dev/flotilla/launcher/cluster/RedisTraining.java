package dev.flotilla.launcher.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.stream.IntStream;

/** One connection of an {@link AotTrainingRun} to the Redis port. */
final class RedisTraining implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 30_000;
  private static final int BULK_KEYS = 500;

  /** Each entry is sent at once, and takes another path. A {@code #} is the round's number. */
  private static final List<List<String>> REQUESTS =
      List.of(
          List.of("SET string# value"),
          List.of("GET string#"),
          List.of("HSET hash# field value"),
          List.of("SET a# 1 EX 600", "SET b# 2", "INCR c#", "ZADD set # member#"));

  private final Socket socket;
  private final BufferedReader replies;

  /** Connects to an address such as {@code 127.0.0.1:6379}. */
  RedisTraining(String address) throws IOException {
    URI uri = URI.create("redis://" + address);
    socket = new Socket(uri.getHost(), uri.getPort());
    socket.setSoTimeout(TIMEOUT_MILLIS);
    replies = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
  }

  void runRound(int round) throws IOException {
    for (List<String> commands : REQUESTS) {
      send(commands, round);
    }
  }

  /** Sends a bulk load, a large value and commands whose work grows with the data. */
  void runRareWork(int round, String largeValue) throws IOException {
    send(IntStream.range(0, BULK_KEYS).mapToObj(i -> "SET bulk#:" + i + " value").toList(), round);
    send(List.of("SET large# " + largeValue, "GET large#", "DEL large#"), round);
    send(List.of("DBSIZE", "ZUNIONSTORE copy# 1 set", "DEL copy#"), round);
  }

  private void send(List<String> commands, int round) throws IOException {
    StringBuilder request = new StringBuilder();
    for (String command : commands) {
      String[] words = command.replace("#", Integer.toString(round)).split(" ", -1);
      request.append('*').append(words.length).append("\r\n");
      for (String word : words) {
        request.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
      }
    }
    socket.getOutputStream().write(request.toString().getBytes(UTF_8));
    for (int i = 0; i < commands.size(); i++) {
      skipReply();
    }
  }

  private void skipReply() throws IOException {
    String line = replies.readLine();
    if (line == null) {
      throw new EOFException();
    }
    if (line.startsWith("$") && !line.equals("$-1")) {
      var _ = replies.readLine();
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
