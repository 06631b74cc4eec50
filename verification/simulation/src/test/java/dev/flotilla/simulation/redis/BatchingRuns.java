package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.redis.PausableCluster.MILLI;
import static dev.flotilla.simulation.redis.PausableCluster.multi;

import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A scripted run for each rule that decides how many commits and reads some writes take. */
public final class BatchingRuns {
  private static final int GROUPS = 12;
  private static final int WRITERS = 32;
  private static final int PIPELINE_LENGTH = 16;

  /** So many pipelines fill a commit over twelve groups. */
  private static final int FULL_COMMIT = 64;

  private static final List<Consumer<BatchingRuns>> SCRIPTS =
      List.of(
          BatchingRuns::returningWritersCommitTogether,
          BatchingRuns::writersThatStayAwayAreNotAwaitedForLong,
          BatchingRuns::bulkWorkKeepsAShareOfEachGroup,
          BatchingRuns::aLongBatchDoesNotCountAsStalled,
          BatchingRuns::aLongBatchThatMeetsALockIsDivided,
          BatchingRuns::aSharedCommitThatMeetsALockShortensTheNext,
          BatchingRuns::setAndExpireNeedNoRead,
          BatchingRuns::anExpiryTimeThatWasReadIsExact,
          BatchingRuns::steadyCommitsAreForgottenTwiceASecond,
          BatchingRuns::smallRequestsOnOneKeyAreNoBulkWork,
          BatchingRuns::aBatchThatWaitedDoesNotDelayTheNextStall,
          BatchingRuns::expireKeepsTheTypeOfAKeyThatWasNotRead,
          BatchingRuns::pipelinesOverManyGroupsDoNotAllStartAtOnce,
          BatchingRuns::oneConnectionFillsLongCommits,
          BatchingRuns::commitsGrowWithTheGroups,
          BatchingRuns::aPipelineOnOneKeyYieldsToSmallRequests,
          BatchingRuns::aSlowGroupDoesNotScatterPipelines,
          BatchingRuns::unevenLatenciesDoNotScatterPipelines,
          BatchingRuns::aLoadBesideSmallRequestsKeepsLongCommits,
          BatchingRuns::aFastCommitOfTheCommonLaneEndsIt,
          BatchingRuns::aStalledConnectionJoinsTheCommonLaneAtOnce,
          BatchingRuns::oneLockDoesNotScatterPipelines);

  private final PausableCluster cluster =
      new PausableCluster(PausableCluster.ONE_LOOP_SEED, GROUPS);
  private final String hotKey = cluster.keyIn(1);

  private BatchingRuns() {}

  /** Throws a {@link Violation} if a rule is broken. */
  public static void checkEachRule() {
    SCRIPTS.forEach(script -> script.accept(new BatchingRuns()));
  }

  /** Runs only the script that the seed selects, counting from 1. */
  public static void checkOneRule(long seed) {
    SCRIPTS.get(Math.floorMod(seed - 1, SCRIPTS.size())).accept(new BatchingRuns());
  }

  private void returningWritersCommitTogether() {
    answerAllWriters();
    for (int i = 0; i < WRITERS / 4; i++) {
      sendMultis(4);
      cluster.pass(1);
    }
    expectCommits(1, "for writers that return within 8 ms");
  }

  private void writersThatStayAwayAreNotAwaitedForLong() {
    answerAllWriters();
    long startNanos = cluster.now();
    sendMultis(1);
    expectCommits(1, "for the only writer that returns");
    require(cluster.now() - startNanos < 45 * MILLI, "a write waited for its timeout");
  }

  /** The commit takes over 20 ms, and one in a single group is answered in half of that time. */
  private void answerAllWriters() {
    cluster.latencyMillis = 10;
    cluster.send(multi(List.of(cluster.keyIn(3))), _ -> {});
    sendMultis(WRITERS);
    expectCommits(2, "for writers that arrive together");
  }

  private void sendMultis(int count) {
    for (int i = 0; i < count; i++) {
      cluster.send(multi(List.of(cluster.keyIn(1), cluster.keyIn(2))), _ -> {});
    }
  }

  private void bulkWorkKeepsAShareOfEachGroup() {
    cluster.pass(100);
    sendMultis(2);
    expectCommits(1, "for small requests");
    sendPipelines(20, _ -> hotKey);
    expectCommits(1, "beside small requests");
  }

  private void smallRequestsOnOneKeyAreNoBulkWork() {
    cluster.pass(100);
    sendMultis(2);
    expectCommits(1, "for small requests");
    cluster.pass(100);
    for (int i = 0; i < 250; i++) {
      cluster.send(multi(List.of(hotKey, cluster.keyIn(2), cluster.keyIn(3))), _ -> {});
    }
    expectCommits(1, "for the clients of one key");
  }

