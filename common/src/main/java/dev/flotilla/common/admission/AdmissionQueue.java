package dev.flotilla.common.admission;

import dev.flotilla.common.admission.Demand.Kind;
import dev.flotilla.common.admission.QueuedTicket.Refusal;
import dev.flotilla.common.liveness.GroupLiveness.State;
import dev.flotilla.common.liveness.Liveness;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a balancer's requests as their groups have room for them. Each group and {@linkplain Kind
 * kind} of work has its own {@link Window} and {@link WaitingLine}, so a dead group or a bulk load
 * keeps nobody else waiting. A request starts when it has a place in each of its groups' windows.
 * It takes them in the order of the groups, so it neither starves nor deadlocks. Thread-safe.
 *
 * <p>The queue has no size limit of its own, because each port limits its connections or requests.
 */
public final class AdmissionQueue {
  private static final Logger log = LoggerFactory.getLogger(AdmissionQueue.class);

  /** The longest wait for groups that are busy but answering. */
  public static final long MAX_WAIT_NANOS = 60_000_000_000L;

  static final long SWEEP_NANOS = 25_000_000L;
  private static final int ABANDONED_PER_SWEEP = 2;

  /** Pauses end once requests have waited for their longest wait divided by this. */
  private static final int PAUSED_WAIT_DIVISOR = 6;

  /**
   * The least size of a batch, at which a pipeline of small writes keeps most of its throughput.
   */
  static final int MIN_BATCH_UNITS = 96;

  private static final long NANOS_PER_ERROR = 500_000L;
  private static final long MAX_ERROR_DELAY_NANOS = 1_000_000_000L;

  /** Runs a task once after a delay, on any thread. */
  public interface Timer {
    void after(long delayNanos, Runnable task);
  }

  /**
   * The waiting requests at one moment.
   *
   * @param longestWaitNanos leaves out the waits for a group that is down, which are no overload
   * @param unitsByCaller the cost of each caller's waiting requests
   * @param groups the groups that the longest waiting request needs
   */
  public record Backlog(
      int requests, long longestWaitNanos, Map<String, Long> unitsByCaller, BitSet groups) {}

  private final Liveness liveness;
  private final Timer timer;
  private final LongSupplier wanRttNanos;

  // Guarded by this.
  private final Windows windows;
  private boolean isSweepScheduled;
  private long refused;
  private long lastErrorNanos;

  /** Supplies the caller whose work was shed last, or is null after {@link #takeShedCaller}. */
  private final AtomicReference<@Nullable Supplier<String>> shedCaller = new AtomicReference<>();

  /**
   * The starts and refusals that must run outside the lock. One thread at a time runs them, because
   * a request that ends at once would otherwise start the next one recursively.
   */
  private final Queue<Runnable> callbacks = new ArrayDeque<>();

  private boolean runsCallbacks;

  /** {@code wanRttNanos} supplies the round trip to the farthest site, or 0 with only one. */
  public AdmissionQueue(Liveness liveness, Timer timer, LongSupplier wanRttNanos) {
    this.wanRttNanos = wanRttNanos;
    this.liveness = liveness;
    this.timer = timer;
    this.windows = new Windows(liveness);
    this.lastErrorNanos = liveness.nanoTime() - Window.INTERVAL_NANOS;
  }

  /** Returns a ticket to {@link #finish} if the request may start now, and otherwise null. */
  public @Nullable Ticket tryStart(Demand demand) {
    long now = liveness.nanoTime();
    Ticket ticket = new Ticket(demand);
    synchronized (this) {
      windows.adjustIfDue(now);
      if (takePlaces(ticket, /* turn= */ null, now) == null) {
        return ticket;
      }
      leavePlaces(ticket, now);
    }
    runCallbacks();
    return null;
  }

