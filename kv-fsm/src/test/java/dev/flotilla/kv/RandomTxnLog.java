package dev.flotilla.kv;

import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** A log in which the steps of transactions come late, twice or never, among plain writes. */
final class RandomTxnLog {
  private final Random random;
  private final KvReplica replica;
  private final List<CommittedEntry> log = new ArrayList<>();

  /** Transaction steps that are in flight and may arrive at any time. */
  private final List<Command> sent = new ArrayList<>();

  RandomTxnLog(long seed, KvOptions options) {
    random = new Random(seed);
    replica = new KvReplica(new InMemoryEngine(new SimulatedDisk(), "state"), options);
  }

  /** Returns a log with both forms of Prepare. */
  List<CommittedEntry> entries(int count) {
    return entries(count, /* isLevel8= */ false);
  }

  List<CommittedEntry> entries(int count, boolean isLevel8) {
    append(false, replica.machine.wake().orElseThrow().command());
    while (log.size() < count) {
      replica.waitMillis(random.nextInt(40));
      Command command =
          isLevel8 || log.size() % 3 == 0 ? TxnSteps.withRecordPerSlot(next()) : next();
      CommandResult answer = append(true, command.toByteArray());
      if (command.hasPrepare() && answer.getStatus() == Status.STATUS_OK) {
        Attempt attempt = command.getPrepare().getAttempt();
        sent.add(TxnSteps.commit(log.size(), attempt, answer, Commands.add("anchor", 1)));
        sent.add(TxnSteps.resolve(attempt, answer));
      } else if (answer.hasLocked()) {
        Attempt attempt = answer.getLocked().getAttempt();
        sent.add(TxnSteps.drop(attempt, answer.getLocked().getKey().toStringUtf8()));
        sent.add(random.nextBoolean() ? TxnSteps.abort(attempt) : TxnSteps.forget(attempt));
      }
    }
    return log;
  }

  private Command next() {
    int choice = random.nextInt(10);
    if (choice < 6 && !sent.isEmpty()) {
      return sent.get(sent.size() - 1 - random.nextInt(Math.min(sent.size(), 6)));
    }
    return choice < 8
        ? TxnSteps.prepare(TxnSteps.attempt(log.size(), "anchor"), write(), TxnSteps.read(key()))
        : Commands.from(2, log.size(), choice == 8 ? write() : TxnSteps.txn(write(), write()));
  }

  private Command write() {
    return switch (random.nextInt(7)) {
      case 0 -> Commands.delete(key());
      case 1 -> Commands.touch(key(), random.nextInt(300), Commands.ALWAYS, false);
      case 2 ->
          TypedSteps.create(
              key(), "r", TypedSteps.contents(random.nextInt(20) == 0 ? 300 : 2, "p"));
      case 3, 4 -> TypedSteps.change(key(), "r", TypedSteps.splice(1, TypedSteps.at(0, 0, "s")));
      default -> Commands.putFor(key(), "v" + log.size(), random.nextInt(300));
    };
  }

  private String key() {
    return "{" + random.nextInt(3) + "}" + random.nextInt(4);
  }

  private CommandResult append(boolean fromClients, byte[] command) {
    log.add(
        new CommittedEntry(log.size() + 1, 1, replica.nowMillis, fromClients, List.of(command)));
    return KvReplica.parseResult(replica.applyRaw(fromClients, command).getFirst());
  }
}
