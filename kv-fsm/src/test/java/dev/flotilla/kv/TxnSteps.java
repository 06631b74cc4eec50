package dev.flotilla.kv;

import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.AbortAttempt;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Check;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Forget;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.ListUnfinished;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Prepare;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Snapshot;
import dev.flotilla.proto.kv.v1.UnfinishedPage;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import java.util.List;

/** The steps of transactions, as a coordinator writes them. */
final class TxnSteps {
  private TxnSteps() {}

  static int slotOf(String key) {
    return Slots.of(Commands.utf8(key));
  }

  static Attempt attempt(long ballot, String anchorKey) {
    return Attempt.newBuilder()
        .setBallot(ballot)
        .setRandom(-ballot)
        .setAnchorSlot(slotOf(anchorKey))
        .build();
  }

  static Command read(String key) {
    return Command.newBuilder().setRead(Read.newBuilder().setKey(Commands.utf8(key))).build();
  }

  static Command check(String key, Condition condition) {
    Check.Builder check = Check.newBuilder().setKey(Commands.utf8(key)).setCondition(condition);
    return Command.newBuilder().setCheck(check).build();
  }

  static Part.Builder part(Command... ops) {
    return Part.newBuilder().addAllOps(List.of(ops));
  }

  /** A transaction within one group. */
  static Command txn(Command... ops) {
    return txn(Keep.KEEP_RESULTS, ops);
  }

  static Command txn(Keep keep, Command... ops) {
    Attempt.Builder attempt =
        Attempt.newBuilder().setAnchorSlot(Slots.of(CommandOperation.of(ops[0]).key(ops[0])));
    return Command.newBuilder()
        .setCommit(Commit.newBuilder().setAttempt(attempt).setPart(part(ops)).setKeep(keep))
        .build();
  }

  static Command prepare(Attempt attempt, Command... ops) {
    return prepare(attempt, Keep.KEEP_RESULTS, part(ops));
  }

  static Command prepare(Attempt attempt, Keep keep, Part.Builder part) {
    Prepare.Builder prepare = Prepare.newBuilder().setAttempt(attempt).setOneRecord(true);
    return Command.newBuilder().setPrepare(prepare.setKeep(keep).setPart(part)).build();
  }

  /** Returns the command as a coordinator sends it below level 9. */
  static Command withRecordPerSlot(Command command) {
    return command.hasPrepare()
        ? command.toBuilder().setPrepare(command.getPrepare().toBuilder().clearOneRecord()).build()
        : command;
  }

  /** The Commit of client 1's command {@code seq}, whose own operations come first. */
  static Command commit(long seq, Attempt attempt, CommandResult prepared, Command... ops) {
    Commit.Builder commit = Commit.newBuilder().setAttempt(attempt);
    if (prepared.hasFailedOp()) {
      commit.setFailure(prepared);
    } else {
      commit
          .setPart(part(ops))
          .addAllLocks(prepared.getLocksList())
          .addAllPrepared(prepared.getResultsList());
    }
    return Commands.from(1, seq, Command.newBuilder().setCommit(commit).build());
  }

  /** Commits the locks that an answer lists. */
  static Command resolve(Attempt attempt, CommandResult answer) {
    return Command.newBuilder()
        .setResolve(Resolve.newBuilder().setAttempt(attempt).addAllLocks(answer.getLocksList()))
        .build();
  }

  static Command drop(Attempt attempt, String key) {
    SlotLock.Builder lock = SlotLock.newBuilder().setSlot(slotOf(key));
    return resolve(attempt, CommandResult.newBuilder().addLocks(lock).build());
  }

  static Command forget(Attempt attempt) {
    return Command.newBuilder().setForget(Forget.newBuilder().addAttempts(attempt)).build();
  }

  static Command abort(Attempt attempt) {
    return Command.newBuilder().setAbort(AbortAttempt.newBuilder().setAttempt(attempt)).build();
  }

  static Query snapshot(Command... ops) {
    return Query.newBuilder().setSnapshot(Snapshot.newBuilder().setPart(part(ops))).build();
  }

  static UnfinishedPage unfinished(KvReplica replica, ListUnfinished.Builder list) {
    return replica.query(Query.newBuilder().setUnfinished(list).build()).getUnfinished();
  }

  /** The events of the last entry, as {@code key=value@revision} or {@code key deleted}. */
  static List<String> events(KvReplica replica) {
    ReadEvents.Builder read =
        ReadEvents.newBuilder()
            .setRevision(replica.machine.applied().index())
            .setFollowsMoves(true);
    byte[] answer =
        replica.machine.query(Query.newBuilder().setEvents(read).build().toByteArray(), 0);
    return Messages.parse(dev.flotilla.proto.mvcc.v1.QueryResult.parser(), answer)
        .getEvents()
        .getEventsList()
        .stream()
        .map(TxnSteps::text)
        .toList();
  }

  private static String text(Event event) {
    String key = event.getKv().getKey().toStringUtf8();
    return event.getType() == Event.EventType.DELETE
        ? key + " deleted"
        : key + "=" + event.getKv().getValue().toStringUtf8() + "@" + event.getKv().getVersion();
  }
}
