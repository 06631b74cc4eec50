package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.machines.ThreeMachines;
import dev.flotilla.system.redis.SentinelClients.Success;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Prints the longest pause of ioredis's writes, and how many acknowledged writes are lost, when the
 * master fails at Flotilla and at Valkey. The test asserts no time.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class SentinelFiguresIT {
  private static final int ROUNDS = Integer.getInteger("sentinel.rounds", 3);

  /**
   * The number of writes, before and after a fault, that show the client to be in a steady state.
   */
  private static final int STEADY_WRITES = 50;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  private final TestReporter figures;

  SentinelFiguresIT(TestReporter figures) {
    this.figures = figures;
  }

  @Test
  void flotilla() throws IOException {
    try (var servers = new FlotillaSentinels(ThreeMachines.start(temp));
        var clients = new SentinelClients(temp, servers)) {
      Trials trials = new Trials("Flotilla", servers, clients, figures);
      clients.startWriter();
      for (int round = 0; round < ROUNDS; round++) {
        trials.measureCommonFaults();
        for (boolean leadsMeta : List.of(true, false)) {
          // The cluster may move the leadership meanwhile.
          SentinelServers.await("the master's place")
              .until(() -> {
                int leader = servers.metaLeader();
                boolean isPlaced = (servers.master() == leader) == leadsMeta;
                if (!isPlaced) {
                  servers.moveClientsTo(leadsMeta ? leader : nextMachine(leader));
                }
                return isPlaced;
              });
          trials.measure(
              leadsMeta ? "silent with meta's leader" : "silent", servers.network()::cutOff);
        }
      }
      assertThat(clients.lostWrites()).isEmpty();
    }
  }

  @Test
  void valkey() throws IOException {
    try (var servers = ValkeySentinels.start(temp);
        var clients = new SentinelClients(temp, servers)) {
      Trials trials = new Trials("Valkey", servers, clients, figures);
      clients.startWriter();
      for (int round = 0; round < ROUNDS; round++) {
        trials.measureCommonFaults();
        trials.measure("silent", servers.network()::cutOff);
      }
      // A partitioned master acknowledges writes, which shows that the count can detect a loss.
      assertThat(clients.lostWrites()).isNotEmpty();
    }
  }

  private record Trials(
      String product, SentinelServers servers, SentinelClients clients, TestReporter figures) {
    void measureCommonFaults() {
      measure("restarted", servers::restartServer);
      measure("killed", servers::killServer);
      measure(
          "cut off from its peers",
          master -> {
            servers.network().cutOffFromPeers(master);
            SentinelServers.await("another master")
                .until(() -> servers.masterAccordingTo(nextMachine(master)) != master);
          });
    }

    void measure(String name, IntConsumer fault) {
      int master = servers.master();
      int lostBefore = clients.lostWrites().size();
      int first = awaitSteadyWrites(clients).size() - 1;
      fault.accept(master);
      long pause = longestPause(awaitSteadyWrites(clients), first);
      servers.bringBack(master);
      int lost = clients.lostWrites().size() - lostBefore;
      figures.publishEntry(
          "%s, master %d %s: longest pause %d ms, %d writes lost"
              .formatted(product, master, name, pause, lost));
    }
  }

  private static int nextMachine(int machine) {
    return machine % ThreeMachines.MACHINES.size() + 1;
  }

  private static List<Success> awaitSteadyWrites(SentinelClients clients) {
    int wanted = clients.acknowledgedWrites().size() + STEADY_WRITES;
    return SentinelServers.await("steady writes")
        .until(clients::acknowledgedWrites, writes -> writes.size() >= wanted);
  }

  private static long longestPause(List<Success> writes, int first) {
    return IntStream.range(first + 1, writes.size())
        .mapToLong(i -> writes.get(i).time() - writes.get(i - 1).time())
        .max()
        .orElseThrow();
  }
}
