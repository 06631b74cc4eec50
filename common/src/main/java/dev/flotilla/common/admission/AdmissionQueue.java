package dev.flotilla.common.admission;

import dev.flotilla.common.admission.Demand.Kind;
import dev.flotilla.common.admission.QueuedTicket.Refusal;
import dev.flotilla.common.liveness.GroupLiveness.State;
import dev.flotilla.common.liveness.Liveness;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a balancer's requests as their groups have room for them. Each group and {@linkplain Kind
 * kind} of work has its own {@link Window} and {@link WaitingLine}, so a dead group or a bulk load
 * keeps nobody else waiting. So do the first few dozen sets of groups. Thread-safe.
 *
 * <p>The queue has no size limit of its own, because each port limits its connections or requests.
 */
public final class AdmissionQueue {
  private static final Logger log = LoggerFactory.getLogger(AdmissionQueue.class);

  /** The longest wait for groups that are busy but answering. */
  public static final long MAX_WAIT_NANOS = 60_000_000_000L;

  static final long SWEEP_NANOS = 25_000_000L;
  private static final int ABANDONED_PER_SWEEP = 2;

  /** The time between the starts of a window's requests while {@link BulkLimit} pauses them. */
  private static final long BULK_PAUSE_NANOS = 2 * SWEEP_NANOS;

  /** Pauses end once requests have waited for their longest wait divided by this. */
  private static final int PAUSED_WAIT_DIVISOR = 6;

  /** The sets of several groups that get windows of their own. All others share a few. */
  private static final int MAX_GROUP_SETS = 32;

  private static final int SHARED_WINDOWS = 13;
  private static final int MIN_PAUSED_READ_UNITS = Demand.unitsOf(/* keys= */ 1, 512 << 10);
  private static final long NANOS_PER_ERROR = 500_000L;
  private static final long MAX_ERROR_DELAY_NANOS = 1_000_000_000L;

  /** No group has the id 0, which stands for the groups of requests without keys. */
  private static final BitSet NO_KEYS = BitSet.valueOf(new long[] {1});

  private static final int KINDS = Kind.values().length;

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
  private final Map<Integer, Window> windows = new LinkedHashMap<>();

