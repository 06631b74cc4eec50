package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.Commands.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.MarkAbsent;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A mark tells whether an absent key has been created, while other keys of its slot change. */
final class MarksTest {
  private static final String KEY = "{t}watched";
  private static final Command OTHER_WRITE = put("{t}other", "x");

  private final KvReplica replica = KvReplica.owningAll();

  private static Command mark(String key) {
    return Command.newBuilder().setMarkAbsent(MarkAbsent.newBuilder().setKey(utf8(key))).build();
  }

  private long watch() {
    return replica.apply(mark(KEY)).getRevision();
  }

  private static boolean isUntouched(KvReplica group, String key, long since) {
    group.apply(OTHER_WRITE);
    Command check = TxnSteps.check(key, Condition.newBuilder().setAbsentSince(since).build());
    return group.apply(TxnSteps.txn(check)).getStatus() == Status.STATUS_OK;
  }

  private CommandResult read() {
    Read.Builder read = Read.newBuilder().setKey(utf8(KEY)).setWithAbsentSince(true);
    return replica
        .query(TxnSteps.snapshot(Command.newBuilder().setRead(read).build()))
        .getEvaluated()
        .getResults(0);
  }

  static List<List<Command>> creations() {
    Command transientKey =
        Command.newBuilder()
            .setDelete(Delete.newBuilder().setKey(utf8(KEY)).setAfterCreation(true))
            .build();
    return List.of(
        List.of(put(KEY, "v"), delete(KEY)),
        List.of(Commands.add(KEY, 1), delete(KEY)),
        List.of(putFor(KEY, "v", 1)),
        List.of(Commands.batch(0, put(KEY, "v"), delete(KEY))),
        List.of(TxnSteps.txn(put(KEY, "v"), delete(KEY))),
        List.of(transientKey),
        List.of(TxnSteps.txn(transientKey)));
  }

  @ParameterizedTest
  @MethodSource("creations")
  void everyCreationIsNoticedEvenIfTheKeyIsMarkedAgain(List<Command> commands) {
    long since = watch();
    commands.forEach(replica::apply);
    replica.tickAfter(10);

    long later = watch();

    assertThat(isUntouched(replica, KEY, since)).isFalse();
    assertThat(isUntouched(replica, KEY, later)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTransactionCountsOnlyIfItCommits(boolean commits) {
    long since = watch();
    Attempt attempt = TxnSteps.attempt(1, "elsewhere");
    CommandResult prepared = replica.apply(TxnSteps.prepare(attempt, put(KEY, "v"), delete(KEY)));

    assertThat(replica.apply(mark(KEY)).getStatus()).isEqualTo(Status.STATUS_SLOT_MOVING);
    replica.apply(commits ? TxnSteps.resolve(attempt, prepared) : TxnSteps.drop(attempt, KEY));

    assertThat(isUntouched(replica, KEY, since)).isEqualTo(!commits);
  }

  @Test
  void removingWhatIsAlreadyAbsentIsNoChange() {
    replica.apply(putFor(KEY, "v", 100));
    // During a move, an expired record stays stored.
    MoveSteps move = new MoveSteps(replica, MoveSteps.withoutSlots(KvSettings.DEFAULT), 2);
    move.copyPage();
    replica.waitMillis(200);
    long since = watch();
    move.abort();

    replica.apply(delete(KEY));
    replica.tickAfter(200);

    assertThat(replica.machine.stats().keys()).isZero();
    assertThat(isUntouched(replica, KEY, since)).isTrue();
  }

  @Test
  void aPresentKeyGetsNoMarkButItsRevision() {
    long revision = replica.apply(put(KEY, "v")).getRevision();

    CommandResult result = replica.apply(mark(KEY));

    assertThat(result.getExisted()).isTrue();
    assertThat(result.getRevision()).isEqualTo(revision);
  }

  @Test
  void aMarkLastsTenMinutesAfterItWasLastFoundFresh() {
    long since = watch();
    replica.tickAfter(59_000);
    assertThat(read().getMarked()).isTrue();
    replica.tickAfter(600_000);
    assertThat(read().getMarked()).isFalse();
    assertThat(isUntouched(replica, KEY, since)).isTrue();
    assertThat(watch()).as("a renewal keeps the number").isEqualTo(since);

    replica.tickAfter(661_000);

    assertThat(isUntouched(replica, KEY, since)).isFalse();
  }

  @Test
  void theOldestMarkIsEvictedAtTheLimit() {
    KvReplica small = MoveSteps.withoutSlots(KvSettings.DEFAULT);
    new MoveSteps(replica, small, 2).run();
    long since = small.apply(mark(KEY)).getRevision();
    small.waitMillis(1);
    small.applyEntry(
        IntStream.range(1, 4_096).mapToObj(i -> mark("{t}" + i)).toArray(Command[]::new));
    assertThat(isUntouched(small, KEY, since)).isTrue();

    long newest = small.apply(mark("{t}newest")).getRevision();

    assertThat(isUntouched(small, KEY, since)).isFalse();
    assertThat(isUntouched(small, "{t}newest", newest)).isTrue();
  }

  @Test
  void aMarkMovesWithItsSlotAndSurvivesARestart() {
    long since = watch();
    long created = replica.apply(mark("{t}created")).getRevision();
    KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT);
    MoveSteps move = new MoveSteps(replica, target, 2);
    move.copyPage();
    replica.applyEntry(put("{t}created", "v"), delete("{t}created"));
    move.run();

    KvReplica restarted = new KvReplica(target.engine, KvOptions.unassigned());

    assertThat(isUntouched(restarted, KEY, since)).isTrue();
    assertThat(isUntouched(restarted, "{t}created", created)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRestoreDropsTheMarks(boolean inPlace) {
    long since = watch();
    KvRestore restore =
        new KvRestore(
            new AppliedPosition(1_000, 1),
            1,
            KvSettings.DEFAULT,
            List.of(KvReplica.ALL_SLOTS),
            0,
            0);
    KvEngine engine = inPlace ? replica.engine : new InMemoryEngine(new SimulatedDisk(), "state");
    if (inPlace) {
      restore.reuse(engine);
    } else {
      Optional<KvCopy> old = Optional.of(new KvCopy(replica.engine));
      restore.build(engine, _ -> old, _ -> {});
    }

    assertThat(isUntouched(new KvReplica(engine, KvOptions.unassigned()), KEY, since)).isFalse();
  }

  @Test
  void aFullDiskAcceptsMarks() {
    assertThat(List.of(mark(KEY), Commands.batch(0, mark(KEY), mark("b"))))
        .allMatch(command -> replica.machine.leadsToSpace(command.toByteArray()));
    assertThat(
            replica.machine.leadsToSpace(Commands.batch(0, mark(KEY), OTHER_WRITE).toByteArray()))
        .isFalse();
  }
}
