package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.Persistence;
import dev.flotilla.client.routing.TimePart;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.runtime.EngineErrors;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Jobs that commit together, and what they occupy meanwhile: their lane, memory and reservations.
 *
 * <p>A batch is also the retry policy of its requests. The router consults that on its own threads,
 * so the list of jobs is replaced and never changed.
 */
final class LaneBatch implements Persistence {
  private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long MAX_IN_DOUBT_NANOS = TimeUnit.MINUTES.toNanos(1);

  // Values of awaitedGroup that name no group.
  private static final int UNKNOWN_GROUP = 0;
  private static final int IN_DOUBT = -1;

  final BatchDeadline deadline;
  final KeyReservations reservations;

  private final LaneContext context;
  private final Lanes lanes;
  private final Lane lane;
  private final long stallsAtNanos;
  private volatile List<Job> jobs;
  private volatile boolean ended;

  /** The connections that need not wait for {@link #awaitedGroup}, while others must. */
  private volatile Set<JobSource> unaffected = Set.of();

  /** The group whose leader or lock a stalled batch waits for. */
  private volatile int awaitedGroup = UNKNOWN_GROUP;

  /** The connections and keys whose jobs wait for this batch; null until it stalls. */
  private @Nullable List<Lane.Assignment> held;

  private int heldForGroup;
  private long memoryBytes;

  LaneBatch(LaneContext context, Lanes lanes, Lane lane, List<Job> jobs, BatchDeadline deadline) {
    this.context = context;
    this.lanes = lanes;
    this.lane = lane;
    this.jobs = jobs;
    this.deadline = deadline;
    this.reservations = new KeyReservations(context);
    this.stallsAtNanos =
        context.nanoTime() + STALL_NANOS + ClusterTimeouts.forDistance(context.router);
    lane.current().activeBatches++;
  }

  List<Job> jobs() {
    return jobs;
  }

  Lane lane() {
    return lane.current();
  }

  boolean anyJob(Predicate<Job> test) {
    for (Job job : jobs) {
      if (test.test(job)) {
        return true;
      }
    }
    return false;
  }

  boolean reservesKeys() {
    return lane().reservesKeys(context.nanoTime());
  }

  /** Accounts for what the batch has read. Returns false if that exceeds the balancer's limit. */
  boolean useMemory(long bytes) {
    boolean fits = context.memory.hold(memoryBytes, bytes);
    memoryBytes = bytes;
    return fits;
  }

  /** Keeps the first jobs, and leaves the others to the next batch. */
  void keepOnly(int count) {
    if (count < jobs.size()) {
      lane().putBack(jobs.subList(count, jobs.size()));
      setJobs(List.copyOf(jobs.subList(0, count)));
    }
  }

  private void setJobs(List<Job> remaining) {
    jobs = remaining;
    if (held != null) {
      updateHolds();
    }
  }

  /** Refuses cancelled jobs, and their connections' later ones. Returns false if there is none. */
  boolean dropCancelled() {
    boolean keepsFailing = deadline.keepsFailing(context.nanoTime());
    if (!anyJob(job -> job.isCancelled(keepsFailing))) {
      return false;
    }
    Set<JobSource> refused = new LinkedHashSet<>();
    List<Job> kept = new ArrayList<>();
    for (Job job : jobs) {
      if (job.isCancelled(keepsFailing) || refused.contains(job.source)) {
        refused.add(job.source);
        lanes.release(List.of(job));
        job.answer(EngineErrors.WITHDRAWN, CommandOutcome.REFUSED);
        job.end(deadline.timer);
      } else {
        kept.add(job);
      }
    }
    setJobs(kept);
    return true;
  }

  /** Frees all that the batch occupies, and hands over the jobs' results. */
  void end() {
    long now = context.nanoTime();
    List<Job> answered = jobs;
    ended = true;
    noteDelayIfFailing();
    setJobs(List.of());
    useMemory(0);
    reservations.release();
    deadline.timer.enter(TimePart.QUEUED, now); // a reply may wait for earlier ones

    lane().activeBatches -= held == null ? 1 : 0;
    lanes.linger(lane(), lanes.release(answered), deadline.ageNanos(now));
    lanes.offer(lane());
    answered.forEach(job -> job.reportLimit(context.events));
    answered.forEach(job -> job.end(deadline.timer));
  }

  private void noteDelayIfFailing() {
    if (deadline.keepsFailing(context.nanoTime())) {
      lane().noteDelay(held != null);
    }
  }

  boolean hasEnded() {
    return ended;
  }

  // ---- stalls and splits ----

  /** Lets the lane go on without this batch, once the batch has taken long. */
  void checkForStall() {
    if (held == null ? context.nanoTime() - stallsAtNanos >= 0 : heldForGroup != awaitedGroup) {
      lane().activeBatches -= held == null ? 1 : 0;
      updateHolds();
    }
  }

