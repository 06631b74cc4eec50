package dev.flotilla.simulation.redis;

import dev.flotilla.proto.kv.v1.Command;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Runs in which one pause follows another at once, under MULTIs and pipelines over random groups.
 * Each pause begins at a step of a two-phase commit, in whichever group gets that step next.
 */
public final class RepeatedPauseRuns {
  private static final List<Predicate<Command>> STEPS =
      List.of(Command::hasPrepare, Command::hasCommit, Command::hasResolve);
  private static final int PAUSES = 6;

  private final PausableCluster cluster;
  private final SplittableRandom random;
  private final int groupCount;

  /** Keys are reused at once, so that a lock which outlives its command delays the next one. */
  private final List<Deque<String>> freeKeys;

  private final long[] resumedNanos;

  private RepeatedPauseRuns(long seed, int groups, int latencyMillis) {
    cluster = new PausableCluster(seed, groups);
    cluster.latencyMillis = latencyMillis;
    random = new SplittableRandom(seed);
    groupCount = groups;
    freeKeys = Stream.<Deque<String>>generate(ArrayDeque::new).limit(groups + 1L).toList();
    resumedNanos = new long[groups + 1];
  }

  /** A commit takes about 3 ms in the fast clusters, and 30 ms in the busy ones. */
  public static void pauseAtEachStep(long seed) {
    for (int groups : List.of(3, 12)) {
      new RepeatedPauseRuns(seed, groups, /* latencyMillis= */ 0).run();
      new RepeatedPauseRuns(seed, groups, /* latencyMillis= */ 13).run();
    }
  }

  private void run() {
    sendFor(100);
    for (int pause = 0; pause < PAUSES; pause++) {
      Predicate<Command> step = STEPS.get(pause % STEPS.size());
      cluster.onCommand =
          (command, group) -> {
            if (cluster.pausedGroup == 0 && step.test(command)) {
              cluster.pausedGroup = group;
            }
          };
      sendFor(random.nextInt(150, 300));
      cluster.onCommand = (_, _) -> {};
      resumedNanos[cluster.pausedGroup] = cluster.now();
      cluster.resume();
      sendFor(random.nextInt(40));
    }
    var _ = cluster.awaitCommits();
    var _ = cluster.base.settleAndCount();
  }

  private void sendFor(int millis) {
    long endNanos = cluster.now() + millis * PausableCluster.MILLI;
    while (cluster.now() < endNanos) {
      boolean isMulti = random.nextBoolean();
      for (int left = random.nextInt(2, 8); left > 0; left--) {
        send(isMulti);
      }
      cluster.pass(random.nextInt(1, 16));
    }
  }

  private void send(boolean isMulti) {
    List<Integer> groups = random.ints(2 + groupCount / 6, 1, groupCount + 1).boxed().toList();
    List<String> keys = groups.stream().map(this::takeKey).toList();
    List<String> lines = PausableCluster.multi(keys);
    long startNanos = cluster.now();
    cluster.send(
        isMulti ? lines : lines.subList(1, lines.size() - 1),
        tookMillis -> {
          if (groups.stream()
              .allMatch(each -> each != cluster.pausedGroup && resumedNanos[each] < startNanos)) {
            cluster.checkDelay(tookMillis);
          }
          for (int i = 0; i < keys.size(); i++) {
            freeKeys.get(groups.get(i)).push(keys.get(i));
          }
        });
  }

  private String takeKey(int group) {
    return freeKeys.get(group).isEmpty() ? cluster.keyIn(group) : freeKeys.get(group).pop();
  }
}
