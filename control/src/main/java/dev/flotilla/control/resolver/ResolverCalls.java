package dev.flotilla.control.resolver;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.ListUnfinished;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.UnfinishedPage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * Sends the RPCs with which the {@link LockResolver} finishes abandoned transactions. Concurrency
 * is limited per group, so that a group without a leader delays only the transactions that involve
 * it. All methods and callbacks run on the serial executor.
 */
final class ResolverCalls {
  static final int MAX_CALLS_PER_GROUP = 512;

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * How long a group's failure is remembered. This exceeds the resolver's polling interval, so a
   * group that has not been called again by then is no longer needed.
   */
  private static final long FORGET_TROUBLE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private record Trouble(String problem, long atNanos) {}

  private final GroupCalls groups;
  private final IntFunction<String> names;
  private final RouterEnvironment.Ticker ticker;
  private final Executor serial;
  private final Map<Integer, Integer> running = new HashMap<>();
  private final SortedMap<Integer, Trouble> troubles = new TreeMap<>();

  ResolverCalls(
      GroupCalls groups,
      IntFunction<String> names,
      RouterEnvironment.Ticker ticker,
      Executor serial) {
    this.groups = groups;
    this.names = names;
    this.ticker = ticker;
    this.serial = serial;
  }

  /**
   * Returns whether another call to the group may start. A group whose last call failed gets one
   * call at a time.
   */
  boolean hasRoom(int group) {
    return running.getOrDefault(group, 0) < (troubles.containsKey(group) ? 1 : MAX_CALLS_PER_GROUP);
  }

  /** Returns why calls to some group are currently failing, or empty if none are. */
  Optional<String> trouble() {
    long now = ticker.nanoTime();
    troubles
        .entrySet()
        .removeIf(each ->
            !running.containsKey(each.getKey())
                && now - each.getValue().atNanos >= FORGET_TROUBLE_NANOS);
    return troubles.values().stream().map(Trouble::problem).findFirst();
  }

  /**
   * Sends a command to a group.
   *
   * @param then receives the result if the group confirmed the command, or empty otherwise
   */
  void step(int group, Command.Builder step, Consumer<Optional<CommandResult>> then) {
    CompletableFuture<ByteString> answer =
        groups.command(group, step.build().toByteString(), TIMEOUT_NANOS);
    await(
        group,
        answer,
        CommandResult.parser(),
        CommandResult::getStatus,
        result -> {
          if (result.isEmpty() || result.get().getStatus() == Status.STATUS_OK) {
            then.accept(result);
          } else if (step.hasResolve()) {
            // Resolving a large transaction takes many commands, each of which makes progress. The
            // result's number says how many slots are done.
            List<SlotLock> locks = step.getResolve().getLocksList();
            step.getResolveBuilder()
                .clearLocks()
                .addAllLocks(locks.subList((int) result.get().getNumber(), locks.size()));
            step(group, step, then);
          } else {
            // A large transaction cannot be aborted while its lease is valid.
            then.accept(Optional.empty());
          }
        });
  }

  void list(int group, ListUnfinished.Builder list, Consumer<Optional<UnfinishedPage>> then) {
    ByteString query = Query.newBuilder().setUnfinished(list).build().toByteString();
    await(
        group,
        groups.query(group, query, TIMEOUT_NANOS),
        QueryResult.parser(),
        QueryResult::getStatus,
        result -> then.accept(result.map(QueryResult::getUnfinished)));
  }

  private <T> void await(
      int group,
      CompletableFuture<ByteString> answer,
      Parser<T> parser,
      Function<T, Status> statusOf,
      Consumer<Optional<T>> then) {
    running.merge(group, 1, Integer::sum);
    var _ =
        answer.whenComplete((bytes, failure) ->
            serial.execute(() -> {
              running.computeIfPresent(group, (_, calls) -> calls == 1 ? null : calls - 1);
              then.accept(
                  failure == null
                      ? confirmed(group, bytes, parser, statusOf)
                      : failed(group, "does not answer"));
            }));
  }

  private <T> Optional<T> confirmed(
      int group, ByteString bytes, Parser<T> parser, Function<T, Status> statusOf) {
    T result;
    try {
      result = parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      return failed(group, "gives an answer that cannot be read");
    }
    troubles.remove(group);
    Status status = statusOf.apply(result);
    return switch (status) {
      case STATUS_OK, STATUS_IN_PROGRESS -> Optional.of(result);
      case STATUS_WRONG_SHARD, STATUS_SLOT_MOVING -> Optional.empty();
      default -> failed(group, "answers " + status);
    };
  }

  private <T> Optional<T> failed(int group, String how) {
    troubles.put(group, new Trouble(names.apply(group) + " " + how, ticker.nanoTime()));
    return Optional.empty();
  }
}
