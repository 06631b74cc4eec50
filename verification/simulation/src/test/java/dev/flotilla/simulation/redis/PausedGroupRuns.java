package dev.flotilla.simulation.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.simulation.world.Violation;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** Runs in which MULTIs over different groups share commits while a leader is paused. */
public final class PausedGroupRuns {
  private static final long MILLI = 1_000_000;
  private static final int GROUPS = 3;
  private static final int CONNECTIONS = 60;

  private final CountingCluster cluster;
  private final int pausedGroup;
  private int keys;
  private long pauseNanos;
  private int unanswered;

  private PausedGroupRuns(long seed, int pausedGroup) {
    this.cluster = new CountingCluster(seed, GROUPS, 0);
    this.pausedGroup = pausedGroup;
  }

  /** Throws a {@link Violation} if a pause delays the other groups' MULTIs for long. */
  public static void pauseEachGroup(long seed) {
    for (int group = 1; group <= GROUPS; group++) {
      new PausedGroupRuns(seed, group).run(new SplittableRandom(seed));
    }
  }

  private long now() {
    return cluster.world.timeline().nowNanos();
  }

  private void run(SplittableRandom random) {
    pauseNanos = now() + 20 * MILLI + random.nextLong(5 * MILLI);
    long endNanos = pauseNanos + 200 * MILLI;
    for (int i = 0; i < CONNECTIONS; i++) {
      send(cluster.port.connectLongLived(false), 1 + i % GROUPS, endNanos);
    }
    cluster.runUntil("the pause begins", () -> now() >= pauseNanos);
    cluster.world.leader(pausedGroup).pause(300 * MILLI);
    for (long delay = 0; delay < 200 * MILLI; delay += 5 * MILLI) {
      cluster
          .world
          .timeline()
          .after(delay, () -> send(cluster.port.connectLongLived(false), pausedGroup, endNanos));
    }
    cluster.runUntil("all MULTIs are answered", () -> unanswered == 0);
    var _ = cluster.settleAndCount();
  }

  /** Repeats a MULTI over a group and the next one. */
  private void send(SimulatedRedisPort.Connection connection, int group, long endNanos) {
    int next = 1 + group % GROUPS;
    List<String> lines =
        List.of("MULTI", "SET " + keyIn(group) + " x", "SET " + keyIn(next) + " x", "EXEC");
    long startNanos = now();
    unanswered++;
    connection.send(
        lines,
        lines.size(),
        0,
        replies -> {
          unanswered--;
          if (!RedisText.of(replies.getLast()).equals("[OK, OK]")) {
            throw new Violation("a short pause fails nothing", RedisText.of(replies.getLast()));
          }
          if (group != pausedGroup && next != pausedGroup) {
            checkLatency(startNanos);
          }
          if (now() < endNanos) {
            send(connection, group, endNanos);
          }
        });
  }

  /** Once the balancer has noticed the pause, the other groups must be fast again. */
  private void checkLatency(long startNanos) {
    long millis = (now() - startNanos) / MILLI;
    if (millis > (startNanos < pauseNanos + 120 * MILLI ? 100 : 40)) {
      throw new Violation("a paused group delays no others", "a MULTI took " + millis + " ms");
    }
  }

  private String keyIn(int group) {
    return Stream.generate(() -> "key" + ++keys)
        .filter(key -> groupOf(key) == group)
        .findFirst()
        .orElseThrow();
  }

  private int groupOf(String key) {
    return cluster
        .world
        .topology()
        .slots()
        .groupOf(Slots.of(ByteString.copyFromUtf8("redis/0/" + key)));
  }
}
