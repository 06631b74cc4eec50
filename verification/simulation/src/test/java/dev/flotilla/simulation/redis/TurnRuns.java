package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.redis.PausableCluster.MILLI;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Prepare;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.Turn;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A scripted run for each rule by which balancers that write the same keys take turns. */
public final class TurnRuns {
  private static final int GROUPS = 3;
  private static final int KEYS = 300;
  private static final StepRequest OTHERS_TICKET =
      StepRequest.of(Turn.newBuilder().setTicket(1).build(), /* slot= */ 0);

  private static final List<Consumer<TurnRuns>> SCRIPTS =
      List.of(
          TurnRuns::turnsEndTheAborts,
          TurnRuns::turnsEndWithTheConflicts,
          TurnRuns::aQueueThatStandsStillIsNotAwaited,
          TurnRuns::aDeadBalancersTicketExpires,
          TurnRuns::oneConflictStartsNoTurns,
          TurnRuns::sharedCommitsReleaseTheirLocksWithinTheirTurn,
          run -> run.aLockedKeyHoldsUpNoTurn(/* pipelined= */ 2),
          run -> run.aLockedKeyHoldsUpNoTurn(/* pipelined= */ 200),
          TurnRuns::turnsBesideAnotherBalancerLastHalfAMinute,
          TurnRuns::aTurnTakesThePipelinesOfAllConnections,
          TurnRuns::aTurnAwaitsTheReturningPipelines,
          TurnRuns::aPausedGroupDelaysNoOtherPipelineOfTheCommonLane,
          TurnRuns::oneConflictResumesTheTurns,
          TurnRuns::aTurnOutlastsALockThatIsBeingReleased,
          TurnRuns::aStalledBatchRejoinsTheCommonLane);

  private final PausableCluster cluster =
      new PausableCluster(PausableCluster.ONE_LOOP_SEED, GROUPS);
  private final List<String> keys =
      IntStream.range(0, KEYS).mapToObj(i -> cluster.keyIn(1 + i % GROUPS)).toList();
  private final List<SimulatedRedisPort> ports =
      List.of(cluster.base.port, cluster.base.newPort(), cluster.base.newPort());
  private final Random random = new Random(1);
  private final int[] answered = new int[ports.size()];
  private int running;
  private int stopAt;
  private int prepares;
  private int queries;

  private TurnRuns() {
    cluster.latencyMillis = 2;
    cluster.onCommand = (command, _) -> prepares += command.hasPrepare() ? 1 : 0;
    cluster.onTurn = _ -> queries++;
    cluster.pass(1_100); // Bulk work yields to the small requests of the last second.
  }

  /**
   * Runs the script that the seed selects, counting from 1. A broken rule is a {@link Violation}.
   */
  public static void checkOneRule(long seed) {
    SCRIPTS.get(Math.floorMod(seed - 1, SCRIPTS.size())).accept(new TurnRuns());
  }

  public static void checkEachRule() {
    SCRIPTS.forEach(script -> script.accept(new TurnRuns()));
  }

  private void turnsEndTheAborts() {
    startTurns();
    overwrite(6); // The last balancer joins the turns.
    overwrite(30);
    require(cluster.commits() == 30, cluster.commits() + " commits for 30 pipelines");
    require(prepares == 30 * (GROUPS - 1), prepares + " Prepares for 30 pipelines");
    require(queries <= 30 * 9, queries + " queries for 30 turns");
    require(IntStream.of(answered).allMatch(count -> count >= 9), "a balancer was overtaken");

    cluster.pass(4_100);
    overwrite(12);
    require(prepares <= 2 * 12 * (GROUPS - 1), prepares + " Prepares when the turns start again");
    overwrite(12);
    require(cluster.commits() == 12, "the conflict that started the turns again shortened commits");
  }

  private void turnsEndWithTheConflicts() {
    startTurns();
    cluster.pass(4_100);
    queries = 0;
    var _ = timeOfPipeline(keys);
    require(queries == 0, "turns outlast the conflicts");
  }

  private void turnsBesideAnotherBalancerLastHalfAMinute() {
    startTurns();
    long startNanos = cluster.now();
    do {
      send(OTHERS_TICKET);
      queries = 0;
      var _ = timeOfPipeline(keys.subList(0, GROUPS));
      require(cluster.now() - startNanos < 32_000 * MILLI, "turns outlast the conflicts");
    } while (queries > 1);
    require(cluster.now() - startNanos > 28_000 * MILLI, "turns end although others take them");
  }

