package dev.flotilla.balancer.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Large replies that the balancer builds itself must not all exist at once. */
final class LargeLocalRepliesTest {
  private static final int CLIENTS = 20;
  private static final int ITERATIONS = 6;

  @ParameterizedTest
  @ValueSource(strings = {"COMMAND", "COMMAND DOCS", "CLIENT LIST"})
  void clientsThatAskTogetherAreAnsweredOnePerIteration(String command) throws Exception {
    try (TestRedisPort port = new TestRedisPort(/* eventLoops= */ 1)) {
      List<RespSocket> clients = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i++) {
        clients.add(port.connect());
        clients.getLast().call("PING");
      }
      ConnectionLoop loop = port.clients().getFirst().loop;
      CompletableFuture<Void> blocked = new CompletableFuture<>();
      CompletableFuture<Void> sent = new CompletableFuture<>();
      CompletableFuture<Void> released = new CompletableFuture<>();
      CompletableFuture<Void> iterations = released;
      for (int i = 0; i < ITERATIONS; i++) {
        iterations = iterations.thenCompose(_ -> loop.nextRead());
      }
      CompletableFuture<Long> answered =
          iterations.thenApply(
              _ -> clients.stream().filter(LargeLocalRepliesTest::hasReply).count());
      loop.execute(() -> {
        blocked.complete(null);
        sent.join();
        released.complete(null);
      });
      blocked.get();

      for (RespSocket client : clients) {
        client.write(command + "\r\n");
      }
      sent.complete(null);

      assertThat(answered.get()).isLessThanOrEqualTo(ITERATIONS);
      for (RespSocket client : clients) {
        assertThat(client.read()).contains("client");
      }
    }
  }

  private static boolean hasReply(RespSocket client) {
    try {
      return client.socket().getInputStream().available() > 0;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
