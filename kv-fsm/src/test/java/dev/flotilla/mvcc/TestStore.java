package dev.flotilla.mvcc;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.model.MvccRequests;
import java.util.List;

/**
 * An MVCC state machine with a simulated log. Each command becomes one entry, with the timestamp
 * {@link #nowMillis}.
 */
final class TestStore implements AutoCloseable {
  final MvccStateMachine machine;
  long nowMillis = 1_000_000;
  long term = 1;

  TestStore() {
    this(MvccSettings.DEFAULT);
  }

  TestStore(MvccSettings settings) {
    this(new InMemoryEngine(new SimulatedDisk(), "state"), settings);
  }

  TestStore(KvEngine engine, MvccSettings settings) {
    this(engine, settings, true);
  }

  /**
   * Creates a store. If {@code work} is true, applies the commands that the state machine requests
   * at startup.
   */
  TestStore(KvEngine engine, MvccSettings settings, boolean work) {
    machine = new MvccStateMachine(engine, settings);
    if (work) {
      work();
    }
  }

  CommandResult apply(Command command) {
    return applyBytes(command.toByteArray());
  }

  CommandResult applyBytes(byte[] command) {
    return applyBytes(command, true);
  }

  private CommandResult applyBytes(byte[] command, boolean fromClient) {
    try {
      return CommandResult.parseFrom(
          machine
              .apply(
                  List.of(
                      new CommittedEntry(
                          machine.applied().index() + 1,
                          term,
                          nowMillis,
                          fromClient,
                          List.of(command))))
              .getFirst()
              .getFirst());
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  /** Advances the clock and applies a tick entry. */
  void tickAfter(long millis) {
    nowMillis += millis;
    apply(MvccRequests.tick());
  }

  /** Applies the state machine's scheduled commands until none is due, and returns their number. */
  int work() {
    int steps = 0;
    while (machine.wake().isPresent() && machine.wake().get().atMillis() <= nowMillis) {
      applyBytes(machine.wake().get().command(), false);
      steps++;
    }
    return steps;
  }

  QueryResult query(Query.Builder query) {
    return queryBytes(query.build().toByteArray());
  }

  QueryResult queryBytes(byte[] query) {
    try {
      return QueryResult.parseFrom(machine.query(query, nowMillis));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  QueryResult events(long revision, int offset) {
    return query(
        Query.newBuilder()
            .setEvents(ReadEvents.newBuilder().setRevision(revision).setOffset(offset)));
  }

  RangeResponse range(RangeRequest.Builder range) {
    return query(Query.newBuilder().setRange(range)).getRange().getResponse();
  }

  long revision() {
    return machine.stats().revision();
  }

  @Override
  public void close() {
    machine.close();
  }
}
