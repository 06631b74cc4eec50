package dev.flotilla.simulation.redis;

import java.util.List;
import java.util.SplittableRandom;

/**
 * Runs in which all clients write one hot key, and some also a key of a group that pauses. Their
 * commands share a lane, so the others would wait for that group too.
 */
public final class HotKeyPauseRuns {
  private static final int GROUPS = 3;
  private static final int HOT_GROUP = 1;
  private static final int PAUSED_GROUP = 3;
  private static final int PAUSE_MILLIS = 400;

  private final PausableCluster cluster;
  private final SplittableRandom random;
  private final String hotKey;

  /** The command for a key and a value. SET needs no read, and INCRBY does. */
  private final String command;

  private HotKeyPauseRuns(long seed, String command) {
    this.cluster = new PausableCluster(seed, GROUPS);
    this.random = new SplittableRandom(seed);
    this.hotKey = cluster.keyIn(HOT_GROUP);
    this.command = command;
  }

  /** Throws a {@code Violation} if the pause delays a command that does not need its group. */
  public static void pauseBesideHotKey(long seed) {
    for (String command : List.of("SET", "INCRBY")) {
      new HotKeyPauseRuns(seed, command).run();
    }
  }

  private void run() {
    sendFor(100);
    // No timeout can free a key whose Commit is at the paused group, so another step pauses.
    cluster.onCommand =
        (step, group) -> {
          if (group == PAUSED_GROUP && !step.hasCommit()) {
            cluster.pausedGroup = group;
          }
        };
    sendFor(PAUSE_MILLIS);
    cluster.onCommand = (_, _) -> {};
    cluster.resume();
    var _ = cluster.awaitCommits();
  }

  private void sendFor(int millis) {
    long endNanos = cluster.now() + millis * PausableCluster.MILLI;
    while (cluster.now() < endNanos) {
      // Before the pause, several MULTIs at once make the hot key's group the primary.
      for (int left = cluster.pausedGroup == 0 ? 4 : random.nextInt(1, 4); left > 0; left--) {
        send(random.nextInt(1, GROUPS + 1));
      }
      cluster.pass(random.nextInt(1, 16));
    }
  }

  private void send(int otherGroup) {
    cluster.send(
        List.of("MULTI", write(cluster.keyIn(otherGroup)), write(hotKey), "EXEC"),
        otherGroup == PAUSED_GROUP ? _ -> {} : cluster::checkDelay);
  }

  private String write(String key) {
    return command + " " + key + " 1";
  }
}
