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
  private AttemptQueue.Ticket enter(long age, String locks, String shares, long patienceNanos) {
    return queue.enter(age, keys(locks), keys(shares), patienceNanos);
  }

  private static List<ByteString> keys(String letters) {
    return letters.chars().mapToObj(c -> ByteString.copyFrom(new byte[] {(byte) c})).toList();
  }

  @Test
  void noAttemptOvertakesAnOlderOneWaitingForTheSameKey() {
    AttemptQueue.Ticket first = enter(1, "", "a", PATIENT);
    AttemptQueue.Ticket locker = enter(2, "aab", "", PATIENT);
    AttemptQueue.Ticket sharer = enter(3, "", "a", PATIENT);
    AttemptQueue.Ticket other = enter(4, "b", "", PATIENT);
    assertThat(List.of(locker, sharer, other)).noneMatch(turn -> turn.whenGranted().isDone());

    first.releaseSharedKeys();
    assertThat(locker.whenGranted()).isCompletedWithValue(true);
    assertThat(List.of(sharer, other)).noneMatch(turn -> turn.whenGranted().isDone());
    locker.end();
    assertThat(List.of(sharer, other)).allMatch(turn -> turn.whenGranted().getNow(false));
  }

  @Test
  void anOldTransactionsNextAttemptGoesBeforeYoungerOnes() {
    AttemptQueue.Ticket holder = enter(5, "a", "", PATIENT);
    AttemptQueue.Ticket young = enter(6, "a", "", PATIENT);
    AttemptQueue.Ticket old = enter(1, "a", "", PATIENT);
    holder.end();

    assertThat(old.whenGranted()).isCompletedWithValue(true);
    assertThat(young.whenGranted()).isNotDone();
  }

  @Test
  void anAttemptThatTimesOutUnblocksThoseBehindIt() {
    AttemptQueue.Ticket holder = enter(1, "a", "", PATIENT);
    AttemptQueue.Ticket hasty = enter(2, "ab", "", 1_000);
    AttemptQueue.Ticket behind = enter(3, "b", "", PATIENT);
    time.pass(Duration.ofMillis(1));

    assertThat(hasty.whenGranted()).isCompletedWithValue(false);
    assertThat(behind.whenGranted()).isCompletedWithValue(true);
    holder.end();
    behind.end();
    assertThat(queue.keyCount()).isZero();
    assertThat(time.pending()).isZero();
  }

  @Test
  void aStuckAttemptLosesItsTurnAndItsLateEndFreesNothing() {
    AttemptQueue.Ticket stuck = enter(1, "a", "b", PATIENT);
    AttemptQueue.Ticket next = enter(2, "ab", "", PATIENT);
    AttemptQueue.Ticket last = enter(3, "a", "", PATIENT);
    time.pass(Duration.ofNanos(AttemptQueue.MAX_HOLD_NANOS));
    stuck.releaseSharedKeys();
    stuck.end();

    assertThat(next.whenGranted()).isCompletedWithValue(true);
    assertThat(last.whenGranted()).isNotDone();
  }

  @Test
  void aLongQueueOfAttemptsThatEndAtOnceNeedsNoDeepStack() {
    AttemptQueue.Ticket holder = enter(0, "a", "", PATIENT);
    List<CompletableFuture<Void>> ended =
        LongStream.rangeClosed(1, 16_000)
            .mapToObj(age -> enter(age, "a", "", PATIENT))
            .map(turn -> turn.whenGranted().thenRun(turn::end))
            .toList();
    holder.end();

    assertThat(ended).allMatch(one -> one.state() == Future.State.SUCCESS);
    assertThat(queue.keyCount()).isZero();
  }
}
