package dev.flotilla.system.memory;

import dev.flotilla.testing.RespSocket;
import java.io.EOFException;
import java.io.IOException;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Builds long Redis commands, and checks replies that are too long to print. */
final class Resp {
  private static final Pattern REFUSAL =
      Pattern.compile("-(TRYAGAIN|TIMEOUT|LOADING) .*|-ERR .*(limit|at most|too slowly).*");

  private Resp() {}

  /** Encodes the words of {@code start}, followed by the arguments for each index of the range. */
  static String command(String start, int from, int to, IntFunction<Stream<String>> arguments) {
    Stream<String> rest = IntStream.range(from, to).boxed().flatMap(arguments::apply);
    return RespSocket.command(
        Stream.concat(Stream.of(start.split(" ")), rest).toArray(String[]::new));
  }

  /** Reads one reply for each prefix, which the reply must begin with. */
  static void expect(RespSocket socket, String... prefixes) throws IOException {
    for (String prefix : prefixes) {
      String reply = socket.read();
      // A tracking client may get an invalidation at any time.
      while (reply.startsWith(">") && !prefix.startsWith(">")) {
        reply = socket.read();
      }
      if (reply.equals(RespSocket.CLOSED)) {
        throw new EOFException("the balancer closed the connection");
      } else if (REFUSAL.matcher(reply).matches()) {
        throw new Refused(reply);
      } else if (!reply.startsWith(prefix)) {
        throw new AssertionError(
            "expected " + Values.abbreviate(prefix) + ", but got " + Values.abbreviate(reply));
      }
    }
  }
}