  /** Returns true if the request may start now. Otherwise it waits to be started or refused. */
  public boolean startOrQueue(QueuedTicket ticket) {
    long now = liveness.nanoTime();
    synchronized (this) {
      windows.adjustIfDue(now);
      Window full =
          ticket.presence() == Presence.GAVE_UP
              ? windows.of(ticket.demand.groups().nextSetBit(0), ticket.demand.kind())
              : takePlaces(ticket, /* turn= */ null, now);
      if (full == null) {
        return true;
      }
      ticket.queuedNanos = now;
      if (!startIfHoldingUpOthers(ticket, now)) {
        waitAt(full, ticket, now);
        // A group that has just become live has room for those that wait.
        startWaiting(full, now);
      }
    }
    runCallbacks();
    return false;
  }

  /**
   * Frees a request's places. Does nothing if it has none.
   *
   * @param isAnswered whether the groups have answered, so that the latency says how busy they are
   */
  public void finish(Ticket ticket, boolean isAnswered) {
    long now = liveness.nanoTime();
    long rttNanos = wanRttNanos.getAsLong();
    synchronized (this) {
      if (isAnswered) {
        windows.recordAnswer(ticket, rttNanos, now);
      }
      windows.adjustIfDue(now);
      leavePlaces(ticket, now);
      if (callbacks.isEmpty()) {
        return;
      }
    }
    runCallbacks();
  }

  /**
   * Reports a dead group's error, after a delay if there are many. An open circuit breaker fails
   * requests at once, so clients that retry at once would take the balancer from other groups.
   */
  public void paceError(long maxDelayNanos, Runnable report) {
    long now = liveness.nanoTime();
    long delayNanos;
    synchronized (this) {
      // The remainder spreads a larger crowd over the same time, where a cap would end it at once.
      delayNanos =
          Math.max(lastErrorNanos + NANOS_PER_ERROR - now, -Window.INTERVAL_NANOS)
              % MAX_ERROR_DELAY_NANOS;
      lastErrorNanos = now + delayNanos;
    }
    if (Math.min(delayNanos, maxDelayNanos) > 0) {
      timer.after(Math.min(delayNanos, maxDelayNanos), report);
    } else {
      report.run();
    }
  }

  public Liveness liveness() {
    return liveness;
  }

  /** Returns the cost up to which bulk work for some groups should be put into one request now. */
  public synchronized int bulkUnits(BitSet groups) {
    if (!hasSmallRequests()) {
      return WindowSize.MAX_UNITS;
    }
    IntStream ids = (groups.isEmpty() ? Demand.NO_KEYS : groups).stream();
    int units = ids.map(group -> windows.of(group, Kind.BULK).size()).sum();
    return Math.max(MIN_BATCH_UNITS, units);
  }

  /** Returns whether small requests have run in the last second, to which bulk work must yield. */
  public synchronized boolean hasSmallRequests() {
    long now = liveness.nanoTime();
    windows.adjustIfDue(now);
    return windows.hasSmallRequests(now);
  }

  /**
   * Gives a request the places that it lacks, and returns the window that it must wait for, or null
   * if it has all. Groups that are not live come first, so that a crowd that waits for one of them
   * holds no places at the others.
   *
   * @param turn the window that has given the request its turn, or null
   */
  private @Nullable Window takePlaces(Ticket ticket, @Nullable Window turn, long now) {
    BitSet groups = ticket.demand.groups();
    for (int pass = ticket.places.length > 1 ? 0 : 1; pass < 2; pass++) {
      int group = -1;
      for (int i = 0; i < ticket.places.length; i++) {
        group = groups.nextSetBit(group + 1);
        Window window = windows.of(group, ticket.demand.kind());
        if (ticket.places[i] != null || (pass == 0 && window.isLive(now))) {
          continue;
        }
        if (window != turn && (!window.hasRoom(now) || window.line.hasTurns())) {
          return window;
        }
        ticket.places[i] =
            window.add(Math.ceilDiv(ticket.demand.units(), ticket.places.length), now);
      }
    }
    ticket.startedNanos = now;
    return null;
  }

