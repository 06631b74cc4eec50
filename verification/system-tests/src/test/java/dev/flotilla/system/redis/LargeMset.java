package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** An MSET of more keys than an ordinary transaction takes. It sets all of them to one version. */
final class LargeMset {
  static final int KEYS = 20_000;

  private LargeMset() {}

  /** Sends the command, and completes with its reply. */
  static FutureTask<String> start(RespSocket socket, int version) throws IOException {
    List<String> words = new ArrayList<>(List.of("MSET"));
    IntStream.range(0, KEYS).forEach(i -> words.addAll(List.of("k" + i, String.valueOf(version))));
    socket.write(RespSocket.command(words.toArray(String[]::new)));
    FutureTask<String> reply = new FutureTask<>(socket::read);
    Thread.startVirtualThread(reply);
    return reply;
  }

  static String mget(RespSocket socket, IntStream keys) throws IOException {
    return socket.call("MGET " + String.join(" ", keys.mapToObj(i -> "k" + i).toList()));
  }

  /** The distinct versions in a reply to MGET. Fails if a key is missing. */
  static List<Integer> versionsIn(String reply) {
    assertThat(reply).startsWith("*").doesNotContain("$-1");
    return Stream.of(reply.split(" \\$\\d+ ")).skip(1).map(Integer::valueOf).distinct().toList();
  }
}