  private void aLongBatchDoesNotCountAsStalled() {
    cluster.latencyMillis = 70;
    for (int i = 0; i < 3; i++) {
      expectCommitsOfLongBatch(1, "for a long batch");
    }
    sendPipelines(FULL_COMMIT + 1, _ -> hotKey);
    expectCommits(2, "for a long batch and one more pipeline");
  }

  private void aBatchThatWaitedDoesNotDelayTheNextStall() {
    sendLongBatchToPausedGroup();
    cluster.pass(2_000);
    cluster.resume();
    var _ = cluster.awaitCommits();
    sendLongBatchToPausedGroup();
    cluster.pass(20);
    Stream<String> keys = Stream.of(cluster.keyIn(1), cluster.keyIn(2), hotKey);
    cluster.send(keys.map(key -> "SET " + key + " 0").toList(), _ -> {});
    cluster.pass(250);
    require(cluster.commits() > 0, "an earlier pause kept the lane from proceeding");
  }

  /** A batch of short pipelines would stall as soon as the group is late, whatever its length. */
  private void sendLongBatchToPausedGroup() {
    forgetSmallRequests();
    cluster.pausedGroup = 5;
    sendPipelines(FULL_COMMIT / 2, 2 * PIPELINE_LENGTH, _ -> hotKey);
  }

  private void aLongBatchThatMeetsALockIsDivided() {
    sendWhileHotKeyIsLocked(PIPELINE_LENGTH, _ -> hotKey);
    expectCommits(4, "after a conflict");
    cluster.pass(4_000);
    expectCommitsOfLongBatch(1, "long after a conflict");
  }

  private void aSharedCommitThatMeetsALockShortensTheNext() {
    // Longer pipelines would retry as one batch.
    sendWhileHotKeyIsLocked(/* length= */ 7, i -> i == 0 ? hotKey : cluster.keyIn(1));
    var _ = cluster.awaitCommits();
    expectCommitsOfLongBatch(4, "after a shared commit's conflict");
  }

  /** These pipelines are too few to count as contention. */
  private void oneLockDoesNotScatterPipelines() {
    cluster.lockUntilResume(hotKey, /* primaryGroup= */ GROUPS);
    sendPipelines(WRITERS, i -> i == 0 ? hotKey : cluster.keyIn(1));
    cluster.pass(10);
    cluster.resume();
    int commits = cluster.awaitCommits();
    require(commits < WRITERS / 2, commits + " commits after one lock");
  }

  private void sendWhileHotKeyIsLocked(int length, IntFunction<String> lastKey) {
    forgetSmallRequests();
    cluster.lockUntilResume(hotKey, /* primaryGroup= */ GROUPS);
    sendPipelines(FULL_COMMIT, length, lastKey);
    cluster.pass(15);
    cluster.resume();
    // The Commits that precede the holder's Resolve are rejected, and do not count.
    boolean[] isUnlocked = {false};
    cluster.onCommand = (command, group) -> isUnlocked[0] |= command.hasResolve() && group == 1;
    cluster.base.runUntil("the hot key is unlocked", () -> isUnlocked[0]);
    cluster.forgetCommits();
  }

  private void expectCommitsOfLongBatch(int expected, String when) {
    forgetSmallRequests();
    sendPipelines(FULL_COMMIT, _ -> hotKey);
    expectCommits(expected, when);
  }

  /** Bulk work yields to the small requests of the last second. */
  private void forgetSmallRequests() {
    cluster.pass(1_100);
  }

  /** Sends pipelines over all groups but the last. Those with the same last key share a lane. */
  private void sendPipelines(int count, IntFunction<String> lastKey) {
    sendPipelines(count, PIPELINE_LENGTH, lastKey);
  }

  private void sendPipelines(int count, int length, IntFunction<String> lastKey) {
    for (int i = 0; i < count; i++) {
      Stream<String> ownKeys =
          IntStream.range(1, length).mapToObj(j -> cluster.keyIn(1 + j % (GROUPS - 1)));
      Stream<String> keys = Stream.concat(ownKeys, Stream.of(lastKey.apply(i)));
      cluster.send(keys.map(key -> "SET " + key + " 0").toList(), _ -> {});
    }
  }

