package dev.flotilla.client.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.ManualTime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class AttemptQueueTest {
  private static final long PATIENT = Duration.ofSeconds(5).toNanos();

  private final ManualTime time = new ManualTime();
  private final AttemptQueue queue = new AttemptQueue(time);

  /** Each letter is a key. */
  private AttemptQueue.Turn enter(long age, String locks, String shares, long patienceNanos) {
    return queue.enter(age, keys(locks), keys(shares), patienceNanos);
  }

  private static List<ByteString> keys(String letters) {
    return letters.chars().mapToObj(c -> ByteString.copyFrom(new byte[] {(byte) c})).toList();
  }

  @Test
  void nobodyOvertakesAnOlderOneThatWantsTheKey() {
    AttemptQueue.Turn first = enter(1, "", "a", PATIENT);
    AttemptQueue.Turn locker = enter(2, "aab", "", PATIENT);
    AttemptQueue.Turn sharer = enter(3, "", "a", PATIENT);
    AttemptQueue.Turn other = enter(4, "b", "", PATIENT);
    assertThat(List.of(locker, sharer, other)).noneMatch(turn -> turn.begun().isDone());

    first.leaveSharedKeys();
    assertThat(locker.begun()).isCompletedWithValue(true);
    assertThat(List.of(sharer, other)).noneMatch(turn -> turn.begun().isDone());
    locker.end();
    assertThat(List.of(sharer, other)).allMatch(turn -> turn.begun().getNow(false));
  }

  @Test
  void anOldTransactionsNextAttemptGoesBeforeYoungerOnes() {
    AttemptQueue.Turn holder = enter(5, "a", "", PATIENT);
    AttemptQueue.Turn young = enter(6, "a", "", PATIENT);
    AttemptQueue.Turn old = enter(1, "a", "", PATIENT);
    holder.end();

    assertThat(old.begun()).isCompletedWithValue(true);
    assertThat(young.begun()).isNotDone();
  }

  @Test
  void oneThatRunsOutOfTimeMakesRoom() {
    AttemptQueue.Turn holder = enter(1, "a", "", PATIENT);
    AttemptQueue.Turn hasty = enter(2, "ab", "", 1_000);
    AttemptQueue.Turn behind = enter(3, "b", "", PATIENT);
    time.pass(Duration.ofMillis(1));

    assertThat(hasty.begun()).isCompletedWithValue(false);
    assertThat(behind.begun()).isCompletedWithValue(true);
    holder.end();
    behind.end();
    assertThat(queue.keys()).isZero();
    assertThat(time.pending()).isZero();
  }

  @Test
  void aStuckAttemptLosesItsTurnAndItsLateEndFreesNothing() {
    AttemptQueue.Turn stuck = enter(1, "a", "b", PATIENT);
    AttemptQueue.Turn next = enter(2, "ab", "", PATIENT);
    AttemptQueue.Turn last = enter(3, "a", "", PATIENT);
    time.pass(Duration.ofNanos(AttemptQueue.MAX_TURN_NANOS));
    stuck.leaveSharedKeys();
    stuck.end();

    assertThat(next.begun()).isCompletedWithValue(true);
    assertThat(last.begun()).isNotDone();
  }

  @Test
  void aLongQueueOfAttemptsThatEndAtOnceNeedsNoDeepStack() {
    AttemptQueue.Turn holder = enter(0, "a", "", PATIENT);
    List<CompletableFuture<Void>> ended =
        LongStream.rangeClosed(1, 16_000)
            .mapToObj(age -> enter(age, "a", "", PATIENT))
            .map(turn -> turn.begun().thenRun(turn::end))
            .toList();
    holder.end();

    assertThat(ended).allMatch(one -> one.state() == Future.State.SUCCESS);
    assertThat(queue.keys()).isZero();
  }
}
