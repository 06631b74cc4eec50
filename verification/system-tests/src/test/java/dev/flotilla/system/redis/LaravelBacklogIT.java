package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Before each pop, Laravel moves all due jobs in one script. If that script is refused, it reports
 * an empty queue.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class LaravelBacklogIT {
  private static final int JOBS = 50_000;
  private static final int WORKERS = 16;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  @Test
  void workersDrainJobsThatAreAllDueAtOnce() throws Exception {
    Map<String, String> memory =
        Map.of("FLOTILLA_MEMORY", "1GiB", "FLOTILLA_JAVA_OPTS", "-Xmx384m");
    try (RedisCluster cluster =
            RedisCluster.start(
                RedisCluster.describe(temp, 1), stopped -> stopped.balancer().start(memory));
        RespSocket socket = cluster.connect(0)) {
      runWorkers(cluster, "schedule");
      assertThat(socket.call("ZCARD queues:default:delayed")).isEqualTo(":" + JOBS);
      assertThat(socket.call("ZRANGE queues:default:delayed 0 0")).startsWith("*1 $600 ");

      List<Integer> finished = runWorkers(cluster, "work");

      assertThat(finished.size()).isEqualTo(JOBS);
      assertThat(finished).doesNotHaveDuplicates();
      assertThat(socket.call("KEYS *")).isEqualTo("*0");
      cluster.awaitNoTransactions();
    }
  }

  /** Returns the numbers that the workers have printed. */
  private List<Integer> runWorkers(RedisCluster cluster, String task) {
    List<LibraryProgram> workers = new ArrayList<>();
    try {
      int share = JOBS / WORKERS;
      for (int i = 0; i < WORKERS; i++) {
        String[] command =
            RedisLibraries.laravel("laravel-queue.php", cluster.port(0), task, i * share, share);
        workers.add(new LibraryProgram(temp, task + i, List.of(), command));
        workers.getLast().start();
      }
      Awaitility.await(task)
          .atMost(Duration.ofMinutes(15))
          .until(() -> workers.stream().noneMatch(LibraryProgram::isAlive));
      workers.forEach(worker -> assertThat(worker.lastWords()).doesNotContain("thrown in"));
      return workers.stream().flatMap(LibraryProgram::lines).map(Integer::valueOf).toList();
    } finally {
      workers.forEach(LibraryProgram::close);
    }
  }
}