  private void leavePlaces(Ticket ticket, long now) {
    for (int i = 0; i < ticket.places.length; i++) {
      Window.Place place = ticket.places[i];
      if (place != null) {
        ticket.places[i] = null;
        place.window().remove(place);
        startWaiting(place.window(), now);
      }
    }
  }

  private void waitAt(Window window, QueuedTicket ticket, long now) {
    window.line.add(ticket, now);
    resumeAfterPause(window, now);
    sweepLaterIfNeeded(window);
  }

  private void resumeAfterPause(Window window, long now) {
    long pauseNanos = window.pauseEndNanos - now;
    if (pauseNanos > 0 && window.line.hasTurns() && !window.isResumeScheduled) {
      window.isResumeScheduled = true;
      callbacks.add(() -> timer.after(pauseNanos, () -> resume(window)));
    }
  }

  private void resume(Window window) {
    long now = liveness.nanoTime();
    synchronized (this) {
      window.isResumeScheduled = false;
      startWaiting(window, now);
    }
    runCallbacks();
  }

  /** Returns for how much of a request's wait one of its groups has answered nobody. */
  private long silentNanos(QueuedTicket ticket) {
    BitSet groups = ticket.demand.groups();
    long silentNanos = 0;
    for (int group = groups.nextSetBit(0); group >= 0; group = groups.nextSetBit(group + 1)) {
      silentNanos = Math.max(silentNanos, liveness.of(group).silentNanosSince(ticket.queuedNanos));
    }
    return silentNanos;
  }

  private boolean needsDownGroup(QueuedTicket ticket) {
    return liveness.worstOf(ticket.demand.groups()) == State.DOWN;
  }

  /** Returns the part of a waiting request's timeout that is used up. */
  private long spentNanos(QueuedTicket ticket, long now) {
    long untilDeadlineNanos = ticket.deadlineNanos - (now - ticket.queuedNanos);
    return Math.max(silentNanos(ticket), ticket.timeoutNanos - untilDeadlineNanos);
  }

  private void startWaiting(Window window, long now) {
    while (window.line.hasTurns() && window.hasRoom(now)) {
      takeTurn(window, window.line.next(now), now);
    }
    resumeAfterPause(window, now);
  }

  /**
   * Starts a few requests of clients that have given up. More would keep a balancer too busy to
   * reach the new connections of those clients in time, and they would give up again.
   */
  private void startAbandoned(Window window, long now) {
    for (int i = 0; i < ABANDONED_PER_SWEEP && window.isLive(now) && window.hasRoom(now); i++) {
      takeTurn(window, window.line.nextAbandoned(), now);
    }
  }

  private void takeTurn(Window window, @Nullable QueuedTicket ticket, long now) {
    if (ticket == null || refuseIfExpired(window, ticket, now)) {
      return;
    }
    Window full = takePlaces(ticket, window, now);
    if (full == null) {
      start(ticket, now);
    } else if (ticket.presence() == Presence.GAVE_UP) {
      refuse(ticket, Refusal.OVERLOADED);
    } else {
      waitAt(full, ticket, now);
    }
  }

  private void start(QueuedTicket ticket, long now) {
    long spentNanos = spentNanos(ticket, now);
    callbacks.add(() -> ticket.start(spentNanos));
  }

  /** Looks after a waiting request, and returns whether it has been started or refused. */
  private boolean endsWait(Window window, QueuedTicket ticket, long now) {
    long maxWaitNanos = Math.min(MAX_WAIT_NANOS, ticket.deadlineNanos);
    if (now - ticket.queuedNanos >= maxWaitNanos / PAUSED_WAIT_DIVISOR) {
      ticket.isOverdue = true;
      window.pauseEndNanos = now;
    }
    return refuseIfExpired(window, ticket, now) || startIfHoldingUpOthers(ticket, now);
  }

