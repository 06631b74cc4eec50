package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.redis.PausableCluster.MILLI;
import static dev.flotilla.simulation.redis.PausableCluster.multi;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A scripted run for each rule on how long commits keep their locks, and how others wait for them.
 */
public final class LockWaitRuns {
  private static final List<Consumer<LockWaitRuns>> SCRIPTS =
      List.of(
          LockWaitRuns::resolveIsSentJustBeforeTheNextPrepare,
          LockWaitRuns::aReadDoesNotWaitForADelayedResolve,
          LockWaitRuns::resolveIsDelayedOnlyBriefly,
          LockWaitRuns::onlyBlindBulkWritesBackOffForWholeSteps,
          LockWaitRuns::aLockWaitLeavesTheCommitItsTimeout,
          LockWaitRuns::aLongBatchAwaitsItsTurnBeforeItStalls,
          LockWaitRuns::aShortBatchStallsWithoutDelay,
          LockWaitRuns::oneLockedKeyDoesNotDelayAStall,
          LockWaitRuns::aKeyInEveryCommitIsUnlockedAtOnce,
          LockWaitRuns::aWaitForALeaderEndsTheWaitForATurn,
          LockWaitRuns::aCommitInDoubtIgnoresEarlierLockWaits,
          LockWaitRuns::aSlowPrepareLeavesTheCommitItsTimeout);

  private final PausableCluster cluster =
      new PausableCluster(PausableCluster.ONE_LOOP_SEED, /* groups= */ 4);
  private final String hotKey = cluster.keyIn(2);
  private final List<String> steps = new ArrayList<>();

  private LockWaitRuns() {
    cluster.onCommand =
        (command, _) -> {
          if (command.hasPrepare() || command.hasResolve()) {
            steps.add(command.hasPrepare() ? "Prepare" : "Resolve");
          }
        };
  }

  /** Throws a {@link Violation} if a rule is broken. */
  public static void checkEachRule() {
    SCRIPTS.forEach(script -> script.accept(new LockWaitRuns()));
  }

  /** Runs only the script that the seed selects, counting from 1. */
  public static void checkOneRule(long seed) {
    SCRIPTS.get(Math.floorMod(seed - 1, SCRIPTS.size())).accept(new LockWaitRuns());
  }

  private void resolveIsSentJustBeforeTheNextPrepare() {
    commitTogether(/* writers= */ 4, /* latencyMillis= */ 10);
    cluster.pass(5);
    expectSteps("Prepare");
    commitTogether(/* writers= */ 1, /* latencyMillis= */ 10);
    expectSteps("Resolve", "Prepare", "Resolve");
  }

  private void aReadDoesNotWaitForADelayedResolve() {
    commitTogether(/* writers= */ 4, /* latencyMillis= */ 10);
    cluster.latencyMillis = 0;
    cluster.send(
        List.of("GET " + hotKey), millis -> require(millis < 12, "a read took " + millis + " ms"));
    var _ = cluster.awaitCommits();
  }

  private void resolveIsDelayedOnlyBriefly() {
    commitTogether(/* writers= */ 4, /* latencyMillis= */ 0);
    cluster.pass(12);
    expectSteps("Prepare", "Resolve");
    commitTogether(/* writers= */ 4, /* latencyMillis= */ 40);
    cluster.pass(21);
    expectSteps("Prepare", "Resolve");
  }

  private void aKeyInEveryCommitIsUnlockedAtOnce() {
    for (int i = 0; i < 3; i++) {
      commitTogether(/* writers= */ 4, /* latencyMillis= */ 10);
    }
    require(steps.getLast().equals("Resolve"), "a hot key stayed locked");
  }

  private void commitTogether(int writers, int latencyMillis) {
    cluster.latencyMillis = latencyMillis;
    for (int i = 0; i < writers; i++) {
      cluster.send(multi(List.of(cluster.keyIn(1), i == 0 ? hotKey : cluster.keyIn(2))), _ -> {});
    }
    var _ = cluster.awaitCommits();
  }

  private void onlyBlindBulkWritesBackOffForWholeSteps() {
    int small = countAttempts(pipeline(/* length= */ 4, "SET %s 0"));
    int conditional = countAttempts(pipeline(/* length= */ 16, "INCR %s"));
    int bulk = countAttempts(pipeline(/* length= */ 16, "SET %s 0"));
    require(
        bulk <= 12 && small > 20 && conditional > 20,
        "%d bulk, %d small and %d conditional attempts".formatted(bulk, small, conditional));
  }

  /** Counts the attempts of a pipeline whose last key is locked for a second. */
  private int countAttempts(List<String> lines) {
    // The first run caches the keys, or reading them would wait for the lock.
    cluster.send(lines, _ -> {});
    var _ = cluster.awaitCommits();
    cluster.lockUntilResume(hotKey, /* primaryGroup= */ 4);
    cluster.latencyMillis = 10;
    steps.clear();
    cluster.send(lines, _ -> {});
    cluster.pass(1_000);
    int preparesPerAttempt = 2;
    int attempts = Collections.frequency(steps, "Prepare") / preparesPerAttempt;
    cluster.resume();
    var _ = cluster.awaitCommits();
    return attempts;
  }

  private void aLockWaitLeavesTheCommitItsTimeout() {
    cluster.lockUntilResume(hotKey, /* primaryGroup= */ 4);
    cluster.send(pipeline(/* length= */ 4, "SET %s 0"), _ -> {});
    cluster.pass(2_500);
    cluster.resume();
    cluster.pausedGroup = 1;
    cluster.pass(1_000);
    cluster.resume();
    require(cluster.awaitCommits() > 0, "the pipeline did not commit");
  }

