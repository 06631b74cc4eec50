package dev.flotilla.balancer.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.resp.Broadcast;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.testing.RespSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A large message for many subscribers does not keep the event loop from other clients. */
final class WideBroadcastTest {
  private static final int RECEIVERS = 100;
  private static final String TEXT = "x".repeat(20_000);

  @Test
  void theLoopReadsItsSocketsBetweenTheReceivers() throws Exception {
    try (TestRedisPort port = new TestRedisPort(/* eventLoops= */ 1)) {
      List<RespSocket> sockets = new ArrayList<>();
      for (int i = 0; i < RECEIVERS; i++) {
        sockets.add(port.connect());
        sockets.getLast().call("PING");
      }
      ConnectionLoop loop = port.clients().getFirst().loop;
      List<ClientConnection> receivers = new ArrayList<>();
      loop.forEach(receivers::add).get();
      Broadcast message = new Broadcast(List.of(Reply.bulk(TEXT)));
      CompletableFuture<Long> served = new CompletableFuture<>();

      loop.execute(() -> {
        receivers.forEach(receiver -> receiver.push(message));
        var _ =
            loop.nextRead()
                .thenRun(() ->
                    served.complete(receivers.stream().filter(ClientConnection::isIdle).count()));
      });

      assertThat(served.get()).isLessThan(RECEIVERS);
      for (RespSocket socket : sockets) {
        assertThat(socket.read()).contains(TEXT);
      }
    }
  }
}
