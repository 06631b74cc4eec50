package dev.flotilla.simulation;

import static dev.flotilla.simulation.BystanderCluster.MILLI;

import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.admission.Demand;
import dev.flotilla.common.admission.Presence;
import dev.flotilla.common.admission.QueuedTicket;
import dev.flotilla.common.admission.QueuedTicket.Refusal;
import dev.flotilla.common.admission.Ticket;
import dev.flotilla.common.liveness.GroupLiveness;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A scripted run for each rule of the {@link AdmissionQueue}. The scripts play the groups. */
public final class AdmissionRuns {
  private static final List<Consumer<AdmissionRuns>> SCRIPTS =
      List.of(
          AdmissionRuns::eachGroupAndKindHasItsOwnWindow,
          AdmissionRuns::aRequestNeedsRoomInEachOfItsGroups,
          AdmissionRuns::aCrowdThatNeedsADeadGroupLeavesTheOthersAlone,
          AdmissionRuns::aRefusedRequestLeavesItsPlaces,
          AdmissionRuns::readsGoOnWhileWritesAreNotAnswered,
          AdmissionRuns::bytesCountAgainstTheWindow,
          AdmissionRuns::aDeadlineThatCannotBeMetIsRefusedEarly,
          AdmissionRuns::aBusyGroupKeepsARequestWaitingForAMinute,
          AdmissionRuns::aSilentGroupIsNotBlamedOnLoad,
          AdmissionRuns::aSilentGroupIsNotReportedAsOverload,
          AdmissionRuns::aDeadlineBeyondTheTimeoutWaitsForABusyGroup,
          AdmissionRuns::aDeadlineBeyondTheTimeoutDoesNotWaitForASilentGroup,
          AdmissionRuns::onlyAGroupWithSmallRequestsIgnoresASlowOne,
          AdmissionRuns::batchesKeepALeastSize,
          AdmissionRuns::bulkWorkPausesWhileSmallRequestsAreLate,
          AdmissionRuns::aCrowdOfLargeWritesStartsSlowlyBesideSmallRequests,
          AdmissionRuns::bulkWorkThatHasWaitedLongDoesNotPause,
          AdmissionRuns::pausesEndLongBeforeADeadline,
          AdmissionRuns::aPauseHasALimit,
          AdmissionRuns::aPauseEndsForAShortDeadline,
          AdmissionRuns::aSlowGroupShrinksOnlyItsOwnWindow,
          AdmissionRuns::theLargestValuesDoNotPauseWhileNobodyIsLate,
          AdmissionRuns::anIdleWindowForgetsItsSize,
          AdmissionRuns::aRequestThatHoldsUpOthersStartsOnceItsGroupIsSilent,
          AdmissionRuns::abandonedRequestsStartSlowly,
          AdmissionRuns::fewAbandonedRequestsAreKeptAndOnlyBriefly,
          AdmissionRuns::closedConnectionsGetAFewTurns,
          AdmissionRuns::theNewestGoFirstWhileDeadlinesPass,
          AdmissionRuns::onlyAFullWindowGrows,
          AdmissionRuns::distanceIsNotLoad,
          AdmissionRuns::aSecondPhaseIsNotLoad,
          AdmissionRuns::aLastingLatencyStopsCountingAsLoad,
          AdmissionRuns::aWindowWithRoomAdmitsOnlyProbesUntilOneIsAnswered,
          AdmissionRuns::manyErrorsOfADeadGroupAreDelayedWithinBounds,
          AdmissionRuns::stuckRequestsStopCountingWhileOthersAreAnswered);

  private static final long TIMEOUT_MILLIS = 3_000;
  private static final long LONG_DEADLINE_MILLIS = 10_000;
  private static final Demand WRITE = writeTo(1);
  private static final Demand LARGE_WRITE = Demand.ofKey(1, /* writes= */ true, 20_000);

  private static final Demand HUGE_WRITE =
      new Demand(WRITE.groups(), WRITE.kind(), /* units= */ 1_000_000);

  /** A request in flight, and its wait for each of its groups. */
  private record Running(Ticket ticket, List<GroupLiveness.Wait> waits) {}