  private final Map<BitSet, Integer> setNumbers = new HashMap<>();
  private final BulkLimit bulkLimit;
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
    this.bulkLimit = new BulkLimit(liveness.nanoTime());
    this.lastErrorNanos = liveness.nanoTime() - Window.INTERVAL_NANOS;
  }

  /** Returns a ticket to {@link #finish} if the request may start now, and otherwise null. */
  public @Nullable Ticket tryStart(Demand demand) {
    long now = liveness.nanoTime();
    Ticket ticket = new Ticket(demand);
    synchronized (this) {
      return tryAdmit(windowOf(demand, now), ticket, now) ? ticket : null;
    }
  }

  /** Returns true if the request may start now. Otherwise it waits to be started or refused. */
  public boolean startOrQueue(QueuedTicket ticket) {
    long now = liveness.nanoTime();
    boolean schedulesSweep;
    synchronized (this) {
      Window window = windowOf(ticket.demand, now);
      if (ticket.presence() != Presence.GAVE_UP && tryAdmit(window, ticket, now)) {
        return true;
      }
      ticket.queuedNanos = now;
      window.line.add(ticket, now);
      schedulesSweep = !isSweepScheduled;
      isSweepScheduled = true;
    }
    if (schedulesSweep) {
      timer.after(SWEEP_NANOS, this::sweep);
    }
    return false;
  }

  /**
   * Frees a request's part of its window. Does nothing if it has none.
   *
   * @param isAnswered whether the groups have answered, so that the latency says how busy they are
   */
  public void finish(Ticket ticket, boolean isAnswered) {
    long now = liveness.nanoTime();
    long rttNanos = wanRttNanos.getAsLong();
    synchronized (this) {
      Window window = ticket.window;
      if (window == null) {
        return;
      }
      window.remove(ticket);
      if (isAnswered) {
        recordAnswer(window, ticket, rttNanos, now);
      }
      if (!window.line.hasTurns()) {
        return;
      }
      startWaiting(window, now);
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

  /** Returns the cost up to which bulk work should be put into one request now. */
  public synchronized int bulkUnits() {
    return Math.max(
        BulkLimit.MIN_BATCH_UNITS, bulkLimit.units(Window.NO_SINGLE_GROUP, liveness.nanoTime()));
  }

  /** Returns whether small requests have run in the last second, to which bulk work must yield. */
  public boolean hasSmallRequests() {
    return bulkUnits() < Window.MAX_UNITS;
  }

  private Window windowOf(Demand demand, long now) {
    BitSet groups = demand.groups();
    int set = groups.cardinality() > 1 ? -1 - numberOf(groups, now) : groups.length();
    return windows.computeIfAbsent(
        set * KINDS + demand.kind().ordinal(), unused -> new Window(demand, now));
  }

  private int numberOf(BitSet groups, long now) {
    if (setNumbers.size() < MAX_GROUP_SETS) {
      setNumbers.putIfAbsent(groups, setNumbers.size());
    }
    Integer own = setNumbers.get(groups);
    if (own != null) {
      return own;
    }
    // The sets with groups that may be down stay among themselves.
    BitSet quiet = new BitSet();
    for (int group = groups.nextSetBit(0); group >= 0; group = groups.nextSetBit(group + 1)) {
      quiet.set(group, liveness.of(group).stateAt(now) == State.DOWN);
    }
    return quiet.isEmpty()
        ? MAX_GROUP_SETS + Math.floorMod(groups.hashCode(), SHARED_WINDOWS)
        : MAX_GROUP_SETS + SHARED_WINDOWS + Math.floorMod(quiet.hashCode(), SHARED_WINDOWS);
  }

  private boolean hasRoom(Window window, long now) {
    if (window.kind != Kind.BULK) {
      return window.hasRoom(now, Window.MAX_UNITS);
    }
    return !(now - window.pauseEndNanos < 0 && bulkLimit.pauses(window.group, now))
        && window.hasRoom(now, bulkLimit.units(window.group, now));
  }

  private boolean tryAdmit(Window window, Ticket ticket, long now) {
    boolean isAdmitted = hasRoom(window, now) && !window.line.hasTurns();
    if (isAdmitted) {
      admit(window, ticket, now);
    }
    return isAdmitted;
  }

  private void admit(Window window, Ticket ticket, long now) {
    window.add(ticket, now);
    if (window.kind == Kind.BULK) {
      bulkLimit.recordUse(window.group, window.unitsInFlight());
      window.pauseEndNanos = now + pauseNanos(ticket.demand);
    }
  }

  /** A read leaves no compaction behind, so only a very large one pauses. */
  private static long pauseNanos(Demand bulk) {
    return bulk.writes() || bulk.units() >= MIN_PAUSED_READ_UNITS ? BULK_PAUSE_NANOS : 0;
  }

  private void recordAnswer(Window window, Ticket ticket, long rttNanos, long now) {
    long latencyNanos = now - ticket.startedNanos;
    window.recordLatency(latencyNanos, rttNanos, now);
    if (window.kind != Kind.BULK) {
      bulkLimit.recordDelay(window.group, latencyNanos - window.unloadedNanos(rttNanos), now);
    }
    // A request can be answered without the router, as from a cache.
    BitSet groups = groupsOf(ticket);
    for (int group = groups.nextSetBit(0); group >= 0; group = groups.nextSetBit(group + 1)) {
      liveness.of(group).recordAnswerAt(now);
    }
  }

  private static BitSet groupsOf(Ticket ticket) {
    return ticket.demand.groups().isEmpty() ? NO_KEYS : ticket.demand.groups();
  }

  /** Returns for how much of a request's wait one of its groups has answered nobody. */
  private long silentNanos(QueuedTicket ticket) {
    BitSet groups = groupsOf(ticket);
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
    while (window.line.hasTurns() && hasRoom(window, now)) {
      QueuedTicket ticket = window.line.next(now);
      if (ticket != null && !refuseIfExpired(window, ticket, now)) {
        start(window, ticket, now);
      }
    }
  }

  /**
   * Starts a few requests of clients that have given up. More would keep a balancer too busy to
   * reach the new connections of those clients in time, and they would give up again.
   */
  private void startAbandoned(Window window, long now) {
    for (int i = 0; i < ABANDONED_PER_SWEEP && hasRoom(window, now); i++) {
      QueuedTicket ticket = window.line.nextAbandoned();
      if (ticket != null && !refuseIfExpired(window, ticket, now)) {
        start(window, ticket, now);
      }
    }
  }

  private void start(Window window, QueuedTicket ticket, long now) {
    long spentNanos = spentNanos(ticket, now);
    admit(window, ticket, now);
    long maxWaitNanos = Math.min(MAX_WAIT_NANOS, ticket.deadlineNanos);
    if (now - ticket.queuedNanos >= maxWaitNanos / PAUSED_WAIT_DIVISOR) {
      window.pauseEndNanos = now;
    }
    callbacks.add(() -> ticket.start(spentNanos));
  }

  private boolean startIfHoldingUpOthers(Window window, QueuedTicket ticket, long now) {
    boolean starts =
        ticket.holdsUpOthers() && liveness.worstOf(ticket.demand.groups()) != State.LIVE;
    if (starts) {
      start(window, ticket, now);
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
    callbacks.add(() -> ticket.refuse(refusal));
  }

  private void sweep() {
    long now = liveness.nanoTime();
    boolean continues = false;
    synchronized (this) {
      for (Window window : windows.values()) {
        window.line.sweep(
            now,
            ticket ->
                refuseIfExpired(window, ticket, now) || startIfHoldingUpOthers(window, ticket, now),
            ticket -> refuse(ticket, Refusal.OVERLOADED));
        startWaiting(window, now);
        startAbandoned(window, now);
        continues |= !window.line.isEmpty();
      }
      isSweepScheduled = continues;
    }
    runCallbacks();
    if (continues) {
      timer.after(SWEEP_NANOS, this::sweep);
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
    int requests = 0;
    long longestWaitNanos = 0;
    BitSet groups = new BitSet();
    for (Window window : windows.values()) {
      for (QueuedTicket ticket : window.line.all()) {
        requests++;
        unitsByCaller.merge(ticket.caller, (long) ticket.demand.units(), Long::sum);
        if (now - ticket.queuedNanos >= longestWaitNanos && !needsDownGroup(ticket)) {
          longestWaitNanos = now - ticket.queuedNanos;
          groups = ticket.demand.groups();
        }
      }
    }
    return new Backlog(requests, longestWaitNanos, unitsByCaller, groups);
  }
}
