package dev.flotilla.client.routing.cache;

import static dev.flotilla.client.routing.cache.RollScene.MISSED;
import static dev.flotilla.client.routing.cache.RollScene.WAITS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.RollScene.Call;
import dev.flotilla.client.routing.cache.RollScene.Read;
import dev.flotilla.proto.client.v1.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests roll calls across three sites with one voter each. Node 1 leads, and the balancer is in one
 * of the sites.
 */
class DistantRollCallsTest {
  private static final long ANY_ROUND = -Duration.ofHours(1).toNanos();

  private final RollScene scene = new RollScene();
  private int written;

  /** Sets the round-trip times to nodes 1, 2 and 3, and caches the key "a". */
  private void place(int... millis) {
    for (int node = 1; node <= 3; node++) {
      scene.roundTrips.put(node, Duration.ofMillis(millis[node - 1]));
      scene.answering.add(node);
    }
    scene.write("a", "0");
    Read first = scene.read("a");
    scene.pass(500);
    assertThat(first.result).isEqualTo("0");
    scene.counts.clear();
  }

  /** Reads once in each millisecond for a second, and returns the longest wait. */
  private long readOften(boolean whileWritten) {
    record Open(Read read, int millis, int atLeast) {}
    List<Open> open = new ArrayList<>();
    long longest = 0;
    for (int millis = 0; millis < 1_000 || !open.isEmpty(); millis++) {
      assertThat(millis).isLessThan(2_000);
      if (whileWritten) {
        scene.write("a", Integer.toString(++written));
      }
      if (millis < 1_000) {
        open.add(new Open(scene.read("a"), millis, written));
      }
      scene.pass(1);
      for (Iterator<Open> each = open.iterator(); each.hasNext(); ) {
        Open next = each.next();
        if (!next.read.result.equals(WAITS)) {
          assertThat(next.read.result).isNotEqualTo(MISSED);
          assertThat(Integer.parseInt(next.read.result)).isGreaterThanOrEqualTo(next.atLeast);
          longest = Math.max(longest, millis + 1L - next.millis);
          each.remove();
        }
      }
    }
    return longest;
  }

  @ParameterizedTest
  @CsvSource({"60, false", "60, true", "150, false", "150, true"})
  void aReadInTheLeadersSiteTakesOneRoundTripToTheNearestFollower(int nearest, boolean written) {
    place(1, 200, nearest);

    assertThat(readOften(written)).isBetween((long) nearest, nearest + 10L);
    assertThat(scene.counts).containsOnlyKeys(1, 3);
  }

  @Test
  void aRemoteReadTakesOneRoundTripToTheLeaderWithoutFloodingIt() {
    place(150, 100, 1);

    assertThat(readOften(false)).isBetween(150L, 175L);
    assertThat(scene.counts).containsOnlyKeys(1, 3);
    assertThat(scene.counts.get(1)).isLessThan(60);
  }

  @Test
  void aRemoteReadOfAChangedKeyTakesTwoRoundTrips() {
    place(150, 100, 1);

    assertThat(readOften(true)).isLessThan(350);
  }

  @Test
  void aSilentVoterIsReplacedByAFartherOneUntilItAnswersAgain() {
    place(1, 150, 60);
    scene.answering.remove(3);
    assertThat(readOften(false)).isLessThan(260);
    assertThat(readOften(false)).isBetween(150L, 160L);

    scene.answering.add(3);
    readOften(false);
    readOften(false);
    assertThat(readOften(false)).isLessThanOrEqualTo(70);
  }

  @Test
  void aSilentLeaderMakesReadsOfAllRoundsFallBackToUncachedReads() {
    place(150, 100, 1);
    scene.answering.remove(1);
    Read first = scene.read("a");
    scene.pass(100);
    Read second = scene.read("a");
    scene.pass(240);
    assertThat(List.of(first.result, second.result)).containsOnly(WAITS);

    scene.pass(12);
    assertThat(List.of(first.result, second.result, scene.read("a").result)).containsOnly(MISSED);
  }

  @ParameterizedTest
  @CsvSource({"1, 150, 60, 160", "60, 100, 1, 160", "150, 100, 1, 250", "1, 20, 20, 100"})
  void staleReadsAreServedImmediatelyInEverySiteUntilTheStalenessBound(
      int leader, int second, int third, int boundMillis) {
    place(leader, second, third);
    scene.getStale("a", ANY_ROUND);
    scene.pass(200);
    for (int millis = 0; millis < 3_000; millis++) {
      assertThat(scene.getStale("a", ANY_ROUND)).isEqualTo("0");
      scene.pass(1);
    }

    scene.answering.clear();
    scene.pass(boundMillis);
    assertThat(scene.getStale("a", ANY_ROUND)).isEqualTo(MISSED);
  }