  /** The pipelines arrive one by one, and too few have a key in common to form one lane. */
  private void aTurnTakesThePipelinesOfAllConnections() {
    startTurns();
    cluster.latencyMillis = 20;
    sendPipelinesOneByOne(32);
    int commits = cluster.awaitCommits();
    require(commits <= 2, commits + " commits for the pipelines of two turns");
  }

  private void aTurnAwaitsTheReturningPipelines() {
    startTurns();
    cluster.latencyMillis = 20;
    boolean[] isAnswered = {false};
    sendPipelinesOneByOne(1);
    cluster.pass(10);
    IntStream.range(0, 16).forEach(i -> cluster.send(newPipeline(i), _ -> isAnswered[0] = true));
    cluster.pass(70);
    sendPipelinesOneByOne(8);
    cluster.base.runUntil("the second turn ends", () -> isAnswered[0]);
    cluster.forgetCommits();
    sendPipelinesOneByOne(12);
    int commits = cluster.awaitCommits();
    require(commits == 1, commits + " commits for the waiting and the returning pipelines");
  }

  private void aPausedGroupDelaysNoOtherPipelineOfTheCommonLane() {
    var _ = splitCommonLaneByPause();
    cluster.resume();
    var _ = cluster.awaitCommits();
  }

  /** Checks the delay of the pipeline that needs no paused group, and returns the other's keys. */
  private List<String> splitCommonLaneByPause() {
    startTurns();
    List<String> beside =
        Stream.generate(this::newKeysBesideQueue).limit(8).flatMap(List::stream).toList();
    List<String> affected = new ArrayList<>(newKeysBesideQueue());
    affected.addAll(keys.subList(0, 14));
    // The two pipelines wait behind this one, and then form one batch.
    cluster.send(newPipeline(0), _ -> cluster.pausedGroup = groupOfQueue());
    cluster.pass(3);
    cluster.send(sets(affected), _ -> {});
    cluster.send(sets(beside), cluster::checkDelay);
    cluster.pass(300);
    return affected;
  }

  private void sendPipelinesOneByOne(int count) {
    for (int i = 0; i < count; i++) {
      cluster.send(newPipeline(i), _ -> {});
      cluster.pass(1);
    }
  }

  /** Returns SETs of new keys in two of the three groups. */
  private List<String> newPipeline(int number) {
    return sets(
        IntStream.range(0, 16)
            .mapToObj(i -> cluster.keyIn(1 + (number + i % 2) % GROUPS))
            .toList());
  }

  private void aQueueThatStandsStillIsNotAwaited() {
    startTurns();
    cluster.pausedGroup = groupOfQueue();
    cluster.checkDelay(timeOfPipeline(newKeysBesideQueue()));
    require(queries > 0, "the commit took no turn");
  }

  private int groupOfQueue() {
    return cluster.base.world.topology().slots().groupOf(0);
  }

  private List<String> newKeysBesideQueue() {
    return IntStream.rangeClosed(1, GROUPS)
        .filter(group -> group != groupOfQueue())
        .mapToObj(cluster::keyIn)
        .toList();
  }

  private void aDeadBalancersTicketExpires() {
    startTurns();
    send(OTHERS_TICKET);
    long blockedMillis = timeOfPipeline(keys.subList(0, GROUPS));
    long freeMillis = timeOfPipeline(keys.subList(0, GROUPS));
    require(
        freeMillis < 30 && blockedMillis >= 900 && blockedMillis < 1_100,
        blockedMillis + " ms, then " + freeMillis);
  }

  private void oneConflictStartsNoTurns() {
    causeOneConflict();
    var _ = timeOfPipeline(keys);
    require(queries == 0, "one conflict has started turns");
  }

  private void oneConflictResumesTheTurns() {
    startTurns();
    cluster.pass(4_100);
    for (int i = 0; i < 30; i++) {
      var _ = timeOfPipeline(keys);
    }
    require(queries == 0, "a lone balancer takes turns");
    causeOneConflict();
    var _ = timeOfPipeline(keys);
    require(queries > 0, "a balancer that returns must cause many conflicts again");
  }

  private void causeOneConflict() {
    cluster.lockUntilResume(keys.get(1), /* primaryGroup= */ GROUPS);
    cluster.send(sets(keys), _ -> {});
    cluster.pass(20);
    cluster.resume();
    var _ = cluster.awaitCommits();
  }

  private void aTurnOutlastsALockThatIsBeingReleased() {
    startTurns();
    StepRequest release = lockSecondKey();
    prepares = 0;
    cluster.onCommand =
        (command, _) -> {
          if (command.hasPrepare() && ++prepares == GROUPS - 1) {
            cluster.base.port.process.after(MILLI, () -> start(release));
          }
        };
    var _ = timeOfPipeline(keys);
    require(prepares == GROUPS, prepares + " Prepares, although only one group had a lock");
  }

