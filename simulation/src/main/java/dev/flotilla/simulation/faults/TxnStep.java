package dev.flotilla.simulation.faults;

import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.RequestOrBuilder;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Protobufs;
import java.util.EnumSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The steps of a transaction at which a fault can strike. */
public enum TxnStep {
  PREPARE(Mark.DIED_AT_PREPARE),
  COMMIT(Mark.DIED_AT_COMMIT),
  RESOLVE(Mark.DIED_AT_RESOLVE),
  FORGET(Mark.DIED_AT_FORGET),
  ABORT(Mark.DIED_AT_ABORT),
  SNAPSHOT(Mark.DIED_AT_SNAPSHOT),
  /** Begin or Renew. */
  LEASE(Mark.DIED_AT_LEASE),
  LOCK(Mark.DIED_AT_LOCK),
  STAGE(Mark.DIED_AT_STAGE),
  LARGE_PREPARE(Mark.DIED_AT_LARGE_PREPARE),
  LARGE_COMMIT(Mark.DIED_AT_LARGE_COMMIT),
  LARGE_RESOLVE(Mark.DIED_AT_LARGE_RESOLVE);

  public static final List<TxnStep> ORDINARY = List.copyOf(EnumSet.range(PREPARE, SNAPSHOT));

  /** The steps of large transactions. */
  public static final List<TxnStep> LARGE = List.copyOf(EnumSet.range(LEASE, LARGE_RESOLVE));

  /** The amounts of a fault: each ordinary step before it is sent, and when its answer arrives. */
  public static final int AMOUNTS = 2 * ORDINARY.size();

  final Mark death;

  TxnStep(Mark death) {
    this.death = death;
  }

  public int amount(boolean answered) {
    return 2 * ordinal() + (answered ? 1 : 0);
  }

  boolean resolves() {
    return this == RESOLVE || this == LARGE_RESOLVE;
  }

  /** Whether it removes locks or decisions, or is needed for that. */
  boolean endsAttempt() {
    return resolves() || this == FORGET || this == ABORT;
  }

  /** Null for another request to a group of sharded keys. */
  static @Nullable TxnStep of(RequestOrBuilder request) {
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
      case PREPARE -> PREPARE;
      case COMMIT -> command.getCommit().getLarge() ? LARGE_COMMIT : COMMIT;
      case RESOLVE -> command.getResolve().getMaxRecords() > 0 ? LARGE_RESOLVE : RESOLVE;
      case FORGET -> FORGET;
      case ABORT -> ABORT;
      default -> null;
    };
  }
}
