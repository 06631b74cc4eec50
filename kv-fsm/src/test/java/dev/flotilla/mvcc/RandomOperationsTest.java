package dev.flotilla.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.kv.state.ReplayedLog;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.model.MvccModel;
import dev.flotilla.simulation.model.MvccRequests;
import dev.flotilla.simulation.model.RandomMvccRequests;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Random commands and queries get the answers that the model gives. */
@Tag("slow")
class RandomOperationsTest {
  private static final MvccSettings SETTINGS =
      new MvccSettings(1 << 20, 128, 1_000, 1 << 20, 2, 7, 16, 3_000, 12_000, 100);

  @TempDir private Path root;

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void theStoreAnswersLikeTheModelInEveryLife(long seed) throws Exception {
    Random random = new Random(seed);
    RandomMvccRequests requests = new RandomMvccRequests(random);
    MvccModel model = new MvccModel();
    List<CommittedEntry> log = new ArrayList<>();
    long term = 1;
    long millis = 1_000_000;
    try (MvccStateMachine machine = open(new InMemoryEngine(new SimulatedDisk(), "state"))) {
      log.add(new CommittedEntry(1, 1, 0, List.of(machine.wake().orElseThrow().command())));
      machine.apply(log);
      model.execute(Command.parseFrom(log.getFirst().commands().getFirst()));
      while (log.size() < 900) {
        millis += random.nextInt(400);
        boolean newTerm = random.nextInt(40) == 0;
        term += newTerm ? 1 : 0;
        long stamp = newTerm && random.nextBoolean() ? 0 : millis;
        model.beginEntry(term, stamp);
        List<byte[]> commands = new ArrayList<>();
        List<CommandResult> expected = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
          Command command = requests.command(model.revision());
          commands.add(command.toByteArray());
          expected.add(model.execute(command));
        }
        log.add(new CommittedEntry(log.size() + 1, term, stamp, commands));
        List<byte[]> results = machine.apply(List.of(log.getLast())).getFirst();
        for (int i = 0; i < expected.size(); i++) {
          assertThat(CommandResult.parseFrom(results.get(i)))
              .as("%s", Command.parseFrom(commands.get(i)))
              .isEqualTo(expected.get(i));
        }
        assertThat(machine.stats().revision()).isEqualTo(model.revision());
        compareRange(machine, model, requests.range(model.revision()).build());
        compareEvents(machine, model, random, requests);
      }
    }
    try (RocksDbResources resources = new RocksDbResources()) {
      new ReplayedLog<>(log, RandomOperationsTest::open, RandomOperationsTest::describe)
          .liveThrough(seed, root, resources);
    }
  }

  private static MvccStateMachine open(KvEngine engine) {
    return new MvccStateMachine(engine, SETTINGS);
  }

  private static Object describe(MvccStateMachine machine) {
    MvccAudit audit = machine.audit();
    assertThat(audit.stateHash()).isEqualTo(machine.stateHash());
    assertThat(audit.keys()).isEqualTo(machine.stats().keys());
    assertThat(audit.keyBytes()).isEqualTo(machine.stats().keyBytes());
    QueryResult state =
        query(
            machine,
            Query.newBuilder()
                .setState(dev.flotilla.proto.mvcc.v1.GetState.getDefaultInstance())
                .build());
    assertThat(state.getState().getHash()).isEqualTo(audit.keyspaceHash());
    return List.of(audit, machine.stats());
  }

  private static QueryResult query(MvccStateMachine machine, Query query) {
    try {
      return QueryResult.parseFrom(machine.query(query.toByteArray(), 0));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private static void compareRange(MvccStateMachine machine, MvccModel model, RangeRequest range) {
    QueryResult result = query(machine, Query.newBuilder().setRange(range).build());
    if (range.getRevision() > model.revision()) {
      assertThat(result.getStatus()).isEqualTo(Status.STATUS_FUTURE_REVISION);
    } else if (range.getRevision() > 0 && range.getRevision() < model.compacted()) {
      assertThat(result.getStatus()).isEqualTo(Status.STATUS_COMPACTED);
    } else {
      long revision = range.getRevision() <= 0 ? model.revision() : range.getRevision();
      assertThat(result.getRange().getResponse())
          .as("%s", range)
          .isEqualTo(model.rangeAt(range, revision));
    }
  }

  private static void compareEvents(
      MvccStateMachine machine, MvccModel model, Random random, RandomMvccRequests requests) {
    long from = Math.max(1, model.revision() - random.nextInt(40));
    ByteString key = random.nextBoolean() ? ByteString.EMPTY : requests.key();
    ByteString end = random.nextBoolean() ? MvccRequests.ALL : ByteString.EMPTY;
    QueryResult result =
        query(
            machine,
            Query.newBuilder()
                .setEvents(
                    ReadEvents.newBuilder()
                        .setRevision(from)
                        .setKey(key)
                        .setRangeEnd(end)
                        .setPrevKv(true))
                .build());
    if (from < model.compacted()) {
      assertThat(result.getStatus()).isEqualTo(Status.STATUS_COMPACTED);
      return;
    }
    List<Event> expected = model.events(from, model.revision() + 1, key, end);
    assertThat(result.getEvents().getEventsList()).isEqualTo(expected);
    assertThat(result.getEvents().getNextRevision()).isEqualTo(model.revision() + 1);
  }
}