  private record Timer(long dueNanos, Runnable task) {}

  private long now;
  private long wanRttNanos;
  private final Queue<Timer> timers =
      new PriorityQueue<>(Comparator.comparingLong(Timer::dueNanos));
  private final AdmissionQueue queue =
      new AdmissionQueue(
          new Liveness(() -> now),
          (nanos, task) -> timers.add(new Timer(now + nanos, task)),
          () -> wanRttNanos);
  private final Deque<Running> running = new ArrayDeque<>();
  private final List<Request> started = new ArrayList<>();

  private final class Request extends QueuedTicket {
    Presence presence = Presence.WAITING;
    boolean holdsUpOthers;
    @Nullable Refusal refusal;

    Request() {
      this(WRITE, NO_DEADLINE);
    }

    Request(Demand demand, long deadlineNanos) {
      super(demand, "app", TIMEOUT_MILLIS * MILLI, deadlineNanos);
    }

    Request(long deadlineMillis) {
      super(WRITE, "app", Math.min(TIMEOUT_MILLIS, deadlineMillis) * MILLI, deadlineMillis * MILLI);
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
    protected boolean holdsUpOthers() {
      return holdsUpOthers;
    }

    @Override
    protected void start(long spentNanos) {
      started.add(this);
      send(this, demand);
    }

    @Override
    protected void refuse(Refusal reason) {
      refusal = reason;
    }
  }

  private AdmissionRuns() {}

  /** Throws a {@link Violation} if a rule is broken. */
  public static void checkEachRule() {
    SCRIPTS.forEach(script -> script.accept(new AdmissionRuns()));
  }

  private void eachGroupAndKindHasItsOwnWindow() {
    fill(LARGE_WRITE);
    require(fill(WRITE) > 0, "a small write waits for large ones");
    require(fill(Demand.ofKey(1, /* writes= */ false, 100)) > 0, "a read waits for writes");
    require(fill(writeTo(2)) > 0, "a write waits for another group");
  }

  private void aRequestNeedsRoomInEachOfItsGroups() {
    fill(writeTo(2));
    Request both = new Request(writeTo(1, 2), QueuedTicket.NO_DEADLINE).submit();
    require(started.isEmpty(), "a request has started although one of its groups is full");

    fill(WRITE);
    submit(1_000, Presence.WAITING);
    answer(1);
    require(started.contains(both), "a request for two busy groups starves");
  }

  private void aCrowdThatNeedsADeadGroupLeavesTheOthersAlone() {
    int size = fill(WRITE);
    answerAllAfter(1);
    var _ = queue.liveness().of(2).await(/* isWrite= */ false);
    pass(1_000);
    IntStream.range(0, 2_000)
        .forEach(i -> new Request(writeTo(1, 2, 3 + i % 50), QueuedTicket.NO_DEADLINE).submit());
    require(fill(WRITE) > size / 2, "a write waits for a dead group that it does not need");
  }

  private void aRefusedRequestLeavesItsPlaces() {
    fill(writeTo(2));
    Demand both = new Demand(writeTo(1, 2).groups(), WRITE.kind(), HUGE_WRITE.units());
    new Request(both, /* deadlineNanos= */ MILLI).submit();
    pass(30);
    require(fill(WRITE) > 0, "a refused request keeps others out");
  }

  private void readsGoOnWhileWritesAreNotAnswered() {
    var _ = queue.liveness().of(1).await(/* isWrite= */ true);
    pass(1_000);
    require(fill(WRITE) <= 16, "writes start at a group with a stalled disk");
    require(fill(Demand.ofKey(1, /* writes= */ false, 100)) > 100, "reads wait for a stalled disk");
  }

  private void bytesCountAgainstTheWindow() {
    require(fill(LARGE_WRITE) < fill(WRITE) / 10, "large values cost as little as small ones");
  }

  private void aDeadlineThatCannotBeMetIsRefusedEarly() {
    saturate(/* rounds= */ 4, /* latencyMillis= */ 90);
    fill(WRITE);
    Request hasty = new Request(/* deadlineMillis= */ 100).submit();
    answerAllAfter(20);
    require(hasty.refusal == Refusal.OVERLOADED, "a hopeless request got " + hasty.refusal);
    require(started.isEmpty(), "a refused request has started");
  }

