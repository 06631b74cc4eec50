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
   * How long a group's failure is remembered. The resolver retries a failed call sooner, so an
   * older failure means that it no longer needs the group, and is not worth reporting.
   */
  private static final long FAILURE_RETENTION_NANOS = TimeUnit.SECONDS.toNanos(2);

  private record CallFailure(String problem, long atNanos) {}

  private final GroupCalls groups;
  private final IntFunction<String> names;
  private final RouterEnvironment.Ticker ticker;
  private final Executor serial;
  private final Map<Integer, Integer> inFlight = new HashMap<>();
  private final SortedMap<Integer, CallFailure> failures = new TreeMap<>();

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

  /** Returns whether another call may start. After a failure, a group gets one call at a time. */
  boolean hasCapacity(int group) {
    return inFlight.getOrDefault(group, 0)
        < (failures.containsKey(group) ? 1 : MAX_CALLS_PER_GROUP);
  }

  /** Returns why calls to some group are currently failing, or empty if none are. */
  Optional<String> currentFailure() {
    long now = ticker.nanoTime();
    failures
        .entrySet()
        .removeIf(each ->
            !inFlight.containsKey(each.getKey())
                && now - each.getValue().atNanos >= FAILURE_RETENTION_NANOS);
    return failures.values().stream().map(CallFailure::problem).findFirst();
  }

  /** The callback receives the result if the group confirmed the command, or empty otherwise. */
  void send(int group, Command.Builder command, Consumer<Optional<CommandResult>> callback) {
    CompletableFuture<ByteString> answer =
        groups.command(group, command.build().toByteString(), TIMEOUT_NANOS);
    track(
        group,
        answer,
        CommandResult.parser(),
        CommandResult::getStatus,
        result -> {
          if (result.isEmpty() || result.get().getStatus() == Status.STATUS_OK) {
            callback.accept(result);
          } else if (command.hasResolve()) {
            // The status is IN_PROGRESS. A large transaction takes many Resolve commands, and the
            // result's number says how many slots are done.
            List<SlotLock> locks = command.getResolve().getLocksList();
            command
                .getResolveBuilder()
                .clearLocks()
                .addAllLocks(locks.subList((int) result.get().getNumber(), locks.size()));
            send(group, command, callback);
          } else {
            // The command was an Abort, and was refused: the coordinator of a large transaction
            // holds a lease, during which the transaction does not count as abandoned.
            callback.accept(Optional.empty());
          }
        });
  }

  void listUnfinished(
      int group, ListUnfinished.Builder list, Consumer<Optional<UnfinishedPage>> callback) {
    ByteString query = Query.newBuilder().setUnfinished(list).build().toByteString();
    track(
        group,
        groups.query(group, query, TIMEOUT_NANOS),
        QueryResult.parser(),
        QueryResult::getStatus,
        result -> callback.accept(result.map(QueryResult::getUnfinished)));
  }

  private <T> void track(
      int group,
      CompletableFuture<ByteString> answer,
      Parser<T> parser,
      Function<T, Status> statusOf,
      Consumer<Optional<T>> callback) {
    inFlight.merge(group, 1, Integer::sum);
    var _ =
        answer.whenComplete((bytes, failure) ->
            serial.execute(() -> {
              inFlight.computeIfPresent(group, (_, calls) -> calls == 1 ? null : calls - 1);
              callback.accept(
                  failure == null
                      ? parseResult(group, bytes, parser, statusOf)
                      : recordFailure(group, "does not answer"));
            }));
  }

  private <T> Optional<T> parseResult(
      int group, ByteString bytes, Parser<T> parser, Function<T, Status> statusOf) {
    T result;
    try {
      result = parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      return recordFailure(group, "gives an answer that cannot be read");
    }
    failures.remove(group);
    Status status = statusOf.apply(result);
    return switch (status) {
      case STATUS_OK, STATUS_IN_PROGRESS -> Optional.of(result);
      case STATUS_WRONG_SHARD, STATUS_SLOT_MOVING -> Optional.empty();
      default -> recordFailure(group, "answers " + status);
    };
  }

  private <T> Optional<T> recordFailure(int group, String description) {
    failures.put(group, new CallFailure(names.apply(group) + " " + description, ticker.nanoTime()));
    return Optional.empty();
  }
}
