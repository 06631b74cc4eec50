package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.redis.PausableCluster.MILLI;
import static org.junit.jupiter.api.Assertions.assertAll;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Freeze;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Pin;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.RangeStep;
import dev.flotilla.proto.kv.v1.ReadPin;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Scripted runs for the rules of range locks that need a certain step to be late, or that bound a
 * wait. Listings go to one Redis server, and their rivals to another.
 */
public final class RangeLockRuns {
  private static final List<Consumer<RangeLockRuns>> SCRIPTS =
      List.of(
          RangeLockRuns::keysIsOneInstant,
          RangeLockRuns::databaseSizeIsOneInstant,
          RangeLockRuns::aLongListingIsOneInstant,
          RangeLockRuns::aSilentGroupEndsAllLeases,
          RangeLockRuns::aSlowListingKeepsItsLock,
          RangeLockRuns::aDeadGroupMeansNoLock,
          RangeLockRuns::aLockGivesUpWaitingForAKey,
          RangeLockRuns::waitingListingsShareALock,
          RangeLockRuns::aLateListingSharesNoResult,
          RangeLockRuns::holdersDoNotDeadlock,
          RangeLockRuns::aLockYieldsToAnOlderTransaction,
          RangeLockRuns::transactionsLeaveWritersTime,
          RangeLockRuns::plainListingsLeaveWritersMostTime,
          RangeLockRuns::aFlushGetsItsTurn,
          RangeLockRuns::aHandoverGetsItsTurn,
          RangeLockRuns::anExportIsOneInstant,
          RangeLockRuns::aWideLockGetsItsTurn);

  private static final String INSTANT_RULE = "a listing is one instant";
  private static final String DEADLOCK_RULE = "range locks and intents do not wait for each other";
  private static final String DELAY_RULE = "a stuck listing delays writers only briefly";
  private static final String STARVATION_RULE = "range locks do not starve writers";
  private static final String TURN_RULE =
      "range locks take turns with each other, flushes and handovers";
  private static final int TURN_MILLIS = 600;
  private static final String KEYS = "KEYS a*";

  /** A pipeline that was sent, with its last reply and its duration once it has ended. */
  private static final class Call {
    String reply = "";
    long millis = Long.MAX_VALUE;

    boolean hasEnded() {
      return millis != Long.MAX_VALUE;
    }
  }

  private final PausableCluster cluster =
      new PausableCluster(PausableCluster.ONE_LOOP_SEED, /* groups= */ 2);
  private final SimulatedRedisPort lister = cluster.base.port;
  private final SimulatedRedisPort rival = cluster.base.newPort();
  private final String first = cluster.keyIn("a", 1);
  private final String second = cluster.keyIn("a", 2);

  /** The kinds of the range steps that were sent to the first group. */
  private final List<RangeStep.Kind> rangeSteps = new ArrayList<>();

  private int writes;

  private RangeLockRuns() {
    cluster.onCommand =
        (command, group) -> {
          if (command.hasRangeStep() && group == 1) {
            rangeSteps.add(command.getRangeStep().getKind());
          }
        };
  }

  /** Reports all rules that are broken. */
  public static void checkEachRule() {
    assertAll(SCRIPTS.stream().map(script -> () -> script.accept(new RangeLockRuns())));
  }

  /** Checks the rule with this number. */
  public static void checkOneRule(long seed) {
    SCRIPTS.get(Math.floorMod(seed - 1, SCRIPTS.size())).accept(new RangeLockRuns());
  }

  private void keysIsOneInstant() {
    listWhileAKeyMoves(KEYS, List.of("[" + first + "]", "[" + second + "]"));
  }

  private void databaseSizeIsOneInstant() {
    listWhileAKeyMoves("DBSIZE", List.of(String.valueOf(Long.parseLong(call("DBSIZE")) + 1)));
  }