  private void aBusyGroupKeepsARequestWaitingForAMinute() {
    expectRefusalByBusyGroup(new Request(), /* atMillis= */ 60_000);
  }

  private void aDeadlineBeyondTheTimeoutWaitsForABusyGroup() {
    expectRefusalByBusyGroup(new Request(LONG_DEADLINE_MILLIS), LONG_DEADLINE_MILLIS);
  }

  private void expectRefusalByBusyGroup(Request request, long atMillis) {
    IntStream.range(0, 2_000)
        .forEach(_ -> new Request(HUGE_WRITE, QueuedTicket.NO_DEADLINE).submit());
    request.submit();
    while (now < atMillis * MILLI) {
      require(
          request.refusal == null || now >= (atMillis - 100) * MILLI,
          "a patient request was refused early");
      answerAllAfter(100);
    }
    require(request.refusal == Refusal.OVERLOADED, "a long wait ended in " + request.refusal);
  }

  private void aSilentGroupIsNotBlamedOnLoad() {
    fillBeyondProbes();
    Request request = submit(1, Presence.WAITING).getFirst();
    pass(TIMEOUT_MILLIS);
    require(request.refusal == Refusal.NO_PROGRESS, "a silent group caused " + request.refusal);
  }

  private void aSilentGroupIsNotReportedAsOverload() {
    fillBeyondProbes();
    submit(1, Presence.WAITING);
    pass(TIMEOUT_MILLIS);
    submit(1, Presence.WAITING);
    submit(1, Presence.GAVE_UP);
    pass(1_000);
    require(queue.backlog().longestWaitNanos() == 0, "the wait for a silent group counts as load");
    require(queue.takeShedCaller() == null, "a caller is blamed for a silent group");
  }

  private void aDeadlineBeyondTheTimeoutDoesNotWaitForASilentGroup() {
    fillBeyondProbes();
    Request request = new Request(LONG_DEADLINE_MILLIS).submit();
    pass(TIMEOUT_MILLIS);
    require(request.refusal == Refusal.NO_PROGRESS, "a silent group caused " + request.refusal);
  }

  private void onlyAGroupWithSmallRequestsIgnoresASlowOne() {
    require(
        loadBesideSlowGroup(/* smallWrites= */ 2) > 20,
        "bulk work is held back for another group that is slow");
    require(
        loadBesideSlowGroup(/* smallWrites= */ 0) <= 2,
        "a group without small requests counts as on time");
  }

  private void bulkWorkPausesWhileSmallRequestsAreLate() {
    queueBulkWork(LARGE_WRITE, QueuedTicket.NO_DEADLINE);
    bulkStartsBeside(/* latencyMillis= */ 40, /* seconds= */ 1);
    int paused = bulkStartsBeside(/* latencyMillis= */ 40, /* seconds= */ 2);
    require(paused > 20 && paused < 200, paused + " large writes beside late requests");
    int unpaused = bulkStartsBeside(/* latencyMillis= */ 3, /* seconds= */ 2);
    require(unpaused > 500, unpaused + " large writes beside requests that are on time");
  }

  private void aCrowdOfLargeWritesStartsSlowlyBesideSmallRequests() {
    saturate(/* rounds= */ 200, /* latencyMillis= */ 1);
    started.clear();
    Demand upload = Demand.ofKey(1, /* writes= */ true, 200_000);
    IntStream.range(0, 64).forEach(_ -> new Request(upload, QueuedTicket.NO_DEADLINE).submit());
    IntStream.range(0, 16).forEach(_ -> answerAllAfter(5));
    require(started.size() < 12, started.size() + " large writes before their effect is known");
  }

  private void bulkWorkThatHasWaitedLongDoesNotPause() {
    queueBulkWork(LARGE_WRITE, QueuedTicket.NO_DEADLINE);
    bulkStartsBeside(/* latencyMillis= */ 40, /* seconds= */ 10);
    int writes = bulkStartsBeside(/* latencyMillis= */ 40, /* seconds= */ 2);
    require(writes > 300, "only " + writes + " large writes after a long wait");
  }

