package dev.flotilla.simulation.faults;

import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.RequestOrBuilder;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Protobufs;
import org.jspecify.annotations.Nullable;

/** The steps of a transaction at which a fault can strike. */
public enum TxnStep {
  PREPARE(Mark.DIED_AT_PREPARE),
  COMMIT(Mark.DIED_AT_COMMIT),
  RESOLVE(Mark.DIED_AT_RESOLVE),
  FORGET(Mark.DIED_AT_FORGET),
  ABORT(Mark.DIED_AT_ABORT),
  SNAPSHOT(Mark.DIED_AT_SNAPSHOT);

  /** The amounts of a fault: each step before it is sent, and when its answer arrives. */
  public static final int AMOUNTS = 2 * values().length;

  final Mark death;

  TxnStep(Mark death) {
    this.death = death;
  }

  public int amount(boolean answered) {
    return 2 * ordinal() + (answered ? 1 : 0);
  }

  /** Whether it removes locks or decisions, or is needed for that. */
  boolean endsAttempt() {
    return this == RESOLVE || this == FORGET || this == ABORT;
  }

  /** Null for another request to a group of sharded keys. */
  static @Nullable TxnStep of(RequestOrBuilder request) {
    if (request.getConsistency() == ReadConsistency.READ_CONSISTENCY_ROLL_CALL) {
      return null;
    }
    if (request.hasQuery()) {
      return Protobufs.parse(Query.parser(), request.getQuery()).hasSnapshot() ? SNAPSHOT : null;
    }
    return switch (Protobufs.parse(Command.parser(), request.getCommand()).getOpCase()) {
      case PREPARE -> PREPARE;
      case COMMIT -> COMMIT;
      case RESOLVE -> RESOLVE;
      case FORGET -> FORGET;
      case ABORT -> ABORT;
      default -> null;
    };
  }
}