  private void listWhileAKeyMoves(String listing, List<String> possible) {
    call("SET " + first + " v");
    keepRenaming(first, second);
    for (int i = 0; i < 12; i++) {
      int millis = 10 + i;
      cluster.delayMillis = request -> listsSecondGroup(request) ? millis : 0;
      String reply = call(listing);
      require(possible.contains(reply), INSTANT_RULE, listing + " gave " + reply);
    }
  }

  private void keepRenaming(String from, String to) {
    rival
        .connectLongLived(false)
        .sendForLastReply(List.of("RENAME " + from + " " + to), _ -> keepRenaming(to, from));
  }

  private void aLongListingIsOneInstant() {
    for (int i = 0; i < 12; i++) {
      call(
          IntStream.range(100 * i, 100 * i + 100)
              .mapToObj(number -> "a-" + number + " v")
              .collect(Collectors.joining(" ", "MSET ", "")));
    }
    // A listing asks each group for its first page, and only then for more.
    int[] pages = {0};
    delayFor(300, request -> lists(request) && request.getGroup() == 1 && ++pages[0] > 1);
    Call listing = send(lister, KEYS);
    cluster.pass(100);
    // The old name is on the first page, and the new one is on the last.
    Call rename = await(send(rival, "RENAME a-0 az"));
    require(rename.millis < 100, DELAY_RULE, "a RENAME took " + rename.millis + " ms");
    int keys = await(listing).reply.split(",", -1).length;
    require(keys == 1_200, INSTANT_RULE, "KEYS found " + keys + " keys");
  }

  private void aSilentGroupEndsAllLeases() {
    call("SET " + first + " v");
    delayFor(2_000, request -> listsSecondGroup(request) || is(request, RangeStep.Kind.KIND_RENEW));
    Call listing = send(lister, KEYS);
    cluster.pass(50);
    Call rename = await(send(rival, "RENAME " + first + " " + second));
    require(rename.millis < 1_400, DELAY_RULE, "a RENAME took " + rename.millis + " ms");
    require(await(listing).reply.equals("[" + second + "]"), INSTANT_RULE, listing.reply);
  }

  private void aSlowListingKeepsItsLock() {
    delayFor(1_200, RangeLockRuns::listsSecondGroup);
    call(KEYS);
    require(count(RangeStep.Kind.KIND_LOCK) == 1, "a holder renews its lease", "" + rangeSteps);
  }

  private void aDeadGroupMeansNoLock() {
    cluster.pausedGroup = 2;
    send(lister, KEYS);
    cluster.pass(50);
    Call write = await(send(rival, "SET " + first + " v"));
    require(write.millis < 100, DELAY_RULE, "a SET took " + write.millis + " ms");
  }

  private void aLockGivesUpWaitingForAKey() {
    delayFor(3_000, request -> commandOf(request).hasResolve() || commandOf(request).hasCommit());
    // The first key's group decides the transaction, so only the second key gets a lock.
    send(rival, "MSET " + cluster.keyIn("b", 1) + " v " + second + " v");
    cluster.pass(20);
    send(lister, KEYS);
    cluster.pass(700);
    require(count(RangeStep.Kind.KIND_LOCK) > 0, "the script works", "no lock was taken");
    require(count(RangeStep.Kind.KIND_RELEASE) > 0, DELAY_RULE, "the first group is still locked");
  }