  /** Stalls at once, and frees what an optimistic attempt has held. */
  void leaveLane() {
    useMemory(0);
    reservations.release();
    deadline.timer.enter(TimePart.QUEUED, context.nanoTime());
    awaitedGroup = UNKNOWN_GROUP;
    lane().activeBatches -= held == null ? 1 : 0;
    updateHolds();
  }

  /**
   * A stalled batch always holds its connections, to keep their order. It holds keys only to avoid
   * conflicts: those of the group that it waits for, or else all, and none while its commit is in
   * doubt.
   */
  private void updateHolds() {
    noteDelayIfFailing();
    if (held != null) {
      held.forEach(assignment -> assignment.holds--);
    }
    int group = awaitedGroup;
    List<Lane.Assignment> holds = new ArrayList<>();
    Set<JobSource> others = new LinkedHashSet<>(jobs.stream().map(job -> job.source).toList());
    for (Job job : jobs) {
      var inGroup = job.assignments.stream().filter(each -> context.groupOf(each.key) == group);
      // Blocked clients stay together, to keep their order.
      if (holds.addAll(inGroup.toList()) || (job.mayBlock() && !job.isProbe)) {
        others.remove(job.source);
      }
    }
    unaffected = holds.isEmpty() ? Set.of() : others;
    if (holds.isEmpty() && group != IN_DOUBT) {
      jobs.forEach(job -> holds.addAll(job.assignments));
    }
    jobs.forEach(job -> holds.add(job.source.assignment));
    holds.forEach(assignment -> assignment.holds++);
    held = holds;
    heldForGroup = group;
    lane().requeueDeferred();
    lanes.offer(lane());
  }

  /** Moves the jobs into one new batch per classifier value. Empty if all values are equal. */
  List<LaneBatch> splitBy(Function<JobSource, Object> classifier) {
    Map<Object, List<Job>> pieces = new LinkedHashMap<>();
    for (Job job : jobs) {
      pieces.computeIfAbsent(classifier.apply(job.source), _ -> new ArrayList<>()).add(job);
    }
    if (pieces.size() < 2) {
      return List.of();
    }
    setJobs(List.of());
    long now = context.nanoTime();
    return pieces.values().stream()
        .map(piece -> new LaneBatch(context, lanes, lane, piece, deadline.forPiece(now)))
        .toList();
  }

  /** Separates the connections that do not need the awaited group, if there are any. */
  List<LaneBatch> splitIfStalled() {
    Set<JobSource> free = unaffected;
    unaffected = Set.of();
    return free.isEmpty() ? List.of() : splitBy(free::contains);
  }

  /** Forgets the awaited group, so that a stalled batch holds all its keys while it computes. */
  void noteReadsComplete() {
    awaitedGroup = UNKNOWN_GROUP;
  }

  // ---- the retry policy ----

  /**
   * A request that had no effect ends if any job is cancelled, so the others can retry without that
   * job. A request in doubt goes on while any job needs its answer.
   */
  @Override
  public boolean mayRepeat(boolean inDoubt) {
    deadline.noteFailure();
    boolean keepsFailing = deadline.keepsFailing(context.nanoTime());
    return inDoubt
        ? anyJob(job -> !job.isCancelled(keepsFailing))
        : ended || (unaffected.isEmpty() && !anyJob(job -> job.isCancelled(keepsFailing)));
  }

  /**
   * If one job waits for the outcome, all do. After a TIMEOUT their clients would write again, and
   * a later copy of this commit could undo that.
   */
  @Override
  public boolean awaitsOutcome() {
    boolean waits = wantsOutcome();
    if (waits) {
      noteInDoubt();
    }
    return waits;
  }

  boolean wantsOutcome() {
    return anyJob(Job::awaitsOutcome) && deadline.ageNanos(context.nanoTime()) < MAX_IN_DOUBT_NANOS;
  }

  void noteInDoubt() {
    deadline.noteFailure();
    awaitedGroup = IN_DOUBT;
  }

  /** Whether the commit has outlasted its timeout without an outcome. */
  boolean wasInDoubt() {
    return awaitedGroup == IN_DOUBT;
  }

  @Override
  public void waited(TimePart part, int group, long fromNanos, long toNanos) {
    if (!ended) {
      deadline.noteWait(part, group, fromNanos, toNanos);
      if (group != UNKNOWN_GROUP && toNanos - stallsAtNanos >= 0 && !wasInDoubt()) {
        awaitedGroup = group;
      }
    }
  }

  @Override
  public void beganAgain() {
    if (!ended) {
      deadline.timer.beganAgain();
    }
  }
}
