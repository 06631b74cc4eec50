package dev.flotilla.client.lock;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The lease lasts nine seconds. */
final class KeyLeaseTest {
  private static final long SECOND = 1_000_000_000L;
  private static final KvAnswer RENEWED = new KvAnswer.Written(1, 1, 7, true);

  private final List<CompletableFuture<KvAnswer>> sent = new ArrayList<>();
  private final TreeMap<Long, List<Runnable>> timers = new TreeMap<>();
  private long nanos;
  private final KeyLease lease =
      new KeyLease(
          request -> {
            sent.add(new CompletableFuture<>());
            return sent.getLast();
          },
          new RouterEnvironment(
              () -> nanos,
              (delay, task) -> {
                timers.computeIfAbsent(nanos + delay, due -> new ArrayList<>()).add(task);
                return () -> {};
              },
              new SplittableRandom(1)),
          ByteString.copyFromUtf8("lock"),
          7,
          9 * SECOND);

  @BeforeEach
  void start() {
    lease.start(0, () -> {});
  }

  private void runUntil(int second) {
    while (!timers.isEmpty() && timers.firstKey() <= second * SECOND) {
      Map.Entry<Long, List<Runnable>> due = timers.pollFirstEntry();
      nanos = due.getKey();
      due.getValue().forEach(Runnable::run);
    }
    nanos = second * SECOND;
  }

  @Test
  void aRenewalCountsFromWhenItWasSent() {
    runUntil(8);
    sent.getLast().complete(RENEWED);
    assertThat(lease.nanosLeft()).isEqualTo(4 * SECOND);

    runUntil(11);
    assertThat(lease.ended()).isNotDone();
    runUntil(12);
    assertThat(lease.ended()).isDone();
  }

  @Test
  void aLateAnswerDoesNotBringTheLockBackAfterAPause() {
    runUntil(3);
    nanos = 10 * SECOND;
    sent.getLast().complete(RENEWED);

    assertThat(lease.nanosLeft()).isZero();
  }

  @Test
  void aFailureIsRetriedButAnotherRevisionEndsTheLease() {
    runUntil(3);
    sent.getLast()
        .complete(KvAnswer.Failed.unanswered(1, 1, KvAnswer.FailureCode.TIMEOUT, true, "late"));
    runUntil(4);
    assertThat(sent).hasSize(2);
    assertThat(lease.ended()).isNotDone();

    sent.getLast().complete(new KvAnswer.ConditionFailed(1, 1, 8));
    assertThat(lease.ended()).isDone();
  }
}