  /** Starts the request with the places that it has, which mostly are none. */
  private boolean startIfHoldingUpOthers(QueuedTicket ticket, long now) {
    boolean starts =
        ticket.holdsUpOthers() && liveness.worstOf(ticket.demand.groups()) != State.LIVE;
    if (starts) {
      ticket.startedNanos = now;
      start(ticket, now);
    }
    return starts;
  }

  private boolean refuseIfExpired(Window window, QueuedTicket ticket, long now) {
    long waitedNanos = now - ticket.queuedNanos;
    if (spentNanos(ticket, now) < ticket.timeoutNanos
        && ticket.deadlineNanos - waitedNanos > window.usualNanos()
        && waitedNanos < MAX_WAIT_NANOS) {
      return false;
    }
    boolean isDown = needsDownGroup(ticket);
    refuse(ticket, isDown ? Refusal.NO_PROGRESS : Refusal.OVERLOADED);
    return true;
  }

  private void refuse(QueuedTicket ticket, Refusal refusal) {
    refused++;
    if (!needsDownGroup(ticket)) {
      recordShed(ticket.caller::toString);
    }
    callbacks.add(() -> {
      finish(ticket, /* isAnswered= */ false);
      ticket.refuse(refusal);
    });
  }

  private void sweep() {
    long now = liveness.nanoTime();
    synchronized (this) {
      windows.adjustIfDue(now);
      windows.forEach(window -> {
        window.line.sweep(
            now,
            ticket -> endsWait(window, ticket, now),
            ticket -> refuse(ticket, Refusal.OVERLOADED));
        startWaiting(window, now);
        startAbandoned(window, now);
      });
      isSweepScheduled = false;
      windows.forEach(this::sweepLaterIfNeeded);
    }
    runCallbacks();
  }

  private void sweepLaterIfNeeded(Window window) {
    if (!isSweepScheduled && !window.line.isEmpty()) {
      isSweepScheduled = true;
      callbacks.add(() -> timer.after(SWEEP_NANOS, this::sweep));
    }
  }

  private void runCallbacks() {
    for (Runnable next = nextCallback(false); next != null; next = nextCallback(true)) {
      try {
        next.run();
      } catch (RuntimeException e) {
        log.error("a waiting request failed unexpectedly", e);
      }
    }
  }

  private synchronized @Nullable Runnable nextCallback(boolean isRunner) {
    if (runsCallbacks && !isRunner) {
      return null;
    }
    runsCallbacks = !callbacks.isEmpty();
    return callbacks.poll();
  }

  /** Returns how many waiting requests have been refused. */
  public synchronized long refusedCount() {
    return refused;
  }

  /** Records that a caller's request or connection was dropped because of load. */
  public void recordShed(Supplier<String> caller) {
    shedCaller.set(caller);
  }

  /** Returns a caller whose work was shed since the last call, or null. */
  public @Nullable String takeShedCaller() {
    Supplier<String> caller = shedCaller.getAndSet(null);
    return caller == null ? null : caller.get();
  }

  public synchronized Backlog backlog() {
    long now = liveness.nanoTime();
    Map<String, Long> unitsByCaller = new TreeMap<>();
    List<QueuedTicket> waiting = new ArrayList<>();
    windows.forEach(window -> waiting.addAll(window.line.all()));
    long longestWaitNanos = 0;
    BitSet groups = new BitSet();
    for (QueuedTicket ticket : waiting) {
      unitsByCaller.merge(ticket.caller, (long) ticket.demand.units(), Long::sum);
      if (now - ticket.queuedNanos >= longestWaitNanos && !needsDownGroup(ticket)) {
        longestWaitNanos = now - ticket.queuedNanos;
        groups = ticket.demand.groups().get(0) ? new BitSet() : ticket.demand.groups();
      }
    }
    return new Backlog(waiting.size(), longestWaitNanos, unitsByCaller, groups);
  }
}
