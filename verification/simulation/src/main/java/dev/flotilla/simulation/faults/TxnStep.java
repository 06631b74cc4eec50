package dev.flotilla.simulation.faults;

import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.RequestOrBuilder;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.RangeStep;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Protobufs;
import java.util.EnumSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a transaction at which the simulator can inject a fault. In two-phase commit,
 * Prepare locks keys, Commit stores the decision, Resolve applies or drops the locks, and Forget
 * deletes the decision. Abort keeps a transaction that has no decision yet from ever committing.
 * Snapshot is a read-only transaction's read.
 */
public enum TxnStep {
  PREPARE(CoverageMark.DIED_AT_PREPARE),
  COMMIT(CoverageMark.DIED_AT_COMMIT),
  RESOLVE(CoverageMark.DIED_AT_RESOLVE),
  FORGET(CoverageMark.DIED_AT_FORGET),
  ABORT(CoverageMark.DIED_AT_ABORT),
  SNAPSHOT(CoverageMark.DIED_AT_SNAPSHOT),
  /**
   * A large transaction's Begin or Renew, which creates or extends the lease without which the
   * transaction counts as abandoned.
   */
  LEASE(CoverageMark.DIED_AT_LEASE),
  LOCK(CoverageMark.DIED_AT_LOCK),
  /** A large transaction stores a Redis collection's new B+tree pages before it commits. */
  STAGE(CoverageMark.DIED_AT_STAGE),
  LARGE_PREPARE(CoverageMark.DIED_AT_LARGE_PREPARE),
  LARGE_COMMIT(CoverageMark.DIED_AT_LARGE_COMMIT),
  LARGE_RESOLVE(CoverageMark.DIED_AT_LARGE_RESOLVE);

  /** The steps of ordinary transactions, meaning those that are not {@link #LARGE}. */
  public static final List<TxnStep> ORDINARY = List.copyOf(EnumSet.range(PREPARE, SNAPSHOT));

  /**
   * The steps of large transactions, which do not fit in one log entry and use two-phase locking.
   */
  public static final List<TxnStep> LARGE = List.copyOf(EnumSet.range(LEASE, LARGE_RESOLVE));

  /**
   * The number of values that {@link #encode} returns for ordinary steps. A {@link Fault} selects
   * its step by such a value. Each step has two: before its request is sent, and when its response
   * arrives.
   */
  public static final int ORDINARY_ENCODINGS = 2 * ORDINARY.size();

  /** The counter that shows whether the simulation has ever killed a process at this step. */
  final CoverageMark crashMark;

  TxnStep(CoverageMark crashMark) {
    this.crashMark = crashMark;
  }

  public int encode(boolean afterResponse) {
    return 2 * ordinal() + (afterResponse ? 1 : 0);
  }

  boolean isResolve() {
    return this == RESOLVE || this == LARGE_RESOLVE;
  }

  /**
   * Returns whether this step removes locks or decisions, or is a prerequisite for removing them.
   */
  boolean isCleanup() {
    return isResolve() || this == FORGET || this == ABORT;
  }

  /**
   * Returns the step that a request to a slot-owning group performs, or null if the request is not
   * part of a transaction.
   */
  static @Nullable TxnStep of(RequestOrBuilder request) {
    // A roll call validates a balancer's read cache, and its body is not a Query.
    if (request.getConsistency() == ReadConsistency.READ_CONSISTENCY_ROLL_CALL) {
      return null;
    }
    if (request.hasQuery()) {
      return Protobufs.parse(Query.parser(), request.getQuery()).hasSnapshot() ? SNAPSHOT : null;
    }
    Command command = Protobufs.parse(Command.parser(), request.getCommand());
    return switch (command.getOpCase()) {
      case LARGE_STEP ->
          switch (command.getLargeStep().getKind()) {
            case KIND_LOCK -> LOCK;
            case KIND_STAGE -> STAGE;
            case KIND_PREPARE -> LARGE_PREPARE;
            default -> LEASE;
          };
      case RANGE_STEP ->
          command.getRangeStep().getKind() == RangeStep.Kind.KIND_LOCK ? LOCK : LEASE;
      case PREPARE, PREPARE_FLUSH -> PREPARE;
      case COMMIT -> command.getCommit().getLarge() ? LARGE_COMMIT : COMMIT;
      case RESOLVE -> command.getResolve().getMaxRecords() > 0 ? LARGE_RESOLVE : RESOLVE;
      case FORGET -> FORGET;
      case ABORT -> ABORT;
      default -> null;
    };
  }
}