  private void aStalledBatchRejoinsTheCommonLane() {
    cluster.send(sets(splitCommonLaneByPause()), _ -> {});
    cluster.pass(20);
    prepares = 0;
    cluster.resume();
    var _ = cluster.awaitCommits();
    require(prepares == GROUPS - 1, prepares + " Prepares for the pipelines that have waited");
  }

  private void sharedCommitsReleaseTheirLocksWithinTheirTurn() {
    startTurns();
    List<String> sent = new ArrayList<>();
    cluster.onCommand = (command, _) -> sent.add(command.hasResolve() ? "Resolve" : "other");
    cluster.onTurn = turn -> sent.add(turn.getEnds() ? "end" : "other");
    // A delayed Resolve for the queue's group would travel with the query that ends the turn.
    for (int i = 0; i < 8; i++) {
      cluster.send(sets(newKeysBesideQueue()), _ -> {});
    }
    require(cluster.awaitCommits() == 1, "the pipelines of one turn share no commit");
    cluster.pass(50);
    sent.removeIf("other"::equals);
    require(sent.equals(List.of("Resolve", "end")), "a turn ends with " + sent);
  }

  private void aLockedKeyHoldsUpNoTurn(int pipelined) {
    startTurns();
    var _ = lockSecondKey();
    cluster
        .base
        .port
        .connectLongLived(false)
        .send(sets(keys.subList(0, pipelined)), pipelined, 0, _ -> {});
    for (int i = 0; i < 10; i++) {
      cluster.checkDelay(timeOfPipeline(keys.subList(KEYS - GROUPS, KEYS)));
    }
    queries = 0;
    cluster.pass(200);
    require(queries == 0, "a batch behind a lock keeps taking turns");
  }

  /** Locks the key for a transaction that never commits, and returns the step that releases it. */
  private StepRequest lockSecondKey() {
    Attempt.Builder abandoned = Attempt.newBuilder().setBallot(1L << 40);
    Put.Builder put = Put.newBuilder().setKey(ByteString.copyFromUtf8("redis/0/" + keys.get(1)));
    int slot = Slots.of(put.getKey());
    Prepare.Builder lock = Prepare.newBuilder().setAttempt(abandoned);
    lock.getPartBuilder().addOpsBuilder().setPut(put);
    send(StepRequest.of(Command.newBuilder().setPrepare(lock), slot, false));
    Resolve.Builder release = Resolve.newBuilder().setAttempt(abandoned);
    release.addLocksBuilder().setSlot(slot);
    return StepRequest.of(Command.newBuilder().setResolve(release), slot, false);
  }

  private void send(StepRequest step) {
    start(step);
    cluster.pass(10);
  }

  private void start(StepRequest step) {
    var _ =
        cluster.base.port.process.router().executeStep(step, new CallOptions(1_000 * MILLI, null));
  }

  private void startTurns() {
    overwrite(45);
    require(queries > 0, "conflicts start no turns");
    cluster.pass(20);
    cluster.forgetCommits();
    queries = 0;
  }

  /** Sends so many pipelines of all keys, one at a time through each balancer. */
  private void overwrite(int pipelines) {
    cluster.forgetCommits();
    prepares = 0;
    queries = 0;
    stopAt = pipelines;
    for (int port = 0; port < ports.size(); port++) {
      answered[port] = 0;
      overwriteThrough(port);
    }
    cluster.base.runUntil("all pipelines are answered", () -> running == 0);
  }

  private void overwriteThrough(int port) {
    if (stopAt-- <= 0) {
      return;
    }
    List<String> shuffled = new ArrayList<>(keys);
    Collections.shuffle(shuffled, random);
    running++;
    ports
        .get(port)
        .connectLongLived(false)
        .send(
            sets(shuffled),
            KEYS,
            0,
            replies -> {
              require(RedisText.of(replies.getLast()).equals("OK"), "a write has failed");
              running--;
              answered[port]++;
              overwriteThrough(port);
            });
  }

  private long timeOfPipeline(List<String> written) {
    long[] tookMillis = {0};
    cluster.send(sets(written), millis -> tookMillis[0] = millis);
    var _ = cluster.awaitCommits();
    return tookMillis[0];
  }

  private static List<String> sets(List<String> written) {
    return written.stream().map(key -> "SET " + key + " 0").toList();
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation("balancers on the same keys take turns", otherwise);
    }
  }
}