  private void pipelinesOverManyGroupsDoNotAllStartAtOnce() {
    int[] writes = {0};
    cluster.onCommand =
        (step, _) ->
            writes[0] +=
                step.getPrepare().getPart().getOpsCount()
                    + step.getCommit().getPart().getOpsCount();
    cluster.latencyMillis = 20;
    Random random = new Random(1);
    for (int i = 0; i < 8 * FULL_COMMIT; i++) {
      Stream<String> keys = random.ints(PIPELINE_LENGTH, 1, GROUPS + 1).mapToObj(cluster::keyIn);
      cluster.send(keys.map(key -> "SET " + key + " 0").toList(), _ -> {});
    }
    cluster.pass(35);
    require(writes[0] > 1_000 && writes[0] < 5_000, writes[0] + " writes are in flight");
    var _ = cluster.awaitCommits();
  }

  private void aSlowGroupDoesNotScatterPipelines() {
    Random random = new Random(1);
    cluster.delayMillis = request -> request.getGroup() == 2 ? 150 : 0;
    for (int round = 0; round < 2; round++) {
      for (int i = 0; i < FULL_COMMIT; i++) {
        List<Integer> groups = randomGroups(random);
        sendPipeline(groups, groups.contains(2) ? _ -> {} : cluster::checkDelay);
      }
      int commits = cluster.awaitCommits();
      require(commits <= 8, commits + " commits beside a slow group");
    }
  }

  private void aFastCommitOfTheCommonLaneEndsIt() {
    Random random = new Random(1);
    cluster.delayMillis = request -> request.getGroup() == 2 || request.getGroup() == 3 ? 90 : 0;
    IntStream.range(0, FULL_COMMIT).forEach(_ -> sendPipeline(randomGroups(random), _ -> {}));
    var _ = cluster.awaitCommits();
    cluster.pass(300);
    // These form a batch behind a slow one, and are too many to share a commit.
    sendPipeline(twoGroups(1, 2), _ -> {});
    cluster.pass(10);
    IntStream.range(0, 16).forEach(i -> sendPipeline(twoGroups(1, 2 + i % 2), _ -> {}));
    cluster.pass(10);
    cluster.delayMillis = _ -> 0;
    var _ = cluster.awaitCommits();

    cluster.latencyMillis = 15;
    LongConsumer onAnswer = millis -> require(millis < 50, "a pipeline waited for another");
    sendPipeline(twoGroups(2, 4), onAnswer);
    cluster.pass(2);
    sendPipeline(twoGroups(3, 5), onAnswer);
    expectCommits(2, "after two groups were slow");
  }

  /** Each pipeline follows its own last answer, and so would find no other to share with. */
  private void aStalledConnectionJoinsTheCommonLaneAtOnce() {
    cluster.latencyMillis = 70;
    // The groups' usual latency follows, so that none of them is late.
    for (int i = 0; i < 12; i++) {
      sendPipeline(twoGroups(1, 2), _ -> {});
      var _ = cluster.awaitCommits();
    }
    int[] running = {0};
    for (int i = 0; i < 12; i++) {
      running[0]++;
      repeatPipeline(cluster.base.port.connectLongLived(false), 4, () -> running[0]--);
      cluster.pass(10);
    }
    cluster.base.runUntil("all pipelines are answered", () -> running[0] == 0);
    require(cluster.commits() <= 24, cluster.commits() + " commits for 48 slow pipelines");
  }

  private void repeatPipeline(SimulatedRedisPort.Connection link, int times, Runnable onEnd) {
    if (times == 0) {
      onEnd.run();
      return;
    }
    List<String> lines =
        twoGroups(1, 2).stream().map(id -> "SET " + cluster.keyIn(id) + " 0").toList();
    link.send(lines, lines.size(), 0, _ -> repeatPipeline(link, times - 1, onEnd));
  }

  private static List<Integer> twoGroups(int first, int second) {
    return IntStream.range(0, PIPELINE_LENGTH).mapToObj(i -> i % 2 == 0 ? first : second).toList();
  }

  /** Cold servers on busy cores answer like this. */
  private void unevenLatenciesDoNotScatterPipelines() {
    Random random = new Random(1);
    cluster.delayMillis = _ -> random.nextInt(200);
    int[] prepares = {0};
    cluster.onCommand = (step, _) -> prepares[0] += step.hasPrepare() ? 1 : 0;
    for (int round = 0; round < 3; round++) {
      for (int i = 0; i < 3 * FULL_COMMIT; i++) {
        sendPipeline(randomGroups(random), _ -> {});
      }
      var _ = cluster.awaitCommits();
    }
    require(prepares[0] <= 2 * 9 * FULL_COMMIT, prepares[0] + " Prepares for 576 pipelines");
  }

  private static List<Integer> randomGroups(Random random) {
    return random.ints(PIPELINE_LENGTH, 1, GROUPS + 1).boxed().toList();
  }

