package dev.flotilla.client.routing.cache;

import static dev.flotilla.client.routing.cache.RollScene.MISSED;
import static dev.flotilla.client.routing.cache.RollScene.TERM;
import static dev.flotilla.client.routing.cache.RollScene.WAITS;
import static dev.flotilla.client.routing.cache.RollScene.voters;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.cache.RollScene.Call;
import dev.flotilla.client.routing.cache.RollScene.Read;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.client.v1.Leadership;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Voter;
import dev.flotilla.proto.kv.v1.JournalRecord;
import dev.flotilla.proto.kv.v1.ValueType;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RollCallsTest {
  private static final ByteString A = ByteString.copyFromUtf8("a");

  private final RollScene scene = new RollScene();

  @BeforeEach
  void cacheOneKey() {
    scene.write("a", "1");
    assertThat(scene.get("a")).isEqualTo("1");
  }

  private void answer(int node, UnaryOperator<Reply.Builder> change) {
    Call call = scene.take(node);
    scene.deliver(call, change.apply(scene.replyTo(call)));
  }

  private void elect(int node) {
    scene.leader = new GroupView.Leader(node, scene.leader.term() + 1);
    scene.leadership = scene.leadership.toBuilder().setNumber(scene.leader.term()).build();
  }

  // ---- rounds ----

  @Test
  void aHitAsksTheLeaderAndOneVoterAndFetchesNothing() {
    Read read = scene.read("a");
    assertThat(scene.asked()).containsExactly(1, 2);
    assertThat(scene.open.get(0).cursor().getKeysList()).isEmpty();
    scene.answer(1);
    assertThat(read.result).isEqualTo(WAITS);
    scene.answer(2);
    assertThat(read.result).isEqualTo("1");
    scene.pass(5_000);
    assertThat(scene.open).isEmpty();
    assertThat(scene.time.pending()).isZero();
  }

  @Test
  void readsThatComeDuringARoundShareTheNext() {
    Read first = scene.read("a");
    List<Read> later = List.of(scene.read("a"), scene.read("b"));
    scene.answer(1);
    scene.answer(2);
    assertThat(first.result).isEqualTo("1");
    assertThat(later).extracting(it -> it.result).containsOnly(WAITS);
    scene.answer(1);
    scene.answer(2);
    assertThat(later).extracting(it -> it.result).containsExactly("1", "absent");
  }

  @Test
  void aChangedKeyIsFetchedAgain() {
    scene.write("a", "2");
    assertThat(scene.get("a")).isEqualTo("2");
  }

  @Test
  void anotherJournalOrLeadershipEmptiesTheCache() {
    scene.records.remove("a");
    scene.journal++;
    assertThat(scene.get("a")).isEqualTo("absent");

    // As after a restore: the node, the term and the cursor are the same.
    scene.write("b", "restored");
    assertThat(scene.get("b")).isEqualTo("restored");
    scene.records.put("a", scene.records.get("b"));
    scene.leadership = scene.leadership.toBuilder().setNumber(9).build();
    assertThat(scene.get("a")).isEqualTo("restored");
  }

  @Test
  void lockedOversizedAndExpiredKeysMissTheCache() {
    scene.records.put("locked", JournalRecord.getDefaultInstance());
    assertThat(scene.get("a", "locked")).isEqualTo(MISSED);

    scene.records.put(
        "large", JournalRecord.newBuilder().setState(JournalRecord.State.STATE_TOO_LARGE).build());
    assertThat(scene.get("large")).isEqualTo(MISSED);
    assertThat(scene.read("large").result).isEqualTo(MISSED);
    scene.answerAll();

    scene.write("brief", "v", scene.groupMillis + 1);
    assertThat(scene.get("brief")).isEqualTo("v");
    scene.groupMillis++;
    assertThat(scene.get("brief")).isEqualTo(MISSED);
  }

  @Test
  void aCrossGroupReadUsesOnlyRecordsCachedBeforeItsRound() {
    scene.assign(slot -> slot == Slots.of(A) ? 1 : 2);
    Read read = scene.read("a", "b");
    for (int node : List.of(1, 2, 1, 2)) {
      scene.answer(node);
    }
    assertThat(read.result).isEqualTo(WAITS);
    scene.answerAll();
    assertThat(read.result).isEqualTo("1 absent");
  }

  @Test
  void aReadOfTwoGroupsGivesUpOnAKeyThatKeepsChanging() {
    scene.assign(slot -> slot == Slots.of(A) ? 1 : 2);
    Read read = scene.read("a", "b");
    for (int answers = 0; answers < 12; answers++) {
      scene.write("a", "v" + answers);
      scene.answer(scene.asked().get(0));
    }
    assertThat(read.result).isEqualTo(MISSED);
  }

  // ---- voters ----

  @Test
  void aVoterOfALaterTermOrAnotherReplicaDoesNotCount() {
    Read read = scene.read("a");
    scene.answer(1);
    answer(2, reply -> reply.setTerm(TERM + 1));
    assertThat(read.result).isEqualTo(WAITS);
    answer(3, reply -> reply.setIncarnation(999));
    assertThat(read.result).isEqualTo(MISSED);
  }

  @Test
  void aVoterOfAnEarlierTermCounts() {
    Read read = scene.read("a");
    answer(2, reply -> reply.setTerm(TERM - 1));
    scene.answer(1);
    assertThat(read.result).isEqualTo("1");
  }

  @Test
  void aVoterThatIsNotRegisteredDoesNotCount() {
    scene.leadership =
        Leadership.newBuilder()
            .addAllVoters(voters(1))
            .addVoters(Voter.newBuilder().setNode(2))
            .build();
    Read read = scene.read("a");
    scene.answer(1);
    answer(2, reply -> reply.setIncarnation(0));
    assertThat(read.result).isEqualTo(MISSED);
  }

  @Test
  void jointVotersNeedBothMajorities() {
    scene.leadership =
        Leadership.newBuilder()
            .addAllVoters(voters(3, 4, 5))
            .addAllOutgoingVoters(voters(1, 2, 6))
            .build();
    for (int last : List.of(2, 3, 4)) {
      Read read = scene.read("a");
      scene.answer(1);
      assertThat(scene.asked()).containsExactlyInAnyOrder(2, 3, 4);
      scene.asked().stream().filter(node -> node != last).forEach(scene::answer);
      assertThat(read.result).isEqualTo(WAITS);
      scene.answer(last);
      assertThat(read.result).isEqualTo("1");
    }
  }

  @Test
  void aSlowVoterIsPassedByAndThenAvoided() {
    Read read = scene.read("a");
    scene.answer(1);
    scene.pass(4);
    assertThat(scene.asked()).containsExactly(2);
    scene.pass(2);
    scene.answer(3);
    assertThat(read.result).isEqualTo("1");

    Call slow = scene.take(2);
    Read next = scene.read("a");
    assertThat(scene.asked()).containsExactly(1, 3);
    scene.answer(1);
    scene.deliver(slow, scene.replyTo(slow));
    assertThat(next.result).as("an answer to the round before").isEqualTo(WAITS);
  }

  // ---- unresponsive nodes and late responses ----

  @Test
  void anUnansweredRoundMakesAllReadsMissTheCacheUntilItEnds() {
    List<Read> reads = List.of(scene.read("a"), scene.read("a"));
    scene.pass(48);
    assertThat(reads).extracting(it -> it.result).containsOnly(WAITS);
    scene.pass(2);
    assertThat(reads).extracting(it -> it.result).containsOnly(MISSED);
    assertThat(scene.read("a").result).isEqualTo(MISSED);
    scene.answerAll();
    assertThat(reads).extracting(it -> it.result).containsOnly(MISSED);
    assertThat(scene.get("a")).isEqualTo("1");
  }

  @Test
  void aSilentGroupHoldsOthersUpOnlyUntilTheNextCheck() {
    scene.assign(slot -> slot == Slots.of(A) ? 1 : 2);
    scene.read("a");
    scene.open.clear();
    Read other = scene.read("b");
    scene.pass(2);
    scene.answerAll();
    assertThat(other.result).isEqualTo("absent");
  }

  @Test
  void afterARefusalReadsBrieflyBypassTheCache() {
    Read read = scene.read("a");
    scene.refuse(1);
    scene.answer(2);
    assertThat(read.result).isEqualTo(MISSED);
    assertThat(scene.read("a").result).isEqualTo(MISSED);
    scene.pass(10);
    assertThat(scene.get("a")).isEqualTo("1");
  }

  @Test
  void aLateReplyFromAnOldLeaderIsNotCached() {
    scene.read("b");
    Call old = scene.take(1);
    Reply.Builder late = scene.replyTo(old);
    scene.answer(2);
    scene.pass(50);
    elect(2);
    scene.write("b", "new");
    assertThat(scene.get("a")).isEqualTo("1");
    scene.deliver(old, late);
    assertThat(scene.get("b")).isEqualTo("new");
  }

  @Test
  void aLateReplyIsNotCachedAfterItsGroupLostAndRegainedItsSlots() {
    scene.read("b");
    Call old = scene.take(1);
    Reply.Builder late = scene.replyTo(old);
    scene.answer(2);
    scene.pass(50);
    scene.assign(slot -> 2);
    scene.write("b", "new");
    assertThat(scene.get("a")).isEqualTo("1");
    scene.assign(slot -> 1);
    elect(2);
    assertThat(scene.get("a")).isEqualTo("1");
    scene.deliver(old, late);
    assertThat(scene.get("b")).isEqualTo("new");
  }

  // ---- speculative reads ----

  @Test
  void aSpeculativeRecordServesNoNormalReadAndIsDroppedOnChange() {
    CachedRecord guess = new CachedRecord(ValueType.VALUE_TYPE_STRING, A, 0, 2, 0, false);
    scene.calls.putSpeculative(A, guess);
    scene.write("a", "2");
    scene.get("b");
    assertThat(scene.calls.readSpeculatively(A)).isEqualTo(guess);
    assertThat(scene.getStale("a", 0)).isEqualTo(MISSED);
    assertThat(scene.get("a")).isEqualTo("2");

    scene.calls.putSpeculative(A, guess);
    scene.write("a", "3");
    scene.pass(30);
    scene.answerAll();
    assertThat(scene.calls.readSpeculatively(A)).isNull();
  }

  // ---- stale reads ----

  @Test
  void theBoundCountsFromTheMomentAtWhichTheRoundBegan() {
    scene.read("a");
    scene.pass(40);
    scene.answerAll();
    scene.pass(59);
    assertThat(scene.getStale("a", 0)).isEqualTo("1");
    scene.pass(1);
    assertThat(scene.getStale("a", 0)).isEqualTo(MISSED);
  }

  @Test
  void theLeadersReplyAloneDoesNotRenewTheStalenessBound() {
    scene.pass(99);
    scene.read("a");
    scene.answer(1);
    scene.pass(1);
    assertThat(scene.getStale("a", 0)).isEqualTo(MISSED);
  }

  @Test
  void theRecordsOfALeaderThatIsNotConfirmedAreNotUsed() {
    elect(2);
    scene.read("b");
    scene.answer(2);
    assertThat(scene.getStale("b", 0)).isEqualTo(MISSED);
    scene.answerAll();
    assertThat(scene.getStale("b", 0)).isEqualTo("absent");
  }

  @Test
  void onlyRoundsAfterTheGivenTimeCount() {
    long began = scene.time.nanoTime();
    assertThat(scene.getStale("a", began - 1)).isEqualTo("1");
    assertThat(scene.getStale("a", began)).isEqualTo(MISSED);
  }

  @Test
  void aDeadlineIsKeptBetweenRounds() {
    scene.write("brief", "v", scene.groupMillis + 20);
    scene.get("brief");
    scene.pass(18);
    assertThat(scene.getStale("brief", 0)).isEqualTo("v");
    scene.pass(2);
    assertThat(scene.getStale("brief", 0)).isEqualTo(MISSED);
  }

  @Test
  void backgroundRollCallsRunOnlyWhileStaleReadsArrive() {
    for (int millis = 0; millis < 3_000; millis += 10) {
      assertThat(scene.getStale("a", 0)).isEqualTo("1");
      scene.pass(10);
      scene.answerAll();
    }
    scene.pass(1_100);
    scene.answerAll();
    scene.pass(1_000);
    assertThat(scene.open).isEmpty();
    assertThat(scene.time.pending()).isZero();
  }
}