  private void pausesEndLongBeforeADeadline() {
    queueBulkWork(LARGE_WRITE, LONG_DEADLINE_MILLIS * MILLI);
    bulkStartsBeside(/* latencyMillis= */ 40, /* seconds= */ 2);
    int writes = bulkStartsBeside(/* latencyMillis= */ 40, /* seconds= */ 2);
    require(writes > 300, "only " + writes + " large writes with a deadline");
  }

  private void aPauseHasALimit() {
    queueBulkWork(LARGE_WRITE, QueuedTicket.NO_DEADLINE);
    started.clear();
    for (int i = 0; i < 100; i++) {
      submit(1, Presence.WAITING);
      answerAllAfter(40);
    }
    require(started.size() - 100 >= 60, "a pause has lasted for many latencies");
  }

  private void aPauseEndsForAShortDeadline() {
    saturate(/* rounds= */ 1, /* latencyMillis= */ 1);
    bulkStartsBeside(/* latencyMillis= */ 40, /* seconds= */ 1);
    Demand largest = Demand.ofKey(1, /* writes= */ true, 4 << 20);
    fill(largest);
    answerAllAfter(20);
    Request hasty = new Request(largest, /* deadlineNanos= */ 150 * MILLI).submit();
    require(!started.contains(hasty), "no pause follows a large value beside late requests");
    pass(100);
    require(started.contains(hasty), "a pause has used up a request's deadline");
  }

  private void aSlowGroupShrinksOnlyItsOwnWindow() {
    int first = fill(writeTo(1, 2));
    answerAllAfter(1);
    for (int round = 0; round < 60; round++) {
      GroupLiveness.Wait fast = queue.liveness().of(1).await(/* isWrite= */ true);
      GroupLiveness.Wait slow = queue.liveness().of(2).await(/* isWrite= */ true);
      new Request(writeTo(1, 2), QueuedTicket.NO_DEADLINE).submit();
      pass(1);
      fast.recordAnswer();
      pass(99);
      slow.recordAnswer();
      answerAllAfter(100);
    }
    require(fill(writeTo(2)) < first, "a slow group's window has not shrunk");
    require(fill(WRITE) >= first, "a slow group has shrunk another group's window");
  }

  private void theLargestValuesDoNotPauseWhileNobodyIsLate() {
    Demand largest = Demand.ofKey(1, /* writes= */ false, 4 << 20);
    for (int i = 0; i < 20; i++) {
      require(fill(largest) > 0, "a large value waits at an idle group");
      answerAllAfter(20);
      require(fill(largest) > 0, "a large value waits after another");
      answerAllAfter(20);
      pass(300);
    }
  }

  private void anIdleWindowForgetsItsSize() {
    int first = saturate(/* rounds= */ 1, /* latencyMillis= */ 1);
    require(saturate(/* rounds= */ 10, /* latencyMillis= */ 160) < first, "no window has shrunk");
    pass(2_000);
    require(fill(WRITE) == first, "an old overload limits new requests");
  }

  private void queueBulkWork(Demand demand, long deadlineNanos) {
    saturate(/* rounds= */ 1, /* latencyMillis= */ 1);
    IntStream.range(0, 2_000).forEach(_ -> new Request(demand, deadlineNanos).submit());
  }

  /**
   * Returns how many bulk requests start while small writes take so long. Each takes up to 5 ms.
   */
  private int bulkStartsBeside(long latencyMillis, int seconds) {
    started.clear();
    for (long end = now + seconds * 1_000 * MILLI; now < end; ) {
      Ticket small = Objects.requireNonNull(queue.tryStart(WRITE));
      for (int millis = 0; millis < latencyMillis; millis += 5) {
        answerAllAfter(Math.min(5, latencyMillis));
      }
      queue.finish(small, /* isAnswered= */ true);
    }
    return started.size();
  }

  private void batchesKeepALeastSize() {
    loadBesideSlowGroup(/* smallWrites= */ 0);
    require(
        queue.bulkUnits(new BitSet()) >= 96,
        "batches have shrunk to " + queue.bulkUnits(new BitSet()) + " units");
  }

