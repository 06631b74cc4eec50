package dev.flotilla.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Format1Commands;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Survey;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.Wake;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Two groups execute a long log and must behave exactly as release 0.3.0 did. Otherwise, replicas
 * of different releases diverge, and a retry misses its stored result. Never re-record the hashes
 * from a later release, and never change the random workload: a new operation needs a separate
 * test.
 */
final class RecordedResultsTest {
  private static final Map<String, String> HASHES_OF_0_3_0 =
      Map.of(
          "events", "f00f5d485fe77b7a",
          "queries", "7622009a3434b997",
          "records", "b9278ba91b6f09aa",
          "restores", "e3515f4d5582e0fa",
          "results", "ae862efd3683810c",
          "states", "c08993f6c8c2f43");

  private static final KvSettings SETTINGS = new KvSettings(24, 20_000, 4, 3_000, 12_000);

  private final Random random = new Random(40);
  private final Map<String, HashStream64> hashes = new TreeMap<>();
  private final Set<Status> statuses = EnumSet.noneOf(Status.class);
  private final List<Command> sent = new ArrayList<>();
  private final long[] lastSeq = new long[4];
  private final KvReplica first = KvReplica.owningAll(SETTINGS);
  private final KvReplica second = MoveSteps.withoutSlots(SETTINGS);

  @Test
  void resultsEventsAndRecordsAreThoseOfRelease030() {
    KvReplica source = first;
    KvReplica target = second;
    for (int id = 2; id < 10; id++) {
      run(100);
      load();
      MoveSteps move = new MoveSteps(source, target, id);
      move.pageBytes = 600;
      for (int page = 0; page < 4; page++) {
        note("results", move.copyPage().toByteArray());
        run(5);
      }
      note("results", move.seal().toByteArray());
      run(20);
      if (id % 3 == 0) {
        move.abort();
      } else {
        move.commit();
        target = source;
        source = source == first ? second : first;
      }
      inspect(first);
      inspect(second);
      restore(source, id % 2 * 5_000);
    }

    Map<String, String> found = new TreeMap<>();
    hashes.forEach((name, hash) -> found.put(name, Long.toHexString(hash.getAsLong())));
    assertThat(statuses)
        .isEqualTo(
            EnumSet.complementOf(
                EnumSet.of(
                    Status.STATUS_UNSPECIFIED,
                    Status.UNRECOGNIZED,
                    Status.STATUS_FENCED,
                    Status.STATUS_CLAIMED,
                    Status.STATUS_IN_PROGRESS,
                    Status.STATUS_TOO_MANY_LOCKS)));
    assertThat(found).isEqualTo(HASHES_OF_0_3_0);
  }

  /** Both groups get the same entries, so each also sees slots that it does not serve. */
  private void run(int entries) {
    for (int i = 0; i < entries; i++) {
      int millis = oneIn(150) ? 4_000 + random.nextInt(14_000) : random.nextInt(120);
      boolean migrated = oneIn(25);
      List<Command> commands = Stream.generate(this::command).limit(1 + random.nextInt(8)).toList();
      List<byte[]> bytes =
          migrated
              ? List.of(Format1Commands.newBuilder().addAllCommands(commands).build().toByteArray())
              : commands.stream().map(Command::toByteArray).toList();
      Query get = Commands.get(key(), oneIn(3) ? 4 : 1_000);
      Query.Builder list = Commands.list(oneIn(2) ? "{t}" : "", random.nextInt(12)).toBuilder();
      list.getListBuilder().setMaxValueBytes(8).setFollowsMoves(!oneIn(10));
      for (KvReplica replica : List.of(first, second)) {
        replica.waitMillis(millis);
        apply(replica, !migrated, bytes);
        note("queries", answerAsOf030(replica, get));
        note("queries", replica.machine.query(list.build().toByteArray(), 0));
      }
    }
  }

