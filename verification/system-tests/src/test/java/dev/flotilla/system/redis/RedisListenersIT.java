package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Consumer groups, tracking clients and subscribers at two balancers, while processes are killed
 * and slots move.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class RedisListenersIT {

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  private final List<ChangeListener> listeners = new ArrayList<>();

  @AfterEach
  void closeWriters() throws IOException {
    for (ChangeListener listener : listeners) {
      listener.close();
    }
  }

  @Test
  void noEntryIsLostOrComesAfterItsXackAndNoChangeGoesUntold(TestReporter figures)
      throws Exception {
    try (RedisCluster cluster = RedisCluster.start(RedisCluster.describe(temp, 3))) {
      StreamQueues queues;
      try (RespSocket socket = cluster.connect(0)) {
        queues = new StreamQueues(socket);
        assertThat(socket.call("CONFIG SET notify-keyspace-events KA")).isEqualTo("+OK");
      }
      try (RedisCallers callers = new RedisCallers(cluster)) {
        for (int balancer : List.of(0, 1)) {
          queues.startCallers(callers, balancer);
          for (ChangeListener.Way way : ChangeListener.Way.values()) {
            listeners.add(new ChangeListener(cluster, 1 - balancer, way));
            callers.start(way.name(), balancer, listeners.getLast());
          }
        }
        cluster.suffer(callers::awaitProgress);
        figures.publishEntry("successes", callers.successes().toString());
      }
      try (RespSocket socket = cluster.connect(0)) {
        figures.publishEntry("entries", queues.drainAndCheck(socket));
      }
      cluster.awaitEqualHashes();
    }
  }
}