  private void aSlowPrepareLeavesTheCommitItsTimeout() {
    cluster.latencyMillis = 1_700;
    cluster.send(pipeline(/* length= */ 4, "SET %s 0"), _ -> {});
    require(cluster.awaitCommits() > 0, "the pipeline did not commit");
  }

  private void aCommitInDoubtIgnoresEarlierLockWaits() {
    AwaitsOutcomeOnce policy = new AwaitsOutcomeOnce();
    cluster.lockUntilResume(hotKey, /* primaryGroup= */ 4);
    var answer = sendBulkWrite(new CallOptions(3_000 * MILLI, null, policy));
    cluster.pass(1_500);
    cluster.resume();
    cluster.pausedGroup = 1;
    cluster.base.runUntil("the Commit is in doubt", () -> policy.inDoubtSinceNanos != 0);
    cluster.forgetCommits();
    cluster.pass(100);
    require(cluster.commits() > 0, "a Commit in doubt backed off as if it had met a lock");
    cluster.pass(3_200);
    require(answer.isDone(), "a Commit in doubt outlasted its timeout");
  }

  /** Has a Commit in doubt sent again for one more timeout. */
  private final class AwaitsOutcomeOnce implements RetryPolicy {
    long inDoubtSinceNanos;

    @Override
    public boolean mayRetry(boolean inDoubt) {
      return true;
    }

    @Override
    public boolean timesEachStep() {
      return true;
    }

    @Override
    public boolean awaitsOutcome() {
      if (inDoubtSinceNanos == 0) {
        inDoubtSinceNanos = cluster.now();
      }
      return cluster.now() == inDoubtSinceNanos;
    }
  }

  /** Writes keys in group 1, which becomes the primary, and the hot key. */
  private CompletableFuture<KvAnswer> sendBulkWrite(CallOptions options) {
    List<Command> ops =
        Stream.concat(Stream.generate(() -> cluster.keyIn(1)).limit(15), Stream.of(hotKey))
            .map(key -> Put.newBuilder().setKey(ByteString.copyFromUtf8("redis/0/" + key)))
            .map(put -> Command.newBuilder().setPut(put).build())
            .toList();
    return cluster.base.port.process.router().execute(KvRequest.Txn.ordered(ops, null), options);
  }

  private void aLongBatchAwaitsItsTurnBeforeItStalls() {
    sendBehindLockedBatch(/* length= */ 64, List.of(hotKey, cluster.keyIn(3)));
    require(cluster.commits() == 0, "a pipeline was cut up around the long batch");
    cluster.pass(500);
    require(cluster.commits() == 1, "the lane did not proceed");
  }

  private void aWaitForALeaderEndsTheWaitForATurn() {
    List<String> lockedKeys = List.of(hotKey, cluster.keyIn(3));
    sendBehindLockedBatch(/* length= */ 64, lockedKeys, /* latencyMillis= */ 60);
    cluster.pausedGroup = 2;
    boolean[] isHeldBack = {false};
    cluster.onCommand = (command, group) -> isHeldBack[0] |= command.hasPrepare() && group == 2;
    cluster.base.runUntil("the batch retries", () -> isHeldBack[0]);
    var transfer = TransferLeadershipRequest.newBuilder().setGroup(2).setTarget(3).build();
    var _ = cluster.base.world.leader(2).runtime().transferLeadership(transfer);
    cluster.pass(50);
    require(cluster.commits() == 0, "the batch did not await its turn");
    // The former leader rejects the Prepare, and the new one does not answer.
    cluster.resume();
    cluster.pausedGroup = 2;
    cluster.pass(300);
    require(cluster.commits() > 0, "the lane waited for a group's new leader");
  }

  private void aShortBatchStallsWithoutDelay() {
    sendBehindLockedBatch(/* length= */ 4, List.of(hotKey, cluster.keyIn(3)));
    require(cluster.commits() == 1, "the lane waited for a short batch");
  }

  private void oneLockedKeyDoesNotDelayAStall() {
    sendBehindLockedBatch(/* length= */ 64, List.of(hotKey));
    require(cluster.commits() == 1, "the lane waited for a single lock");
  }

  private void sendBehindLockedBatch(int length, List<String> lockedKeys) {
    sendBehindLockedBatch(length, lockedKeys, /* latencyMillis= */ 10);
  }

  /** The second pipeline can commit its first commands once the first has stalled. */
  private void sendBehindLockedBatch(int length, List<String> lockedKeys, int latencyMillis) {
    List<String> lines = new ArrayList<>(pipeline(length, "SET %s 0"));
    for (String key : lockedKeys) {
      cluster.lockUntilResume(key, /* primaryGroup= */ 4);
      lines.add("SET " + key + " 0");
    }
    cluster.latencyMillis = latencyMillis;
    cluster.send(lines.stream().distinct().toList(), _ -> {});
    cluster.pass(10);
    cluster.forgetCommits();
    cluster.send(pipeline(/* length= */ 4, "SET %s 0"), _ -> {});
    cluster.pass(200);
  }

  /**
   * Returns commands for group 1, which becomes the primary, for group 3, and a SET of the hot key.
   */
  private List<String> pipeline(int length, String command) {
    Stream<String> own =
        Stream.iterate(1, _ -> 3)
            .limit(length - 1L)
            .map(group -> command.formatted(cluster.keyIn(group)));
    return Stream.concat(own, Stream.of("SET " + hotKey + " 0")).toList();
  }

  private void expectSteps(String... expected) {
    require(steps.equals(List.of(expected)), steps + " instead of " + List.of(expected));
    steps.clear();
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation("locks cost little time and work", otherwise);
    }
  }
}