  /**
   * Runs rounds in which group 2 is late, and group 1 answers large and small writes on time.
   * Returns the number of large writes in the last round.
   */
  private int loadBesideSlowGroup(int smallWrites) {
    int largeWrites = 0;
    for (int round = 0; round < 60; round++) {
      new Request(writeTo(2), QueuedTicket.NO_DEADLINE).submit();
      answerAllAfter(round == 0 ? 1 : 50);
      submit(smallWrites, Presence.WAITING);
      largeWrites = fill(LARGE_WRITE);
      answerAllAfter(1);
    }
    return largeWrites;
  }

  private void aRequestThatHoldsUpOthersStartsOnceItsGroupIsSilent() {
    fill(WRITE);
    submit(100, Presence.WAITING);
    submit(1, Presence.WAITING).getFirst().holdsUpOthers = true;
    pass(40);
    require(started.isEmpty(), "a request has bypassed the window");
    pass(100);
    require(
        started.stream().anyMatch(request -> request.holdsUpOthers),
        "a request for a silent group holds up others");
  }

  private void abandonedRequestsStartSlowly() {
    submit(100, Presence.GAVE_UP);
    pass(100);
    require(
        !started.isEmpty() && started.size() <= 20,
        started.size() + " abandoned requests have started");
  }

  private void fewAbandonedRequestsAreKeptAndOnlyBriefly() {
    fillBeyondProbes();
    submit(1_000, Presence.GAVE_UP);
    pass(50);
    require(queue.backlog().requests() < 500, "too many abandoned requests are kept");
    pass(1_000);
    require(queue.backlog().requests() == 0, "abandoned requests are kept for too long");
  }

  private void closedConnectionsGetAFewTurns() {
    fill(WRITE);
    List<Request> closed = submit(100, Presence.SENT_AND_CLOSED);
    submit(100, Presence.WAITING);
    answer(32);
    long turns = started.stream().filter(closed::contains).count();
    require(turns > 0 && turns < 16, "closed connections got " + turns + " of 32 turns");
  }

  private void theNewestGoFirstWhileDeadlinesPass() {
    fill(WRITE);
    new Request(/* deadlineMillis= */ 10).submit();
    submit(10, Presence.WAITING);
    Request newest = new Request(TIMEOUT_MILLIS).submit();
    pass(30);
    answer(2);
    require(started.contains(newest), "the oldest go first although deadlines pass");
  }

  private void onlyAFullWindowGrows() {
    int first = saturate(/* rounds= */ 1, /* latencyMillis= */ 1);
    for (int i = 0; i < 100; i++) {
      submit(1, Presence.WAITING);
      answerAllAfter(10);
    }
    require(
        saturate(/* rounds= */ 1, /* latencyMillis= */ 10) < 2 * first,
        "an unused window has grown");
    require(
        saturate(/* rounds= */ 50, /* latencyMillis= */ 10) > 2 * first,
        "a fast group's window has not grown");
  }

  /** The first answer comes from a leader nearby, which then moves to another site. */
  private void distanceIsNotLoad() {
    wanRttNanos = 60 * MILLI;
    int first = saturate(/* rounds= */ 1, /* latencyMillis= */ 1);
    require(
        saturate(/* rounds= */ 10, /* latencyMillis= */ 120) >= first,
        "distance has shrunk the window");
  }

  private void aSecondPhaseIsNotLoad() {
    wanRttNanos = 60 * MILLI;
    int first = fill(writeTo(1, 2));
    answerAllAfter(1);
    fill(writeTo(1, 2));
    for (int i = 0; i < 10; i++) {
      answerAllAfter(240);
      require(fill(writeTo(1, 2)) >= first, "commits of two phases have shrunk the window");
    }
  }

  private void aLastingLatencyStopsCountingAsLoad() {
    int first = saturate(/* rounds= */ 1, /* latencyMillis= */ 40);
    require(
        saturate(/* rounds= */ 10, /* latencyMillis= */ 160) < first,
        "a rising latency has not shrunk the window");
    require(
        saturate(/* rounds= */ 400, /* latencyMillis= */ 160) >= first,
        "a slower disk has shrunk the window for good");
  }