  private void waitingListingsShareALock() {
    cluster.delayMillis = request -> listsSecondGroup(request) ? 50 : 0;
    List<Call> listings = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      listings.add(send(lister, KEYS));
      cluster.pass(2);
    }
    listings.forEach(this::await);
    long locks = count(RangeStep.Kind.KIND_LOCK);
    require(locks <= 4, "listings that wait share a lock", "they took " + locks);
  }

  private void aLateListingSharesNoResult() {
    delayFor(300, request -> is(request, RangeStep.Kind.KIND_RELEASE));
    send(lister, KEYS);
    cluster.pass(50);
    await(send(rival, "SET " + first + " v"));
    String reply = call(KEYS);
    require(reply.equals("[" + first + "]"), "a listing sees all earlier writes", reply);
  }

  /** Each transaction locks a range, and then needs a key in the other's range. */
  private void holdersDoNotDeadlock() {
    delayFor(100, RangeLockRuns::locksKey);
    Call one = send(lister, "MULTI", KEYS, "SET b v", "EXEC");
    Call other = send(rival, "MULTI", "KEYS b*", "SET a v", "EXEC");
    requireBothEndWithin(1_000, one, other);
    String replies = one.reply + other.reply;
    require(
        List.of("[[], OK][[b], OK]", "[[a], OK][[], OK]").contains(replies), INSTANT_RULE, replies);
  }

  /** The older transaction has one key in the range, and still needs another. */
  private void aLockYieldsToAnOlderTransaction() {
    delayFor(150, request -> request.getGroup() == 2 && locksKey(request));
    Call older = send(rival, "MULTI", "KEYS b*", "MSET " + first + " v " + second + " v", "EXEC");
    cluster.pass(100);
    requireBothEndWithin(300, older, send(lister, KEYS));
  }

  private void requireBothEndWithin(long millis, Call one, Call other) {
    cluster.pass(millis);
    require(one.hasEnded() && other.hasEnded(), DEADLOCK_RULE, "after " + millis + " ms");
  }

  private void transactionsLeaveWritersTime() {
    requireWritersShare(/* percent= */ 25, "MULTI", KEYS, "EXEC");
  }

  private void plainListingsLeaveWritersMostTime() {
    requireWritersShare(/* percent= */ 75, KEYS);
  }

  /** Compares a writer's rate beside an endless series of slow listings with its rate alone. */
  private void requireWritersShare(int percent, String... listing) {
    repeat(rival, List.of("SET " + first + " v"), () -> writes++);
    cluster.pass(200);
    int alone = writes;
    cluster.delayMillis = request -> listsSecondGroup(request) ? 50 : 0;
    repeat(lister, List.of(listing), () -> {});
    cluster.pass(2_000);
    int share = 100 * (writes - alone) / (10 * alone);
    require(share >= percent, STARVATION_RULE, "a writer kept " + share + "% of its rate");
    require(count(RangeStep.Kind.KIND_LOCK) > 2, "writers do not starve listings", "" + rangeSteps);
  }

  private void aFlushGetsItsTurn() {
    requireTurn("FLUSHDB");
  }

  private void aWideLockGetsItsTurn() {
    requireTurn("KEYS *");
  }

  private void requireTurn(String line) {
    keepSomeRangeLocked();
    Call call = send(rival, line);
    cluster.pass(TURN_MILLIS);
    require(call.hasEnded(), TURN_RULE, line + " still waits");
  }

  private void aHandoverGetsItsTurn() {
    keepSomeRangeLocked();
    World world = cluster.base.world;
    GroupCalls calls =
        new RouterGroupCalls(world.host(1).openRouter(world.topology().layout()).router());
    int slot = world.topology().slots().ranges(1).getFirst().to() - 1;
    Freeze.Builder freeze = Freeze.newBuilder().addSlots(slot);
    ByteString step =
        MoveCommand.newBuilder().setMoveId(1).setFreeze(freeze).build().toByteString();
    long endNanos = cluster.now() + TURN_MILLIS * MILLI;
    while (Protobufs.parse(MoveResult.parser(), await(calls.command(1, step, 1_000 * MILLI)))
            .getStatus()
        != MoveStatus.MOVE_STATUS_OK) {
      require(cluster.now() < endNanos, TURN_RULE, "a freeze is still refused");
      cluster.pass(5);
    }
  }

  /** Lists several prefixes in turns that overlap, so that no instant is free of locks. */
  private void keepSomeRangeLocked() {
    cluster.delayMillis = request -> listsSecondGroup(request) ? 100 : 0;
    for (int i = 0; i < 4; i++) {
      repeat(cluster.base.newPort(), List.of("KEYS " + i + "*"), () -> {});
      cluster.pass(25);
    }
  }

  private void anExportIsOneInstant() {
    call("SET " + first + " v");
    keepRenaming(first, second);
    ByteString prefix = RedisKeys.of(0, ByteString.copyFromUtf8("a"));
    for (int i = 0; i < 8; i++) {
      int millis = 10 + i;
      cluster.delayMillis =
          request -> request.getGroup() == 2 && commandOf(request).hasPin() ? millis : 0;
      Pin pin = Pin.newBuilder().setKind(Pin.Kind.KIND_TAKE).setPrefix(prefix).build();
      int keys = 0;
      for (CommandResult taken :
          ((KvAnswer.Committed) execute(new KvRequest.Pinning(0, pin))).results()) {
        ReadPin.Builder read = ReadPin.newBuilder().setId(taken.getRevision()).setPrefix(prefix);
        read.setKind(ReadPin.Kind.KIND_KEYS_IN_ORDER).setMaxBytes(1 << 10);
        byte[] query = Query.newBuilder().setReadPin(read).build().toByteArray();
        int group = (int) taken.getNumber();
        StateMachine leader = cluster.base.world.leader(group).stateMachine(group);
        keys += Protobufs.parse(QueryResult.parser(), leader.query(query, 0)).getKeysCount();
      }
      require(keys == 1, "an export is one instant", "its pins have " + keys + " keys");
    }
  }

  private KvAnswer execute(KvRequest request) {
    return await(rival.process.router().execute(request, new CallOptions(3_000 * MILLI, null)));
  }

  private <T> T await(CompletableFuture<T> answer) {
    cluster.base.runUntil("the request is answered", answer::isDone);
    return answer.join();
  }

  private void repeat(SimulatedRedisPort port, List<String> lines, Runnable onReply) {
    port.connectLongLived(false)
        .sendForLastReply(
            lines,
            _ -> {
              onReply.run();
              repeat(port, lines, onReply);
            });
  }

  /** Holds back the chosen requests until the given time has passed. */
  private void delayFor(long millis, Predicate<Request> isLate) {
    long endMillis = cluster.now() / MILLI + millis;
    cluster.delayMillis = request -> isLate.test(request) ? endMillis - cluster.now() / MILLI : 0;
  }

  private static Command commandOf(Request request) {
    return Protobufs.parse(Command.parser(), request.getCommand());
  }

  private static boolean lists(Request request) {
    if (request.getConsistency() == ReadConsistency.READ_CONSISTENCY_ROLL_CALL) {
      return false;
    }
    Query query = Protobufs.parse(Query.parser(), request.getQuery());
    return query.hasList() || query.hasCount();
  }

  private static boolean listsSecondGroup(Request request) {
    return request.getGroup() == 2 && lists(request);
  }

  private static boolean locksKey(Request request) {
    return commandOf(request).getLargeStep().getKind() == LargeStep.Kind.KIND_LOCK;
  }

  /** Returns whether the request is such a step for the second group. */
  private static boolean is(Request request, RangeStep.Kind kind) {
    return request.getGroup() == 2 && commandOf(request).getRangeStep().getKind() == kind;
  }

  private long count(RangeStep.Kind kind) {
    return rangeSteps.stream().filter(kind::equals).count();
  }

  private Call send(SimulatedRedisPort port, String... lines) {
    Call call = new Call();
    long startNanos = cluster.now();
    port.connectLongLived(false)
        .send(
            Stream.of(lines).toList(),
            lines.length,
            0,
            replies -> {
              call.reply = RedisText.of(replies.getLast());
              call.millis = (cluster.now() - startNanos) / MILLI;
              require(!call.reply.startsWith("-"), "a short pause fails nothing", call.reply);
            });
    return call;
  }

  private Call await(Call call) {
    cluster.base.runUntil("the command is answered", call::hasEnded);
    return call;
  }

  private String call(String line) {
    return await(send(lister, line)).reply;
  }

  private static void require(boolean holds, String rule, String found) {
    if (!holds) {
      throw new Violation(rule, found);
    }
  }
}
