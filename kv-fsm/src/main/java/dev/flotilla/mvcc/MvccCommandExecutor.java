package dev.flotilla.mvcc;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.flotilla.common.level.Levels;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.kv.state.SessionTable;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.Status;
import java.io.IOException;

/**
 * Executes the commands of the etcd-style MVCC store. Invalid client input yields an error result,
 * never an exception, which would stop every replica at the same log entry. Client sessions, which
 * deduplicate retries, also store rejections, so that a rejected command cannot take effect when a
 * delayed duplicate arrives.
 */
final class MvccCommandExecutor {
  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  /** The feature level from which large deletes are deferred and leases record their owner. */
  static final int LEVEL_3 = 3;

  /** The level of the leader's tick that turns paced cleanup on. */
  static final int PACING_LEVEL = 8;

  private static final String UNKNOWN_OPERATION = "no operation this version knows";

  private final MvccState state;
  private final SessionTable sessions;
  private final Transactions transactions;
  private final LeaseTable leases;
  private final Compaction compaction;
  private final Runnable reclaimSpace;

  MvccCommandExecutor(
      MvccState state,
      SessionTable sessions,
      Transactions transactions,
      LeaseTable leases,
      Compaction compaction,
      Runnable reclaimSpace) {
    this.reclaimSpace = reclaimSpace;
    this.state = state;
    this.sessions = sessions;
    this.transactions = transactions;
    this.leases = leases;
    this.compaction = compaction;
  }

  /**
   * Returns whether a command is accepted while the disk is nearly full. Deletes and compaction
   * free space. Renewals are accepted so that no lease expires early, and settings because they may
   * turn on compaction.
   */
  static boolean freesSpace(byte[] bytes) {
    Command command = Messages.parse(Command.parser(), bytes);
    return command != null
        && switch (command.getOpCase()) {
          case TXN -> !TxnCheck.containsPut(command.getTxn());
          case COMPACT, REVOKE_LEASE, RENEW_LEASES, TICK, CONFIGURE -> true;
          case GRANT_LEASE, RAISE_REVISION, COPY_KEYS, OP_NOT_SET -> false;
        };
  }

  /** Executes a serialized command. A command from a client may not change the settings. */
  byte[] execute(byte[] bytes, boolean fromClient) {
    Command command = Messages.parse(Command.parser(), bytes);
    if (command == null) {
      return errorResult(Status.STATUS_INVALID, "not a command");
    }
    if (!fromClient && command.getOpCase() == Command.OpCase.OP_NOT_SET) {
      // Skipping the command would make this replica diverge from replicas that know it.
      throw new IllegalStateException("the log has a command that this version does not know");
    }
    if (fromClient && command.hasConfigure()) {
      return errorResult(Status.STATUS_INVALID, "clients may not change the settings");
    }
    if (!fromClient && command.hasTick() && command.getLevel() >= PACING_LEVEL) {
      state.enablePacing();
    }
    if (bytes.length > state.settings().maxCommandBytes()) {
      return errorResult(Status.STATUS_TOO_LARGE, "the command is too large");
    }
    if (command.getClientIdHigh() == 0 && command.getClientIdLow() == 0) {
      return applyCommand(command);
    }
    return executeOnce(command, bytes);
  }

  /**
   * Executes a command unless the client's session already has its result. The client will not
   * retry sequence numbers below {@code ackedBelow}.
   */
  private byte[] executeOnce(Command command, byte[] bytes) {
    SessionTable.Answer answer =
        sessions.executeOnce(
            new SessionTable.NumberedCommand(
                MvccKeys.session(command.getClientIdHigh(), command.getClientIdLow()),
                command.getSeq(),
                command.getAckedBelow(),
                fingerprint(bytes)),
            () -> applyCommand(command));
    return switch (answer) {
      case SessionTable.Completed completed -> completed.bytes();
      case SessionTable.Expired _ -> errorResult(Status.STATUS_SESSION_EXPIRED, "");
      case SessionTable.Invalid invalid -> errorResult(Status.STATUS_INVALID, invalid.reason());
    };
  }

