package dev.flotilla.simulation.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.proto.kv.v1.Turn;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.ObjIntConsumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * A {@link CountingCluster} in which the balancer's requests to one group can be held back or
 * refused. Pausing a node would stop all groups that it leads, and at no particular step.
 */
final class PausableCluster {
  static final long MILLI = 1_000_000;

  /** With this seed the balancer has one event loop, so commands sent together commit together. */
  static final long ONE_LOOP_SEED = 1;

  final CountingCluster base;

  /** The time that each reply takes in addition, as on busy machines. */
  long latencyMillis;

  /** The group that refuses commands because its disk is full, or 0. */
  int fullGroup;

  /** The group whose requests wait for {@link #resume}, or 0. */
  int pausedGroup;

  /** Whether only the paused group's roll calls wait, as if its leader were merely slow. */
  boolean pausesOnlyRollCalls;

  /** The number of ordinary reads that have been sent. */
  int reads;

  /** Sees each command and its group before it is sent or held back. */
  ObjIntConsumer<Command> onCommand = (_, _) -> {};

  /** Gives the time for which a request is delayed before it is sent. */
  ToLongFunction<Request> delayMillis = _ -> 0;

  /** Sees each query before it is sent or held back. */
  Consumer<Turn> onTurn = _ -> {};

  private final SlotTable slots;
  private final List<Runnable> heldBack = new ArrayList<>();
  private int keys;
  private int unanswered;
  private int commits;

  PausableCluster(long seed, int groups) {
    base = new CountingCluster(seed, groups, /* connections= */ 0);
    slots = base.world.topology().slots();
    base.world.setRequestFilter(
        (_, _, request, onReply, send) -> intercept(request, onReply, send));
    // The balancer must know the leaders, because a shared commit does not wait for a search.
    for (int group = 1; group <= groups; group++) {
      send(multi(List.of(keyIn(group))), _ -> {});
    }
    var _ = awaitCommits();
  }

  private void intercept(
      Request.Builder request, Consumer<Reply> onReply, Consumer<Consumer<Reply>> send) {
    Command command = Protobufs.parse(Command.parser(), request.getCommand());
    onCommand.accept(command, request.getGroup());
    commits += command.hasCommit() ? 1 : 0;
    boolean isRollCall = request.getConsistency() == ReadConsistency.READ_CONSISTENCY_ROLL_CALL;
    if (isRollCall) {
      ReadJournal rollCall = Protobufs.parse(ReadJournal.parser(), request.getQuery());
      if (rollCall.hasTurn()) {
        onTurn.accept(rollCall.getTurn());
      }
    }
    reads += request.hasQuery() && !isRollCall ? 1 : 0;
    Consumer<Reply> delayed =
        reply -> base.port.process.after(latencyMillis * MILLI, () -> onReply.accept(reply));
    long lateMillis = delayMillis.applyAsLong(request.build());
    if (request.getGroup() == fullGroup && request.hasCommand()) {
      delayed.accept(
          Reply.newBuilder()
              .setOutcome(Outcome.OUTCOME_NOT_APPLIED)
              .setError(ErrorCode.ERROR_CODE_DISK_FULL)
              .build());
    } else if (request.getGroup() == pausedGroup && (isRollCall || !pausesOnlyRollCalls)) {
      heldBack.add(() -> send.accept(delayed));
    } else if (lateMillis > 0) {
      base.port.process.after(lateMillis * MILLI, () -> send.accept(delayed));
    } else {
      send.accept(delayed);
    }
  }

  /** Pauses a transaction at its Commit. It bypasses the lanes, as another balancer's would. */
  void lockUntilResume(String lockedKey, int primaryGroup) {
    pausedGroup = primaryGroup;
    List<Command> ops =
        Stream.of(keyIn(primaryGroup), lockedKey)
            .map(key -> Put.newBuilder().setKey(ByteString.copyFromUtf8("redis/0/" + key)))
            .map(put -> Command.newBuilder().setPut(put).build())
            .toList();
    CallOptions options = new CallOptions(3_000 * MILLI, null);
    var _ = base.port.process.router().execute(KvRequest.Txn.ordered(ops, null), options);
    pass(10);
  }

  void resume() {
    pausedGroup = 0;
    heldBack.forEach(Runnable::run);
    heldBack.clear();
  }

  long now() {
    return base.world.timeline().nowNanos();
  }

  void pass(long millis) {
    long endNanos = now() + millis * MILLI;
    base.world.timeline().at(endNanos, () -> {});
    base.runUntil("the time has passed", () -> now() >= endNanos);
  }

  /** Returns a key that has not been used yet. */
  String keyIn(int group) {
    return keyIn("key", group);
  }

  String keyIn(String prefix, int group) {
    return Stream.generate(() -> prefix + ++keys)
        .filter(key -> slots.groupOf(Slots.of(ByteString.copyFromUtf8("redis/0/" + key))) == group)
        .findFirst()
        .orElseThrow();
  }

  static List<String> multi(List<String> keys) {
    List<String> lines = new ArrayList<>(List.of("MULTI"));
    keys.forEach(key -> lines.add("SET " + key + " 0"));
    lines.add("EXEC");
    return lines;
  }

  /** Sends commands on a new connection, and reports how many milliseconds they took. */
  void send(List<String> lines, LongConsumer onAnswer) {
    long startNanos = now();
    unanswered++;
    base.port
        .connectLongLived(false)
        .send(
            lines,
            lines.size(),
            0,
            replies -> {
              unanswered--;
              String last = RedisText.of(replies.getLast());
              if (last.startsWith("-") && fullGroup == 0) {
                throw new Violation("a short pause fails nothing", last);
              }
              onAnswer.accept((now() - startNanos) / MILLI);
            });
  }

  /** Waits for all replies, and returns the number of Commits since the last call. */
  int awaitCommits() {
    base.runUntil("all commands are answered", () -> unanswered == 0);
    int count = commits;
    commits = 0;
    return count;
  }

  int commits() {
    return commits;
  }

  void forgetCommits() {
    commits = 0;
  }

  /** Checks a command that needed no paused group. Without a pause, it takes two steps or more. */
  void checkDelay(long tookMillis) {
    if (tookMillis > 100 + 2 * latencyMillis) {
      throw new Violation(
          "a paused group delays no others",
          "a command took %d ms, with %d ms for each step".formatted(tookMillis, latencyMillis));
    }
  }
}
