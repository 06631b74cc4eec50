package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.add;
import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.from;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.Commands.touch;
import static dev.flotilla.kv.MoveSteps.ask;
import static dev.flotilla.kv.MoveSteps.ok;
import static dev.flotilla.kv.MoveSteps.send;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Page;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Survey;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests what a slot move transfers, and how each side handles duplicate, late and early steps. */
class MoveTest {
  private final KvReplica source = KvReplica.owningAll();
  private final KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT);
  private final MoveSteps move = new MoveSteps(source, target, 10);

  /** Returns all records except the group's metadata. */
  private static List<String> records(KvReplica replica) {
    List<String> records = new ArrayList<>();
    HexFormat hex = HexFormat.of();
    replica.engine.scan(
        new byte[0],
        null,
        (key, value) ->
            RecordKeys.area(key) != RecordKeys.GROUP_METADATA
                && records.add(hex.formatHex(key) + "=" + hex.formatHex(value)));
    return records;
  }

  /** Writes all keys in one log entry, because auditing the state after each key would be slow. */
  private void fill(int keys, long ttlMillis) {
    Command[] puts = new Command[keys];
    for (int i = 0; i < keys; i++) {
      puts[i] = putFor("{t}" + i, "v", ttlMillis);
    }
    source.applyEntry(puts);
  }

  private static void applyWakes(KvReplica replica) {
    while (replica.machine.wake().filter(wake -> wake.atMillis() == 0).isPresent()) {
      replica.applyRaw(false, replica.machine.wake().orElseThrow().command());
    }
  }

  @Test
  void theTargetGetsTheSameRecordsWhateverChangesDuringTheCopy() {
    fill(20, 60_000);
    source.apply(from(1, 1, add("{t}n", 1)));
    move.pageBytes = 512;
    for (int i = 0; i < 8; i++) {
      move.copyPage();
      source.apply(from(i, 2, put("{t}" + i, "changed")));
      source.apply(delete("{t}" + (19 - i)));
      source.apply(touch("{t}10", 1_000L * i, Commands.ALWAYS, false));
      source.apply(putFor("{t}short" + i, "v", 1));
      source.tickAfter(5);
    }
    target.nowMillis = source.nowMillis;
    List<String> before = records(source);
    move.run();
    assertThat(records(target)).isEqualTo(before);
    assertThat(records(source)).isEmpty();
    assertThat(target.value("{t}3")).isEqualTo("changed");
  }

  @Test
  void aRetryAtTheTargetGetsTheSourcesAnswer() {
    CommandResult first = source.apply(from(1, 1, add("{t}n", 1)));
    move.run();
    assertThat(target.apply(from(1, 1, add("{t}n", 1)))).isEqualTo(first);
    assertThat(target.value("{t}n")).isEqualTo("1");
  }

  @Test
  void aSlotThatReturnsContinuesItsRevisionsAndSessions() {
    source.apply(from(1, 1, add("{t}n", 1)));
    move.run();
    CommandResult second = target.apply(from(2, 1, add("{t}n", 1)));
    new MoveSteps(target, source, 11).run();
    assertThat(source.apply(from(2, 1, add("{t}n", 1)))).isEqualTo(second);
    assertThat(source.apply(add("{t}n", 1)).getRevision()).isEqualTo(3);
  }

  @Test
  void aSessionOfTheBatchThatFreezesIsTrimmedToo() {
    List<CommittedEntry> batch = new ArrayList<>();
    for (MessageLite command :
        List.of(from(1, 1, put("{t}a", "v")), move.freeze(), move.release(), move.trim(1_000))) {
      long index = source.machine.applied().index() + batch.size() + 1;
      batch.add(new CommittedEntry(index, 1, source.nowMillis, List.of(command.toByteArray())));
    }
    source.machine.apply(batch);
    assertThat(records(source)).isEmpty();
  }

  @Test
  void atMostOneSideServesTheSlotAtEachStep() {
    source.apply(put("{t}a", "v"));
    move.copyPage();
    assertStatus(Status.STATUS_OK, Status.STATUS_WRONG_SHARD);
    ok(send(source, move.freeze()));
    assertStatus(Status.STATUS_SLOT_MOVING, Status.STATUS_WRONG_SHARD);
    assertThat(source.apply(put("other", "v")).getStatus()).isEqualTo(Status.STATUS_OK);
    move.seal();
    source.tickAfter(3_600_000); // no timeout ends either state
    target.tickAfter(3_600_000);
    assertStatus(Status.STATUS_SLOT_MOVING, Status.STATUS_SLOT_MOVING);
    ok(send(target, move.activate()));
    assertStatus(Status.STATUS_SLOT_MOVING, Status.STATUS_OK);
    ok(send(source, move.release()));
    assertStatus(Status.STATUS_WRONG_SHARD, Status.STATUS_OK);
    assertThat(source.get("{t}a").getEpoch()).isEqualTo(10);
  }

  private void assertStatus(Status atSource, Status atTarget) {
    assertThat(source.get("{t}a").getStatus()).isEqualTo(atSource);
    assertThat(source.apply(put("{t}a", "v")).getStatus()).isEqualTo(atSource);
    assertThat(target.get("{t}a").getStatus()).isEqualTo(atTarget);
    assertThat(target.apply(put("{t}a", "v")).getStatus()).isEqualTo(atTarget);
  }

  @Test
  void keysThatExpireInAMoveWaitUntilTheyAreServedAndHoldUpNoOthers() {
    fill(600, 100);
    source.apply(putFor("other", "v", 200));
    move.seal();
    for (KvReplica replica : List.of(source, target)) {
      replica.tickAfter(300);
      applyWakes(replica);
      assertThat(replica.machine.stats().keys()).isEqualTo(600);
    }
    ok(send(target, move.activate()));
    assertThat(target.get("{t}599").getStatus()).isEqualTo(Status.STATUS_NOT_FOUND);
    target.apply(put("{t}599", "new")); // before the expired version is swept
    KvReplica restarted = restart(target);
    applyWakes(restarted);
    assertThat(restarted.machine.stats().keys()).isEqualTo(1);

    ok(send(source, move.release()));
    move.trimAll(source);
    applyWakes(source);
    assertThat(records(source)).as("the revision of the other slot").hasSize(1);
  }

  @Test
  void afterAnAbortTheSourceServesAndSweepsAndTheTargetKeepsNothing() {
    fill(3, 100);
    source.apply(put("{t}a", "v"));
    move.seal();
    source.tickAfter(200);
    target.tickAfter(200);
    move.abort();
    applyWakes(source);
    applyWakes(target);
    assertStatus(Status.STATUS_OK, Status.STATUS_WRONG_SHARD);
    assertThat(source.machine.stats().keys()).isEqualTo(1);
    assertThat(records(target)).isEmpty();
    assertThat(source.machine.stats().epoch()).isEqualTo(1);
  }

  @Test
  void theSealWaitsForTheTimeOfTheLastReadSoThatNoExpiredKeyReturns() {
    source.apply(putFor("{t}a", "v", 100));
    source.groupMillis = source.nowMillis + 150;
    assertThat(source.get("{t}a").getStatus()).isEqualTo(Status.STATUS_NOT_FOUND);
    ok(send(source, move.freeze()));
    Page last = move.nextPage();
    assertThat(send(target, move.importing(last)).getStatus())
        .isEqualTo(MoveStatus.MOVE_STATUS_EARLY);
    target.waitMillis(150);
    ok(send(target, move.importing(last)));
    move.commit();
    assertThat(target.get("{t}a").getStatus()).isEqualTo(Status.STATUS_NOT_FOUND);
  }

  @Test
  void aCopyThatDiffersIsNeverActivated() {
    source.apply(put("{t}a", "v"));
    Page first = move.nextPage();
    ok(send(target, move.importing(first.toBuilder().clearRecords().build())));
    ok(send(source, move.freeze()));
    Page last = move.nextPage();
    for (var step : List.of(move.importing(last), move.importing(last), move.activate())) {
      assertThat(send(target, step).getStatus()).isEqualTo(MoveStatus.MOVE_STATUS_REFUSED);
    }
  }

  @Test
  void pagesApplyOnceAndInOrder() {
    source.apply(put("{t}a", "1"));
    Page first = move.nextPage();
    assertThat(ask(source, move.export(1)).getPage()).isEqualTo(first);
    source.apply(put("{t}a", "2"));
    Page second = move.nextPage();
    assertThat(ask(source, move.export(1)).getStatus()).isEqualTo(MoveStatus.MOVE_STATUS_REFUSED);
    assertThat(send(target, move.importing(second)).getStatus())
        .isEqualTo(MoveStatus.MOVE_STATUS_OUT_OF_ORDER);
    for (Page page : List.of(first, second, first)) {
      ok(send(target, move.importing(page)));
    }
    move.run();
    assertThat(target.value("{t}a")).isEqualTo("2");
  }

  @Test
  void stepsThatArriveAfterTheAbortHaveNoEffect() {
    source.apply(put("{t}a", "v"));
    Page late = move.nextPage();
    move.abort();
    MoveSteps older = new MoveSteps(source, target, 9);
    for (MoveSteps steps : List.of(move, older)) {
      assertThat(send(source, steps.freeze()).getStatus()).isEqualTo(MoveStatus.MOVE_STATUS_PAST);
      assertThat(ask(source, steps.export(1)).getStatus()).isEqualTo(MoveStatus.MOVE_STATUS_PAST);
      assertThat(send(target, steps.importing(late)).getStatus())
          .isEqualTo(MoveStatus.MOVE_STATUS_PAST);
    }
    assertThat(records(target)).isEmpty();

    MoveSteps next = new MoveSteps(source, target, 11);
    next.seal();
    for (var step : List.of(move.abort(false), move.abort(true), move.trim(9), move.release())) {
      send(source, step);
      send(target, step);
    }
    assertStatus(Status.STATUS_SLOT_MOVING, Status.STATUS_SLOT_MOVING);
    assertThat(send(source, next.trim(9)).getStatus()).isEqualTo(MoveStatus.MOVE_STATUS_REFUSED);
    next.commit();
    assertThat(target.value("{t}a")).isEqualTo("v");
  }

  @Test
  void aSlotReturnsOnlyAfterATrimThatARestartHasInterrupted() {
    fill(10, 0);
    move.seal();
    ok(send(target, move.activate()));
    ok(send(source, move.release()));
    assertThat(ok(send(source, move.trim(4))).getTrimmed()).isFalse();
    target.apply(delete("{t}9"));

    KvReplica restarted = restart(source);
    assertThat(restarted.machine.stateHash()).isEqualTo(source.machine.stateHash());
    MoveSteps back = new MoveSteps(target, restarted, 11);
    Page page = back.nextPage();
    assertThat(send(restarted, back.importing(page)).getMessage()).contains("still holds");
    move.trimAll(restarted);
    ok(send(restarted, back.importing(page)));
    back.run();
    assertThat(restarted.machine.stats().keys()).isEqualTo(9);
  }

  @Test
  void anExportEndsWithItsReplica() {
    move.copyPage();
    assertThat(ask(restart(source), move.export(2)).getMessage()).contains("leader has changed");
  }

  @Test
  void aSurveyGivesTheSealedDigestUntilTheTrimBegins() {
    fill(5_000, 0);
    long sealed = move.seal().getSeal().getDigest();
    ok(send(source, move.release()));
    MoveQuery.Builder query = MoveQuery.newBuilder().setMoveId(10);
    Survey.Builder survey = Survey.newBuilder().addSlots(MoveSteps.SLOT);
    MoveResult first = ok(ask(source, query.setSurvey(survey).build()));
    MoveResult rest = ok(ask(source, query.setSurvey(survey.setFrom(first.getNext())).build()));
    assertThat(rest.getNext()).isEmpty();
    assertThat(first.getDigest() + rest.getDigest()).isEqualTo(sealed);
    assertThat(first.getSizes(0).getKeys() + rest.getSizes(0).getKeys()).isEqualTo(5_000);
    send(source, move.trim(1));
    assertThat(ask(source, query.build()).getStatus()).isEqualTo(MoveStatus.MOVE_STATUS_PAST);
  }

  @Test
  void aGroupWithAFullDiskTakesEveryStepButPages() {
    assertThat(List.of(move.freeze(), move.release(), move.abort(true), move.trim(1)))
        .allMatch(step -> source.machine.freesSpace(step.toByteArray()));
    assertThat(source.machine.freesSpace(move.importing(move.nextPage()).toByteArray())).isFalse();
  }

  /** Simulates a restart by opening a new state machine on the same engine. */
  private static KvReplica restart(KvReplica replica) {
    KvReplica restarted = new KvReplica(replica.engine, KvOptions.unassigned());
    restarted.nowMillis = replica.nowMillis;
    return restarted;
  }
}
