package dev.flotilla.kv;

import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.Arrays;
import java.util.List;
import org.assertj.core.api.Assertions;

/**
 * Drives a state machine as a Raft log would. Each entry gets the next index and the timestamp
 * {@code nowMillis}.
 */
final class KvReplica implements AutoCloseable {
  static final SlotRange ALL_SLOTS = new SlotRange(0, 16_384);

  final KvStateMachine machine;
  final KvEngine engine;
  long nowMillis = 1_000_000;
  private long term = 1;

  KvReplica(KvEngine engine, KvOptions options) {
    this.engine = engine;
    machine = new KvStateMachine(engine, options);
  }

  /** A replica that owns every slot. */
  static KvReplica owningAll() {
    return owningAll(KvSettings.DEFAULT);
  }

  static KvReplica owningAll(KvSettings settings) {
    KvReplica replica =
        new KvReplica(
            new InMemoryEngine(new SimulatedDisk(), "state"),
            new KvOptions(1, List.of(ALL_SLOTS), settings));
    replica.applyBytes(replica.machine.wake().orElseThrow().command());
    return replica;
  }

  /** Applies commands that share one entry. */
  List<CommandResult> applyEntry(Command... commands) {
    List<byte[]> bytes = Arrays.stream(commands).map(Command::toByteArray).toList();
    return applyBytes(bytes.toArray(byte[][]::new));
  }

  CommandResult apply(Command command) {
    return applyEntry(command).getFirst();
  }

  List<CommandResult> applyBytes(byte[]... commands) {
    return applyRaw(!Commands.assignsSlots(List.of(commands)), commands).stream()
        .map(KvReplica::parseResult)
        .toList();
  }

  List<byte[]> applyRaw(boolean fromClients, byte[]... commands) {
    CommittedEntry entry =
        new CommittedEntry(
            machine.applied().index() + 1, term, nowMillis, fromClients, List.of(commands));
    List<byte[]> results = machine.apply(List.of(entry)).getFirst();
    Assertions.assertThat(machine.audit()).isEqualTo(expectedAudit());
    return results;
  }

  /** The group time passed with queries, or 0 to use the replicated clock. */
  long groupMillis;

  void waitMillis(long millis) {
    nowMillis += millis;
  }

  /** Advances the time and applies a tick, so that the replicated clock advances too. */
  void tickAfter(long millis) {
    waitMillis(millis);
    apply(Commands.tick());
  }

  void newTerm() {
    term++;
  }

  QueryResult query(Query query) {
    return queryBytes(query.toByteArray());
  }

  QueryResult queryBytes(byte[] query) {
    try {
      return QueryResult.parseFrom(machine.query(query, groupMillis));
    } catch (java.io.IOException e) {
      throw new AssertionError(e);
    }
  }

  QueryResult get(String key) {
    return query(Commands.get(key));
  }

  String value(String key) {
    return get(key).getValue().toStringUtf8();
  }

  @Override
  public void close() {
    machine.close();
  }

  static CommandResult parseResult(byte[] bytes) {
    try {
      return CommandResult.parseFrom(bytes);
    } catch (java.io.IOException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns the incrementally maintained hash and counts, which a full scan must reproduce. */
  private StateAudit expectedAudit() {
    StateAudit audit = machine.audit();
    KvStats stats = machine.stats();
    return new StateAudit(
        machine.stateHash(),
        stats.keys(),
        stats.keyBytes(),
        audit.expectedIndexHash(),
        audit.expectedIndexHash());
  }
}