  /** Hashes the operation's raw bytes, which are identical when a client retries. */
  private static int fingerprint(byte[] command) {
    HashStream64 hash = XXH3.hashStream();
    CodedInputStream input = CodedInputStream.newInstance(command);
    try {
      while (!input.isAtEnd()) {
        int start = input.getTotalBytesRead();
        int tag = input.readTag();
        input.skipField(tag);
        int field = WireFormat.getTagFieldNumber(tag);
        // The operation's fields follow the session's, of which acked_below is the last. The
        // feature level is excluded, because it may rise between retries.
        if (field > Command.ACKED_BELOW_FIELD_NUMBER && field != Command.LEVEL_FIELD_NUMBER) {
          hash.putBytes(command, start, input.getTotalBytesRead() - start);
        }
      }
    } catch (IOException e) {
      throw new IllegalStateException("a command that was parsed cannot be read", e);
    }
    return (int) hash.getAsLong();
  }

  private byte[] applyCommand(Command command) {
    state.setSavepoint();
    boolean level3 = command.getLevel() >= LEVEL_3;
    try {
      CommandResult.Builder result = CommandResult.newBuilder().setStatus(Status.STATUS_OK);
      switch (command.getOpCase()) {
        case TXN -> result.setTxn(transactions.execute(command.getTxn(), command.getLevel()));
        case COMPACT -> compaction.compact(command.getCompact().getRevision());
        case GRANT_LEASE -> {
          GrantLease grant = command.getGrantLease();
          LeaseTable.Granted lease =
              leases.grant(grant.getId(), grant.getTtlSeconds(), level3 ? grant.getOwner() : null);
          result.setLease(lease.id()).addTtlSeconds(lease.ttlSeconds());
        }
        case REVOKE_LEASE -> leases.revoke(command.getRevokeLease().getId());
        case RENEW_LEASES -> {
          for (long id : command.getRenewLeases().getIdsList()) {
            result.addTtlSeconds(leases.renew(id));
          }
        }
        case CONFIGURE -> configure(command);
        case RAISE_REVISION -> {
          if (!level3) {
            throw new RefusedException(Status.STATUS_INVALID, UNKNOWN_OPERATION);
          }
          // This lets a copy of another store continue above that store's revisions.
          compaction.raiseRevision(command.getRaiseRevision().getRevision());
        }
        case COPY_KEYS -> {
          if (command.getLevel() < Levels.V0_8) {
            throw new RefusedException(Status.STATUS_INVALID, UNKNOWN_OPERATION);
          }
          result.addAllKept(
              new KeyCopier(state, new VersionedStore(state), leases)
                  .execute(command.getCopyKeys()));
        }
        case TICK -> {
          // The entry's timestamp has already advanced the store's clock.
          if (command.getTick().getReclaimSpace()) {
            reclaimSpace.run();
          }
        }
        case OP_NOT_SET -> throw new RefusedException(Status.STATUS_INVALID, UNKNOWN_OPERATION);
      }
      return result.setRevision(state.revision()).build().toByteArray();
    } catch (RefusedException e) {
      state.rollback();
      return errorResult(e.status(), String.valueOf(e.getMessage()));
    }
  }

  private void configure(Command command) {
    try {
      state.configure(MvccSettings.of(command.getConfigure().getSettings()));
    } catch (IllegalArgumentException e) {
      throw new RefusedException(Status.STATUS_INVALID, String.valueOf(e.getMessage()));
    }
  }

  private byte[] errorResult(Status status, String message) {
    CommandResult.Builder result =
        CommandResult.newBuilder()
            .setStatus(status)
            .setMessage(message)
            .setRevision(state.revision());
    if (status == Status.STATUS_COMPACTED) {
      result.setCompactRevision(state.compactRevision());
    }
    return result.build().toByteArray();
  }
}
