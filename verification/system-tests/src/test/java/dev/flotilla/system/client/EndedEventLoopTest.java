package dev.flotilla.system.client;

import static dev.flotilla.system.client.GuardedCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.Codec;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Request;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Netty ends an event loop for good when the heap is too full to log an error. */
@Tag("slow")
final class EndedEventLoopTest extends ClientPaths {
  private static boolean workerKeepsTheJvmAlive() {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> thread.getName().equals("flotilla-worker-orphaned"));
  }

  @Test
  void theClientClosesAndItsWorkersEnd() {
    FlotillaClient client = cluster.direct;
    client.queue("orphaned", Codec.text()).work(1, _ -> {});
    EventExecutor loop =
        await()
            .atMost(TIMEOUT)
            .until(
                () ->
                    client
                        .submit(Request.get("any"))
                        .thenApply(_ -> ThreadExecutorMap.currentExecutor())
                        .join(),
                Objects::nonNull);

    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).awaitUninterruptibly();

    await().atMost(TIMEOUT).until(() -> !workerKeepsTheJvmAlive());
    assertThatThrownBy(() -> client.get("any"))
        .isInstanceOf(NotAppliedException.class)
        .hasMessageContaining("closed");
  }
}