  private void sendPipeline(List<Integer> groups, LongConsumer onAnswer) {
    cluster.send(groups.stream().map(id -> "SET " + cluster.keyIn(id) + " 0").toList(), onAnswer);
  }

  private void aLoadBesideSmallRequestsKeepsLongCommits() {
    PausableCluster loaded = new PausableCluster(PausableCluster.ONE_LOOP_SEED, /* groups= */ 3);
    // These requests are late, so the bulk windows shrink as far as they can.
    loaded.latencyMillis = 30;
    for (int i = 0; i < 30; i++) {
      loaded.send(List.of("SET " + loaded.keyIn(1 + i % 3) + " 0"), _ -> {});
      var _ = loaded.awaitCommits();
    }
    loaded.send(IntStream.range(0, 1_024).mapToObj(i -> "SET load" + i + " 0").toList(), _ -> {});
    int commits = loaded.awaitCommits();
    require(commits == 5, "a load beside small requests took " + commits + " commits");
  }

  private void oneConnectionFillsLongCommits() {
    requireCommitsOfLoad(/* groups= */ 3, 2);
  }

  private void commitsGrowWithTheGroups() {
    requireCommitsOfLoad(/* groups= */ 24, 1);
  }

  private static void requireCommitsOfLoad(int groups, int expected) {
    PausableCluster loaded = new PausableCluster(PausableCluster.ONE_LOOP_SEED, groups);
    loaded.pass(1_100);
    loaded.send(IntStream.range(0, 2_048).mapToObj(i -> "SET load" + i + " 0").toList(), _ -> {});
    int commits = loaded.awaitCommits();
    require(
        commits == expected, "a load over %d groups took %d commits".formatted(groups, commits));
  }

  private void aPipelineOnOneKeyYieldsToSmallRequests() {
    cluster.pass(100);
    sendMultis(2);
    expectCommits(1, "for small requests");
    cluster.send(Collections.nCopies(512, "INCR " + hotKey), _ -> {});
    int[] writes = {0};
    cluster.onCommand = (step, _) -> writes[0] += step.hasPut() || step.hasCommit() ? 1 : 0;
    var _ = cluster.awaitCommits();
    require(writes[0] == 2, writes[0] + " batches for a long pipeline on one key");
  }

  private void setAndExpireNeedNoRead() {
    cluster.latencyMillis = 20;
    long startNanos = cluster.now();
    String reply = call("MULTI", "SET k v", "EXPIRE k 60", "EXEC");
    require(cluster.now() - startNanos < 40 * MILLI, "SET and EXPIRE took two round trips");
    require(reply.equals("[OK, 1]") && call("TTL k").equals("60"), "the TTL was not set");
  }

  private void anExpiryTimeThatWasReadIsExact() {
    cluster.latencyMillis = 20;
    String other = cluster.keyIn(2);
    cluster.onCommand =
        (command, group) ->
            require(
                command.getSerializedSize() > 0 || group == 1, "the clock came from another group");
    String reply =
        call(
            "MULTI",
            "SET " + other + " v",
            "SET " + hotKey + " v",
            "EXPIRE " + hotKey + " 60",
            "PEXPIRETIME " + hotKey,
            "EXEC");
    require(reply.endsWith(call("PEXPIRETIME " + hotKey) + "]"), "the expiry time has changed");
  }

  private void expireKeepsTheTypeOfAKeyThatWasNotRead() {
    var _ = call("MULTI", "SET k v", "DEL k", "HSET k f v", "EXPIRE k 60", "EXEC");
    require(call("TYPE k").equals("hash"), "EXPIRE has changed the key's type");
  }

  private void steadyCommitsAreForgottenTwiceASecond() {
    int[] forgets = {0};
    cluster.onCommand = (command, _) -> forgets[0] += command.hasForget() ? 1 : 0;
    for (int i = 0; i < 30; i++) {
      sendMultis(1);
      cluster.pass(40);
    }
    require(forgets[0] == 2, forgets[0] + " Forgets in 1.2 s");
  }

  /** Returns the last reply. */
  private String call(String... lines) {
    List<String> last = new ArrayList<>();
    cluster
        .base
        .port
        .connectLongLived(false)
        .send(List.of(lines), lines.length, 0, all -> last.add(RedisText.of(all.getLast())));
    cluster.base.runUntil("the commands are answered", () -> !last.isEmpty());
    return last.getFirst();
  }

  private void expectCommits(int expected, String when) {
    int commits = cluster.awaitCommits();
    require(commits == expected, "%d commits instead of %d %s".formatted(commits, expected, when));
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation("writes take few rounds", otherwise);
    }
  }
}
