package dev.flotilla.mvcc;

import static dev.flotilla.kv.FuzzedMessages.parsed;
import static dev.flotilla.kv.FuzzedMessages.texts;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.simulation.model.RandomMvccRequests;
import dev.flotilla.testing.Fuzzer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * H30: every fuzzed command and query gets a result, identical on all replicas. Fuzzing the
 * protobuf text format yields well-formed messages with unusual contents.
 */
@Isolated("the fuzzer reads System.out")
class MvccFuzzTest {
  private static final int EXAMPLES = 60;

  private final RandomMvccRequests requests = new RandomMvccRequests(new Random(1));
  private TestStore one = new TestStore();
  private TestStore other = new TestStore();

  @Test
  void fuzzedCommandBytesGiveTheSameResultOnEveryReplica() {
    Fuzzer commands =
        Fuzzer.of("mvcc commands")
            // Unknown fields, a client id, and no operation.
            .example(
                Base64.getDecoder()
                    .decode(
                        "CAMQAhoCAQAwEIIEAmESCQoD/2EAEgJ2NRILCgkKAgAAEgEAGAYSCxIJCgIBYRIDdjE1GgwSCgoDAGFhEgN2MTY="));
    commands().forEach(command -> commands.example(command.toByteArray()));
    commands.run(this::apply);
  }

  @Test
  void fuzzedTextFormatCommandsGiveTheSameResultOnEveryReplica() {
    texts("mvcc commands as text", commands())
        .run(input -> apply(parsed(input, Command.newBuilder())));
  }

  @Test
  void queriesChangeNothing() {
    Fuzzer queries = Fuzzer.of("mvcc queries");
    queries().forEach(query -> queries.example(query.toByteArray()));
    commands().forEach(one::apply);
    queries.run(this::query);
  }

  @Test
  void fuzzedTextFormatQueriesChangeNothing() {
    commands().forEach(one::apply);
    texts("mvcc queries as text", queries()).run(input -> query(parsed(input, Query.newBuilder())));
  }

  private List<Command> commands() {
    List<Command> commands = new ArrayList<>();
    for (int revision = 1; revision <= EXAMPLES; revision++) {
      commands.add(requests.command(revision));
    }
    return commands;
  }

  private List<Query> queries() {
    List<Query> queries = new ArrayList<>();
    for (int revision = 1; revision <= EXAMPLES; revision++) {
      queries.add(Query.newBuilder().setRange(requests.range(revision)).build());
    }
    queries.add(Query.newBuilder().setEvents(ReadEvents.newBuilder().setRevision(2)).build());
    return queries;
  }

  private void apply(byte[] command) {
    if (one.machine.applied().index() % 500 == 0) {
      one.close(); // few keys, so that checks are fast
      other.close();
      one = new TestStore();
      other = new TestStore();
    }
    one.work(); // finish deferred work, which any entry would advance
    other.work();
    long before = one.machine.stateHash();
    CommandResult result = one.applyBytes(command);
    assertThat(other.applyBytes(command)).isEqualTo(result);
    assertThat(other.machine.stateHash()).isEqualTo(one.machine.stateHash());
    if (result.getStatus() != Status.STATUS_OK && !hasSession(command)) {
      assertThat(one.machine.stateHash()).as("%s", result).isEqualTo(before);
    }
  }

  /**
   * Returns whether the command has a retry session, which records even a rejection and so changes
   * the state.
   */
  private static boolean hasSession(byte[] bytes) {
    try {
      Command command = Command.parseFrom(bytes);
      return command.getClientIdHigh() != 0 || command.getClientIdLow() != 0;
    } catch (InvalidProtocolBufferException e) {
      return false;
    }
  }

  private void query(byte[] query) {
    long before = one.machine.stateHash();
    QueryResult result = one.queryBytes(query);
    assertThat(result.getStatus()).isNotEqualTo(Status.STATUS_UNSPECIFIED);
    assertThat(one.machine.stateHash()).isEqualTo(before);
  }
}