  private void aWindowWithRoomAdmitsOnlyProbesUntilOneIsAnswered() {
    submit(1, Presence.WAITING);
    pass(150);
    int probes = fill(WRITE);
    require(probes > 0 && probes <= 16, probes + " requests have started at a silent group");

    queue.finish(running.removeLast().ticket, /* isAnswered= */ false);
    require(fill(WRITE) == 1, "a probe that has ended keeps its place");
    pass(150);
    require(fill(WRITE) > 0, "probes that are stuck keep the next ones out");
    answer(1);
    require(fill(WRITE) > 100, "an answer has not opened the window");
  }

  private void manyErrorsOfADeadGroupAreDelayedWithinBounds() {
    pass(10_000);
    int[] reported = {0};
    IntStream.range(0, 10_000).forEach(_ -> queue.paceError(Long.MAX_VALUE, () -> reported[0]++));
    require(reported[0] >= 100 && reported[0] <= 250, reported[0] + " errors have come at once");
    for (int step = 0; step < 100; step++) {
      int before = reported[0];
      pass(10);
      require(reported[0] - before <= 250, (reported[0] - before) + " errors have come together");
    }
    require(reported[0] == 10_000, "an error has waited for over a second");

    IntStream.range(0, 1_000).forEach(_ -> queue.paceError(10 * MILLI, () -> reported[0]++));
    pass(10);
    require(reported[0] == 11_000, "an error has missed its deadline");
  }

  private void stuckRequestsStopCountingWhileOthersAreAnswered() {
    fill(HUGE_WRITE);
    running.removeFirst().waits.forEach(GroupLiveness.Wait::recordAnswer);
    require(fill(WRITE) == 0, "a request has stopped counting at once");
    pass(100);
    require(fill(WRITE) > 100, "stuck requests keep others out");
  }

  private static Demand writeTo(int... groups) {
    BitSet set = new BitSet();
    IntStream.of(groups).forEach(set::set);
    return new Demand(set, Demand.Kind.WRITE, groups.length);
  }

  private List<Request> submit(int count, Presence presence) {
    List<Request> requests = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Request request = new Request();
      request.presence = presence;
      requests.add(request.submit());
    }
    return requests;
  }

  /** Starts requests until their window is full, and returns their number. */
  private int fill(Demand demand) {
    int before = running.size();
    for (Ticket next = queue.tryStart(demand); next != null; next = queue.tryStart(demand)) {
      send(next, demand);
    }
    return running.size() - before;
  }

  private void send(Ticket ticket, Demand demand) {
    List<GroupLiveness.Wait> waits =
        demand.groups().stream()
            .mapToObj(group -> queue.liveness().of(group).await(/* isWrite= */ false))
            .toList();
    running.add(new Running(ticket, waits));
  }

  /** Makes group 1 silent, and lets one request take the place of all probes. */
  private void fillBeyondProbes() {
    fill(WRITE);
    pass(100);
    fill(HUGE_WRITE);
  }

  /** Fills the window and answers it in each round, and returns its size in the last one. */
  private int saturate(int rounds, long latencyMillis) {
    int size = 0;
    for (int i = 0; i < rounds; i++) {
      size = fill(WRITE);
      answerAllAfter(latencyMillis);
    }
    return size;
  }

  private void answerAllAfter(long millis) {
    pass(millis);
    answer(running.size());
  }

  private void answer(int count) {
    for (int i = 0; i < count; i++) {
      Running oldest = running.removeFirst();
      oldest.waits.forEach(GroupLiveness.Wait::recordAnswer);
      queue.finish(oldest.ticket, /* isAnswered= */ true);
    }
  }

  private void pass(long millis) {
    long endNanos = now + millis * MILLI;
    while (!timers.isEmpty() && timers.element().dueNanos <= endNanos) {
      now = timers.element().dueNanos;
      timers.remove().task.run();
    }
    now = endNanos;
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation("a busy cluster is slow, not broken", otherwise);
    }
  }
}