  @Test
  void theBoundIsExactly100MillisecondsAndTheRoundTrip() {
    place(150, 100, 1);
    scene.read("a");
    scene.pass(249);
    scene.answering.clear();
    assertThat(scene.getStale("a", ANY_ROUND)).isEqualTo("0");
    scene.pass(1);
    assertThat(scene.getStale("a", ANY_ROUND)).isEqualTo(MISSED);
  }

  @Test
  void aRemoteBalancerLearnsThatAKeyIsUnreserved() {
    place(150, 100, 1);
    ByteString key = ByteString.copyFromUtf8("a");
    scene.calls.isUnreserved(key);
    scene.pass(200);

    assertThat(scene.calls.isUnreserved(key)).isTrue();
  }

  // ---- out-of-order replies ----

  /** Starts a round and returns its call to the leader. Turns off automatic replies. */
  private Call call(String key, List<Read> reads) {
    scene.answering.clear();
    scene.pass(2);
    reads.add(scene.read(key));
    return scene.take(1);
  }

  @Test
  void anOutOfOrderReplyDoesNotCacheAnOldValue() {
    place(1, 150, 60);
    List<Read> reads = new ArrayList<>();
    scene.write("b", "old");
    Call first = call("b", reads);
    Reply.Builder early = scene.replyTo(first);
    scene.write("b", "new");
    Call second = call("a", reads);
    scene.deliver(second, scene.replyTo(second));
    scene.deliver(first, early);

    scene.pass(2);
    scene.answerAll();

    assertThat(scene.get("b")).isEqualTo("new");
  }

  @Test
  void aLateReplyNeverMixesAnExpiredKeyWithALaterWrite() {
    place(1, 150, 60);
    scene.write("c", "alive", scene.groupMillis + 60_000);
    Read cached = scene.read("c");
    scene.pass(500);
    assertThat(cached.result).isEqualTo("alive");
    scene.answering.clear();
    Read both = scene.read("c", "b");
    Call first = scene.take(1);
    Call second = call("a", new ArrayList<>());
    scene.deliver(second, scene.replyTo(second));

    scene.groupMillis += 60_000;
    scene.write("b", "written after the expiry");
    scene.deliver(first, scene.replyTo(first));
    scene.answerAll();

    assertThat(both.result).isIn("absent written after the expiry", MISSED);
  }

  @Test
  void aReplyFromAnEarlierJournalIsIgnored() {
    place(1, 150, 60);
    List<Read> reads = new ArrayList<>();
    scene.write("b", "old");
    Call first = call("b", reads);
    Reply.Builder early = scene.replyTo(first);
    scene.records.remove("b");
    scene.journal++;
    Call second = call("a", reads);
    scene.deliver(second, scene.replyTo(second));
    scene.deliver(first, early);
    scene.answerAll();

    assertThat(reads).extracting(it -> it.result).startsWith(MISSED);
    scene.pass(2);
    scene.answerAll();
    assertThat(scene.get("b")).isEqualTo("absent");
  }

  @Test
  void aLateUnknownCursorReplyMakesItsReadMissTheCache() {
    place(1, 150, 60);
    List<Read> reads = new ArrayList<>();
    Call first = call("b", reads);
    scene.journal++;
    Reply.Builder unknown = scene.replyTo(first);
    scene.journal--;
    scene.write("a", "1");
    Call second = call("a", reads);
    scene.deliver(second, scene.replyTo(second));
    scene.deliver(first, unknown);

    assertThat(reads.getFirst().result).isEqualTo(MISSED);
  }

  @Test
  void aRoundConfirmsOnlyItsOwnJournalForStaleReads() {
    place(1, 150, 60);
    List<Read> reads = new ArrayList<>();
    Call first = call("a", reads);
    scene.deliver(first, scene.replyTo(first));
    scene.journal++;
    Call second = call("b", reads);
    scene.deliver(second, scene.replyTo(second));
    scene.answer(3);

    assertThat(reads).extracting(it -> it.result).containsExactly("0", WAITS);
    assertThat(scene.getStale("b", ANY_ROUND)).isEqualTo(MISSED);
  }
}