  /**
   * Returns a read's response as 0.3.0 gave it, undoing two intended differences that are safe
   * because no replica stores read responses. First, 0.3.0 returned no change revision. Second, it
   * rejected an overlong key instead of reporting it as absent (see MalformedInputTest). Such a key
   * is not actually read here, because that would count as load on its slot.
   */
  private byte[] answerAsOf030(KvReplica replica, Query get) {
    long millis = replica.nowMillis + 300;
    if (get.getGet().getKey().size() <= SETTINGS.maxKeyBytes()) {
      statuses.add(replica.query(get).getStatus());
      byte[] answer = replica.machine.query(get.toByteArray(), millis);
      return Messages.parse(QueryResult.parser(), answer).toBuilder()
          .clearChangeRevision()
          .build()
          .toByteArray();
    }
    try {
      byte[] refusal = replica.machine.query(Commands.get("", 0).toByteArray(), millis);
      return QueryResult.parseFrom(refusal).toBuilder()
          .setMessage("the key is too long")
          .build()
          .toByteArray();
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  /**
   * Writes enough ascending keys to exercise {@link NewKeys}, and more than a single expiry sweep
   * can remove.
   */
  private void load() {
    String prefix = "{l}" + sent.size() + "/";
    List<Command> writes = new ArrayList<>(List.of(Commands.add(prefix + 100, 1)));
    IntStream.range(100, 400).forEach(i -> writes.add(Commands.putFor(prefix + i, "7", 2_000)));
    writes.add(Commands.add(prefix + 101, 1));
    apply(first, true, List.of(Commands.batch(0, writes.toArray(Command[]::new)).toByteArray()));
    first.waitMillis(2_000);
    second.waitMillis(2_000);
    Stream<Command> toExpiredKeys =
        Stream.of(
            Commands.put(prefix + 399, "v"),
            Commands.add(prefix + 398, 1),
            Commands.take(prefix + 397),
            Commands.touch(prefix + 396, 0, Commands.ALWAYS, true));
    apply(first, true, toExpiredKeys.map(Command::toByteArray).toList());
  }

  /**
   * A full disk now also admits an empty batch. Only the leader decides that, so no log differs.
   */
  private static boolean freesSpaceAsOf030(KvStateMachine machine, byte[] bytes) {
    Command command = Messages.parse(Command.parser(), bytes);
    boolean isEmptyBatch =
        command != null && command.hasBatch() && command.getBatch().getCommandsCount() == 0;
    return !isEmptyBatch && machine.freesSpace(bytes);
  }

  private void apply(KvReplica replica, boolean fromClients, List<byte[]> commands) {
    KvStateMachine machine = replica.machine;
    long index = machine.applied().index() + 1;
    CommittedEntry entry = new CommittedEntry(index, 1, replica.nowMillis, fromClients, commands);
    for (byte[] bytes : machine.apply(List.of(entry)).getFirst()) {
      CommandResult result = KvReplica.parseResult(bytes);
      CommandResult untyped = withoutCauses(result);
      note("results", untyped.equals(result) ? bytes : untyped.toByteArray());
      statuses.add(result.getStatus());
      result.getResultsList().forEach(write -> statuses.add(write.getStatus()));
    }
    commands.forEach(command -> hash("results").putBoolean(freesSpaceAsOf030(machine, command)));
    ReadEvents.Builder events = ReadEvents.newBuilder().setRevision(index).setFollowsMoves(true);
    note("events", machine.query(Query.newBuilder().setEvents(events).build().toByteArray(), 0));
    hash("states")
        .putLong(machine.stateHash())
        .putLong(machine.stats().keys())
        .putLong(machine.stats().keyBytes())
        .putLong(machine.wake().map(Wake::atMillis).orElse(-1L));
  }

  /** A refusal's typed cause is only sent. The hash of the states shows that none is stored. */
  private static CommandResult withoutCauses(CommandResult result) {
    CommandResult.Builder untyped = result.toBuilder().clearCause();
    untyped.getResultsBuilderList().forEach(CommandResult.Builder::clearCause);
    return untyped.build();
  }

  private void inspect(KvReplica replica) {
    noteRecords("records", replica.engine);
    StateAudit audit = replica.machine.audit();
    // The recorded hash covers the text that release 0.3.0 printed for an audit.
    String text =
        "StateAudit[stateHash=%s, keys=%s, keyBytes=%s, indexed=%s, expected=%s]"
            .formatted(
                audit.stateHash(),
                audit.keys(),
                audit.keyBytes(),
                audit.actualIndexHash(),
                audit.expectedIndexHash());
    note("states", text.getBytes(UTF_8));
    Survey.Builder survey = Survey.newBuilder().addSlots(MoveSteps.SLOT);
    var sizes = MoveSteps.ask(replica, MoveQuery.newBuilder().setSurvey(survey).build());
    // The count of requests is no replicated state.
    note("queries", sizes.toBuilder().clearRequests().build().toByteArray());
    ReadEvents.Builder events =
        ReadEvents.newBuilder()
            .setRevision(replica.machine.applied().index() - 30)
            .setFollowsMoves(true);
    note(
        "events",
        replica.machine.query(Query.newBuilder().setEvents(events).build().toByteArray(), 0));
  }

  private void restore(KvReplica from, long ttlShiftMillis) {
    run(10);
    KvCopy old = new KvCopy(from.engine);
    hash("restores")
        .putLong(old.countExpiredBy(from.nowMillis + 2_000))
        .putLong(old.highestCounter());
    try (KvEngine engine = new InMemoryEngine(new SimulatedDisk(), "restored")) {
      List<SlotRange> slots = List.of(new SlotRange(MoveSteps.SLOT, MoveSteps.SLOT + 1));
      new KvRestore(new AppliedPosition(1L << 54, 1), 20, SETTINGS, slots, ttlShiftMillis, 20)
          .build(engine, _ -> Optional.of(old), hash("restores")::putLong);
      noteRecords("restores", engine);
    }
  }

  private Command command() {
    if (oneIn(7) && !sent.isEmpty()) {
      return sent.get(sent.size() - 1 - random.nextInt(Math.min(sent.size(), 40)));
    }
    Command command = oneIn(8) ? batch() : operation();
    if (!oneIn(5)) {
      int client = random.nextInt(lastSeq.length);
      long seq = oneIn(10) ? lastSeq[client] - random.nextInt(3) : ++lastSeq[client];
      command = Commands.from(client + 1, seq, Math.max(0, seq - random.nextInt(30)), command);
    }
    sent.add(command);
    return command;
  }

  private Command batch() {
    int slot = oneIn(20) ? 16_384 : oneIn(2) ? MoveSteps.SLOT : 0;
    return Commands.batch(
        slot, Stream.generate(this::operation).limit(random.nextInt(6)).toArray(Command[]::new));
  }

  private Command operation() {
    return switch (random.nextInt(20)) {
      case 0, 1, 2, 3, 4, 5 -> Commands.put(key(), value(), condition(), ttl());
      case 6 -> {
        Command.Builder put = Commands.put(key(), value(), condition(), ttl()).toBuilder();
        put.getPutBuilder()
            .setRestoredRevision(oneIn(8) ? 1L << 53 : random.nextInt(sent.size() + 1));
        yield put.build();
      }
      case 7, 8, 9 -> {
        Command.Builder delete = Commands.delete(key(), condition()).toBuilder();
        delete.getDeleteBuilder().setReturnValue(oneIn(2));
        yield delete.build();
      }
      case 10, 11, 12, 13 -> Commands.touch(key(), ttl(), condition(), oneIn(2));
      case 14, 15, 16, 17, 18 -> Commands.add(key(), add());
      default ->
          List.of(
                  Commands.tick(),
                  Command.getDefaultInstance(),
                  Commands.assign(0),
                  Commands.batch(0))
              .get(random.nextInt(4));
    };
  }

  private Add.Builder add() {
    Add.Builder add =
        Add.newBuilder()
            .setDelta(oneIn(8) ? Long.MAX_VALUE : random.nextInt(21) - 10)
            .setTtlMillis(ttl());
    if (oneIn(3)) {
      add.setMin(-random.nextInt(5));
    }
    return oneIn(3) ? add.setMax(random.nextInt(50)) : add;
  }

  private String key() {
    if (oneIn(30)) {
      return oneIn(2) ? "" : "{t}" + "long".repeat(6);
    }
    return (oneIn(3) ? "k" : "{t}") + random.nextInt(12);
  }

  private String value() {
    if (oneIn(15)) {
      return "v".repeat(List.of(16_384, 16_385, 20_001).get(random.nextInt(3)));
    }
    return oneIn(2) ? Integer.toString(random.nextInt(60)) : "v".repeat(random.nextInt(12));
  }

  private Condition condition() {
    return switch (random.nextInt(30)) {
      case 0, 1, 2 -> Commands.IF_ABSENT;
      case 3, 4, 5 -> Commands.IF_PRESENT;
      case 6, 7, 8 -> Commands.ifRevision(random.nextInt(12));
      case 9 -> Condition.newBuilder().setAbsent(false).build();
      case 10 -> Condition.newBuilder().setPresent(false).build();
      default -> Commands.ALWAYS;
    };
  }

  private long ttl() {
    if (oneIn(40)) {
      return oneIn(2) ? -1 : Long.MAX_VALUE;
    }
    return oneIn(2) ? 1 + random.nextInt(3_000) : 0;
  }

  private boolean oneIn(int cases) {
    return random.nextInt(cases) == 0;
  }

  private void noteRecords(String name, KvEngine engine) {
    engine.scan(
        new byte[0],
        (key, value) -> {
          hash(name).putByteArray(key).putByteArray(value);
          return true;
        });
  }

  private void note(String name, byte[] bytes) {
    hash(name).putByteArray(bytes);
  }

  private HashStream64 hash(String name) {
    return hashes.computeIfAbsent(name, _ -> Hashing.xxh3_64().hashStream());
  }
}
