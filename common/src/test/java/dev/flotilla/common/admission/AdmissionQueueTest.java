package dev.flotilla.common.admission;

import static dev.flotilla.common.admission.QueuedTicket.NO_DEADLINE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.admission.QueuedTicket.Refusal;
import dev.flotilla.common.liveness.Liveness;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AdmissionQueueTest {
  private static final long MILLI = 1_000_000;
  private static final long TIMEOUT_NANOS = 3_000 * MILLI;
  private static final Demand WRITE = Demand.ofKey(1, /* writes= */ true, 100);
  private static final Demand LARGE_WRITE = Demand.ofKey(1, /* writes= */ true, 20_000);

  private long now;
  private final List<Runnable> timers = new ArrayList<>();
  private final AdmissionQueue queue =
      new AdmissionQueue(new Liveness(() -> now), (_, task) -> timers.add(task), () -> 0);

  /** The requests that have started and not finished, oldest first. */
  private final Deque<Request> running = new ArrayDeque<>();

  private class Request extends QueuedTicket {
    Presence presence = Presence.WAITING;
    boolean hasStarted;
    long spentNanos;
    @Nullable Refusal refusal;

    Request(Demand demand, String caller, long timeoutNanos, long deadlineNanos) {
      super(demand, caller, timeoutNanos, deadlineNanos);
    }

    Request submit() {
      if (queue.startOrQueue(this)) {
        start(0);
      }
      return this;
    }

    @Override
    protected Presence presence() {
      return presence;
    }

    @Override
    protected void start(long spent) {
      hasStarted = true;
      spentNanos = spent;
      running.add(this);
      var _ = queue.liveness().of(demand.groups().nextSetBit(0)).await(/* isWrite= */ false);
    }

    @Override
    protected void refuse(Refusal reason) {
      refusal = reason;
    }
  }

  private Request submit(Demand demand, String caller) {
    return new Request(demand, caller, TIMEOUT_NANOS, NO_DEADLINE).submit();
  }

  private List<Request> submit(int count, Demand demand) {
    return Stream.generate(() -> submit(demand, "app")).limit(count).toList();
  }

  private void fillWindow() {
    submit(Demand.Kind.WRITE.idleUnits, WRITE);
  }

  /** Answers the oldest running request, and returns the one that has started last. */
  private Request answerOne() {
    queue.finish(running.removeFirst(), /* isAnswered= */ true);
    return running.getLast();
  }

  private void pass(long millis) {
    for (long end = now + millis * MILLI; now < end; ) {
      now += Math.min(AdmissionQueue.SWEEP_NANOS, end - now);
      List<Runnable> due = List.copyOf(timers);
      timers.clear();
      due.forEach(Runnable::run);
    }
  }

  /** Answers all running requests after each latency. */
  private void answerInRounds(int rounds, long latencyMillis) {
    for (int i = 0; i < rounds; i++) {
      now += latencyMillis * MILLI;
      for (int left = running.size(); left > 0; left--) {
        queue.finish(running.removeFirst(), /* isAnswered= */ true);
      }
    }
  }

  @Test
  void aFullWindowKeepsOnlyItsOwnGroupAndKindWaiting() {
    fillWindow();

    assertThat(submit(WRITE, "app").hasStarted).isFalse();
    assertThat(queue.tryStart(WRITE)).isNull();
    assertThat(submit(Demand.ofKey(2, true, 100), "app").hasStarted).isTrue();
    assertThat(submit(Demand.ofKey(1, false, 100), "app").hasStarted).isTrue();
    assertThat(submit(LARGE_WRITE, "app").hasStarted).isTrue();
  }

  @Test
  void callersTakeTurnsAndEachKeepsItsOrder() {
    fillWindow();
    List<Request> many = submit(3, WRITE);
    Request other = submit(WRITE, "other");

    assertThat(Stream.generate(this::answerOne).limit(4))
        .containsExactly(many.get(0), other, many.get(1), many.get(2));
  }

  @Test
  void theWindowShrinksWhenLatencyRisesAndGrowsWhenItFalls() {
    submit(1, WRITE);
    answerInRounds(1, 1);
    submit(100_000, WRITE);

    answerInRounds(20, 90);
    assertThat(running).hasSize(Demand.Kind.WRITE.leastUnits);
    answerInRounds(40, 30);
    assertThat(running.size()).isGreaterThan(Demand.Kind.WRITE.idleUnits);
  }

  @Test
  void latencyThatIsDueToDistanceDoesNotShrinkTheWindow() {
    submit(100_000, WRITE);

    answerInRounds(20, 90);

    assertThat(running.size()).isGreaterThan(Demand.Kind.WRITE.idleUnits);
  }

  @Test
  void bulkWorkYieldsWhileSmallRequestsAreLateAndNotAfterwards() {
    submit(1, WRITE);
    answerInRounds(1, 1);
    submit(10_000, LARGE_WRITE);

    for (int i = 0; i < 30; i++) {
      submit(2, WRITE);
      answerInRounds(1, 15);
    }
    assertThat(queue.bulkUnits(new BitSet())).isEqualTo(AdmissionQueue.MIN_BATCH_UNITS);
    assertThat(running.size()).isLessThanOrEqualTo(1);

    pass(100);
    assertThat(running).as("what starts after a pause").isNotEmpty();

    answerInRounds(45, 40);
    assertThat(running.size()).isGreaterThan(20);
  }

  /** Sends small requests, and answers every request 10 ms after its start. */
  private void keepSmallRequestsLateForASecond() {
    for (int step = 0; step < 500; step++) {
      submit(1, WRITE);
      pass(2);
      while (now - running.getFirst().startedNanos >= 10 * MILLI) {
        queue.finish(running.removeFirst(), /* isAnswered= */ true);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 12})
  void theLeastRateOfBulkWorkDoesNotGrowWithTheNumberOfGroups(int groups) {
    submit(1, WRITE);
    answerInRounds(1, 1);
    keepSmallRequestsLateForASecond();
    List<Request> large = new ArrayList<>();
    for (int group = 1; group <= groups; group++) {
      large.addAll(submit(150, Demand.ofKey(group, true, 20_000)));
    }
    keepSmallRequestsLateForASecond();
    large.removeIf(request -> request.hasStarted);

    keepSmallRequestsLateForASecond();

    assertThat(large.stream().filter(request -> request.hasStarted).count()).isBetween(150L, 200L);
  }

  @Test
  void bulkWorkDoesNotYieldToTheLateRequestsOfASlowGroup() {
    Demand slowWrite = Demand.ofKey(2, /* writes= */ true, 100);
    submit(1, WRITE);
    submit(1, slowWrite);
    answerInRounds(1, 1);
    submit(100_000, LARGE_WRITE);

    for (int i = 0; i < 60; i++) {
      Ticket slow = queue.tryStart(slowWrite);
      now += 50 * MILLI;
      queue.finish(slow, /* isAnswered= */ true);
      submit(2, WRITE);
      answerInRounds(1, 1);
    }

    assertThat(queue.bulkUnits(new BitSet())).isEqualTo(AdmissionQueue.MIN_BATCH_UNITS);
    assertThat(running.size()).isGreaterThan(20);
  }

  @Test
  void aDeadlineBeyondTheTimeoutLetsARequestWaitForABusyGroup() {
    submit(1, WRITE);
    answerInRounds(1, 1);
    submit(100_000, WRITE);
    Request request = new Request(WRITE, "app", TIMEOUT_NANOS, 10_000 * MILLI).submit();

    while (request.refusal == null) {
      answerInRounds(1, 400);
      pass(1);
    }

    assertThat(now).isBetween(9_500 * MILLI, 10_000 * MILLI);
    assertThat(queue.takeShedCaller()).isEqualTo("app");
    assertThat(queue.takeShedCaller()).isNull();
  }

  @Test
  void aDeadlineBeyondTheTimeoutDoesNotDelayTheErrorOfASilentGroup() {
    submit(10_000, WRITE);
    Request request = new Request(WRITE, "app", TIMEOUT_NANOS, 10_000 * MILLI).submit();

    pass(3_000);

    assertThat(request.refusal).isEqualTo(Refusal.NO_PROGRESS);
    assertThat(queue.takeShedCaller()).isNull();
  }

  @Test
  void aThreadThatReadTheClockBeforeARequestArrivedDoesNotRefuseIt() {
    fillWindow();
    now += MILLI;
    Request request = submit(WRITE, "app");

    now--;

    assertThat(answerOne()).isSameAs(request);
  }

  @Test
  void aFewProbesStartAtASilentGroup() {
    fillWindow();
    Request next = submit(WRITE, "app");

    pass(400);

    assertThat(next.hasStarted).isTrue();
  }

  @Test
  void requestsQueuedForAnUnresponsiveGroupAreRefusedAtTheirTimeout() {
    List<Request> all = submit(10_000, WRITE);

    pass(2_975);
    for (int left = running.size(); left > 0; left--) {
      queue.finish(running.removeFirst(), /* isAnswered= */ false);
    }
    assertThat(running.getLast().spentNanos).isGreaterThan(TIMEOUT_NANOS / 2);
    assertThat(all.getLast().refusal).isNull();
    pass(25);

    assertThat(all.getLast().refusal).isEqualTo(Refusal.NO_PROGRESS);
    assertThat(all).allMatch(request -> request.hasStarted == (request.refusal == null));
    assertThat(queue.backlog().requests()).isZero();
  }

  @Test
  void aGroupThatAnswersKeepsRequestsWaitingUpToTheBound() {
    submit(1, WRITE);
    answerInRounds(1, 1);
    Request last = submit(100_000, WRITE).getLast();

    while (now < AdmissionQueue.MAX_WAIT_NANOS - 1_000 * MILLI) {
      answerInRounds(1, 900);
      pass(1);
    }
    assertThat(last.refusal).isNull();
    assertThat(running).allMatch(request -> request.spentNanos < 1_000 * MILLI);
    answerInRounds(1, 1_000);
    pass(25);

    assertThat(last.refusal).isEqualTo(Refusal.OVERLOADED);
  }

  @Test
  void aDeadlineIncludesTheWaitAndIsRefusedOnceItCannotBeMet() {
    submit(10_000, WRITE);
    answerInRounds(4, 90);
    Request tooShort = new Request(WRITE, "short", 100 * MILLI, 100 * MILLI).submit();
    Request longEnough = new Request(WRITE, "long", 1_000 * MILLI, 1_000 * MILLI).submit();

    answerInRounds(1, 20);

    assertThat(tooShort.refusal).isEqualTo(Refusal.OVERLOADED);
    assertThat(longEnough.spentNanos).isEqualTo(20 * MILLI);
  }

  @Test
  void aDeadlineThatPassesAtASilentGroupIsNotBlamedOnLoad() {
    submit(10_000, WRITE);
    Request request = new Request(WRITE, "app", 1_000 * MILLI, 1_000 * MILLI).submit();

    pass(1_000);

    assertThat(request.refusal).isEqualTo(Refusal.NO_PROGRESS);
  }

  @Test
  void whileClientsGiveUpTheNewestGoFirstButTheOldestDoNotStarve() {
    fillWindow();
    List<Request> waiting = submit(10, WRITE);
    submit(WRITE, "app").presence = Presence.GAVE_UP;
    pass(25);

    assertThat(Stream.generate(this::answerOne).limit(5).map(waiting::indexOf))
        .containsExactly(0, 9, 8, 7, 1);
  }

  @Test
  void theRequestOfAClientThatGaveUpRunsOnlyIfThereIsRoomSoon() {
    fillWindow();
    Request abandoned = submit(WRITE, "app");
    abandoned.presence = Presence.GAVE_UP;
    Request waiting = submit(WRITE, "app");
    assertThat(answerOne()).isSameAs(waiting);
    answerOne();
    pass(25);
    assertThat(abandoned.hasStarted).isTrue();

    Request late = submit(WRITE, "app");
    late.presence = Presence.GAVE_UP;
    submit(10_000, WRITE);
    pass(600);

    assertThat(late.hasStarted).isFalse();
    assertThat(late.refusal).isEqualTo(Refusal.OVERLOADED);
  }

  @Test
  void requestsWhoseClientsAreGoneOnArrivalStartSlowlyAndDelayNobody() {
    for (int i = 0; i < 100; i++) {
      Request request = new Request(WRITE, "app", TIMEOUT_NANOS, NO_DEADLINE);
      request.presence = Presence.GAVE_UP;
      request.submit();
    }

    pass(50);

    assertThat(running).hasSize(4);
    assertThat(submit(WRITE, "app").hasStarted).isTrue();
  }

  @Test
  void onlyAFewAbandonedRequestsAreKept() {
    fillWindow();
    submit(1_000, WRITE).forEach(request -> request.presence = Presence.GAVE_UP);

    pass(25);

    assertThat(queue.backlog().requests()).isEqualTo(WaitingLine.MAX_ABANDONED);
    assertThat(queue.refusedCount()).isEqualTo(1_000 - WaitingLine.MAX_ABANDONED);
  }

  @Test
  void aProgramThatSendsAndClosesGetsItsTurnsWhateverElseWaits() {
    fillWindow();
    Request closed = submit(WRITE, "app");
    closed.presence = Presence.SENT_AND_CLOSED;
    submit(1_000, WRITE);

    assertThat(Stream.generate(this::answerOne).limit(8)).contains(closed);
  }

  @Test
  void requestsThatEndAtOnceDoNotStartEachOtherRecursively() {
    fillWindow();
    List<Request> all = new ArrayList<>();
    for (int i = 0; i < 100_000; i++) {
      all.add(
          new Request(WRITE, "app", TIMEOUT_NANOS, NO_DEADLINE) {
            @Override
            protected void start(long spent) {
              hasStarted = true;
              queue.finish(this, /* isAnswered= */ false);
            }
          }.submit());
    }

    answerOne();

    assertThat(all).allMatch(request -> request.hasStarted);
  }

  @Test
  void theBacklogNamesTheCallersAndTheGroupOfTheLongestWait() {
    fillWindow();
    submit(2, WRITE);
    now += 10 * MILLI;
    submit(WRITE, "other");

    AdmissionQueue.Backlog backlog = queue.backlog();

    assertThat(backlog.longestWaitNanos()).isEqualTo(10 * MILLI);
    assertThat(backlog.unitsByCaller()).containsEntry("app", 2L).containsEntry("other", 1L);
    assertThat(backlog.groups().stream()).containsExactly(1);
  }
}
