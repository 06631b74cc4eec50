package dev.flotilla.client.routing.request;

import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.QueryOperation;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The operation type of a request, for metrics and the audit log. There is one instance for each
 * operation on the keys that are sharded by slot, and one for each other kind of request. The
 * {@code MVCC} types address an etcd-style store, which lives in a single group.
 */
public final class Op {
  public static final Op MVCC_COMMAND = new Op("mvcc_command", /* isWrite= */ true);
  public static final Op MVCC_QUERY = new Op("mvcc_query", /* isWrite= */ false);

  /** A long poll for changes. */
  public static final Op MVCC_WATCH = new Op("mvcc_watch", /* isWrite= */ false);

  /** A transaction that writes. Metrics count it, but not its two-phase commit's requests. */
  public static final Op TXN = new Op("txn", /* isWrite= */ true);

  /** A transaction without writes. */
  public static final Op SNAPSHOT = new Op("snapshot", /* isWrite= */ false);

  /** A request to the queue in which balancers take turns to commit. */
  static final Op TURN = new Op("turn", /* isWrite= */ false);

  // Encoded requests that are forwarded unparsed. Only the control plane sends them.
  static final Op RAW_COMMAND = new Op("raw_command", /* isWrite= */ true);
  static final Op RAW_QUERY = new Op("raw_query", /* isWrite= */ false);

  private static final List<Op> COMMANDS =
      Stream.of(CommandOperation.values())
          .map(command -> new Op(command.label(), /* isWrite= */ true))
          .toList();
  private static final List<Op> QUERIES =
      Stream.of(QueryOperation.values())
          .map(query -> new Op(query.label(), /* isWrite= */ false))
          .toList();

  /** Several writes in one command. Metrics count each write but not the command. */
  public static final Op BATCH = of(CommandOperation.BATCH);

  private final String text;
  private final boolean isWrite;

  private Op(String text, boolean isWrite) {
    this.text = text;
    this.isWrite = isWrite;
  }

  public static Op of(CommandOperation operation) {
    return COMMANDS.get(operation.ordinal());
  }

  public static Op of(QueryOperation operation) {
    return QUERIES.get(operation.ordinal());
  }

  /** Returns the operations that have metrics: those of users, and the tick of health checks. */
  public static List<Op> withMetrics() {
    List<Op> measured = new ArrayList<>();
    Stream.of(CommandOperation.values())
        .filter(command -> command.isSingleKey() || command == CommandOperation.TICK)
        .forEach(command -> measured.add(of(command)));
    Stream.of(QueryOperation.values())
        .filter(query -> query.isSingleKey() || query == QueryOperation.LIST)
        .forEach(query -> measured.add(of(query)));
    measured.addAll(List.of(TXN, SNAPSHOT, MVCC_COMMAND, MVCC_QUERY, MVCC_WATCH));
    return measured;
  }

  /** Returns whether the operation may change state. */
  boolean isWrite() {
    return isWrite;
  }

  /** Returns the tag value in metrics, and the name in the audit log. */
  public String text() {
    return text;
  }

  @Override
  public String toString() {
    return text;
  }
}
