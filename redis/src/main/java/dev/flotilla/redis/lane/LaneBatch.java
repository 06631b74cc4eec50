package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.common.admission.Ticket;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.batch.BatchDeadline;
import dev.flotilla.redis.batch.CommitSizing;
import dev.flotilla.redis.batch.JobBatch;
import dev.flotilla.redis.job.Assignment;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.waiting.Waiter;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A batch that was taken from a {@link Lane}, and occupies that lane until it ends or stalls. Once
 * it has stalled, its lane defers only the later jobs that come from its connections or would
 * conflict with it on a key.
 *
 * <p>The router consults the retry policy from other threads, so the list of jobs is copy-on-write.
 */
final class LaneBatch extends JobBatch {
  private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final long MAX_IN_DOUBT_NANOS = TimeUnit.MINUTES.toNanos(1);

  // Special values of awaitedGroup that do not identify a Raft group.
  private static final int UNKNOWN_GROUP = 0;
  private static final int IN_DOUBT = -1;

  private final BatchContext context;
  private final Lanes lanes;
  private final Lane lane;
  private final long createdNanos;
  private final long stallsAtNanos;

  /** How much later the batch stalls because of contention: see {@link CommitSizing#turnNanos}. */
  private volatile long turnNanos;

  /** How much later the batch stalls because its commit waits for its balancer's turn. */
  private long queuedTurnNanos;

  /** The batch's age when a lock first rejected it. */
  private volatile long firstStepNanos;

  private volatile List<Job> jobs;
  private volatile boolean ended;

  /** The connections whose jobs do not need {@link #awaitedGroup}, and can be split off. */
  private volatile Set<JobSource> unaffected = Set.of();

  /** The group whose leader or lock a stalled batch waits for. */
  private volatile int awaitedGroup = UNKNOWN_GROUP;

  /** The connections and keys whose later jobs wait for this batch, or null until it stalls. */
  private @Nullable List<Assignment> blocked;

  /** The value of {@link #awaitedGroup} when {@link #blocked} was computed. */
  private int blockedForGroup;

  /** Whether some group was down when {@link #blocked} was computed. */
  private boolean blockedInOutage;

  /** The batch's part of the work in flight, or null if it does not count. */
  @Nullable Ticket ticket;

  /** The late groups that the batch has waited for. One that is only slow must not starve it. */
  private final BitSet awaitedLateGroups = new BitSet(0);

  /** Whether this batch has become a large job, which locks all its keys. */
  private boolean isLargeJob;

  /** The blocked keys that count as locked. */
  private List<Assignment> locked = List.of();

  /** The key whose lock has rejected the latest attempts, and the time of the first of them. */
  private record LockWait(ByteString key, long sinceNanos) {}

  private volatile @Nullable LockWait lockWait;
  private Map<Integer, ByteString> lockedKeyByGroup = Map.of();

  /** The key of a {@link LockWait} that has lasted as long as a stall takes, or empty. */
  private volatile ByteString lockedKey = ByteString.EMPTY;

  private ByteString blockedForKey = ByteString.EMPTY;

  LaneBatch(BatchContext context, Lanes lanes, Lane lane, List<Job> jobs, BatchDeadline deadline) {
    super(context, deadline);
    this.context = context;

    this.lanes = lanes;
    this.lane = lane;
    this.jobs = jobs;
    this.createdNanos = context.nanoTime();
    this.stallsAtNanos =
        createdNanos
            + context.commitSizing.usualNanos(jobs.size())
            + STALL_NANOS
            + ClusterTimeouts.latencyAllowanceNanos(context.router);
    lane.current().activeBatches++;
  }

  @Override
  protected List<Job> jobs() {
    return jobs;
  }

  /** Returns the batch's lane, or the lane into which it has since been merged. */
  Lane lane() {
    return lane.current();
  }

  @Override
  protected boolean anyJob(Predicate<Job> test) {
    for (Job job : jobs) {
      if (test.test(job)) {
        return true;
      }
    }
    return false;
  }

  @Override
  protected boolean reservesKeys() {
    return lane().reservesKeys(context.nanoTime());
  }

  @Override
  protected void recordConflict(long nowNanos) {
    lane().recordConflict(nowNanos);
  }

  @Override
  protected void onAwaitingTurn(long nanos) {
    queuedTurnNanos = nanos;
  }

  @Override
  protected boolean isTooLong() {
    return jobs.size() > CommitSizing.MIN_COMMANDS
        && jobs.size() > context.commandsPerCommit()
        && jobs.stream().filter(job -> job.waiter == null).count() > context.commandsPerCommit();
  }

  @Override
  protected void keepOnly(int count) {
    if (count < jobs.size()) {
      lane().putBack(jobs.subList(count, jobs.size()));
      setJobs(List.copyOf(jobs.subList(0, count)));
    }
  }

  @Override
  protected boolean joinLanesOf(List<ByteString> undeclared) {
    Job script = jobs.stream().filter(job -> job.runsScript).findFirst().orElseThrow();
    if (script.assignments.size() > script.keys.size()) {
      return false;
    }
    boolean merges = lanes.isAnyInOtherLane(undeclared, lane());
    if (merges) {
      returnAllJobs(); // before the merge, or the jobs would overtake the other lane's
    }
    lanes.assignUndeclared(script, undeclared, lane());
    return merges;
  }

  @Override
  protected boolean mayRejoinLane() {
    return (blocked != null || lane().activeBatches > 1)
        && !hasMetLock()
        && !anyJob(job -> job.staysApart);
  }

  @Override
  protected void joinCommonLane() {
    boolean rejoins = isInCommonLane();
    jobs.forEach(job -> job.staysApart |= rejoins);
    returnAllJobs();
    lanes.mergeWithCommon(lane());
  }

  @Override
  protected boolean isInCommonLane() {
    return lanes.isCommon(lane());
  }

  /** The next batch has a new deadline, but must still drop the jobs of clients that left. */
  private void returnAllJobs() {
    boolean keepsFailing = deadline.isFailingPersistently(context.nanoTime());
    jobs.forEach(job -> job.delayed |= keepsFailing);
    keepOnly(0);
  }

  @Override
  protected boolean addWaiters(Collection<Waiter> waiters) {
    int activeBefore = lane().activeBatches;
    List<Job> wanted = lanes.joinWaiters(waiters, lane());
    Set<Job> own = new LinkedHashSet<>(jobs);
    List<Job> others =
        wanted.stream().filter(job -> !own.contains(job)).sorted(Lane.WAITERS_FIRST).toList();
    List<Job> taken = lane().takeWoken(others);
    int found = wanted.size() - others.size() + taken.size();
    boolean competes = lane().activeBatches > activeBefore || found < wanted.size();
    if (found == 0 && !competes) {
      return false;
    }
    setJobs(Stream.concat(jobs.stream(), taken.stream()).sorted(Lane.WAITERS_FIRST).toList());
    if (competes) {
      returnAllJobs();
    }
    if (found < wanted.size()) {
      lane().moveWaitersToFront();
    }
    return true;
  }

  private void setJobs(List<Job> remaining) {
    jobs = remaining;
    if (blocked != null) {
      updateBlockedAssignments();
    }
  }

  @Override
  protected boolean dropCancelled() {
    boolean keepsFailing = deadline.isFailingPersistently(context.nanoTime());
    if (!anyJob(job -> job.isCancelled(keepsFailing))) {
      return false;
    }
    Set<JobSource> refused = new LinkedHashSet<>();
    List<Job> kept = new ArrayList<>();
    for (Job job : jobs) {
      if (job.isCancelled(keepsFailing) || refused.contains(job.source)) {
        refused.add(job.source);
        lanes.release(List.of(job));
        job.setReply(EngineErrors.PIPELINE_REFUSED, CommandOutcome.REFUSED);
        job.complete(deadline.timer);
      } else {
        kept.add(job);
      }
    }
    setJobs(kept);
    return true;
  }

  @Override
  protected void end() {
    long now = context.nanoTime();
    List<Job> finished = jobs;
    ended = true;
    releaseTicket(
        !finished.isEmpty()
            && finished.getFirst().result.outcome == CommandOutcome.ANSWERED
            && !finished.getFirst().result.needsRegularRun);
    markDelayedIfFailing();
    setJobs(List.of());
    releaseMemoryAndReservations();
    // A reply may still be queued behind earlier replies.
    deadline.timer.enter(LatencyPhase.QUEUED, now);

    lane().activeBatches -= blocked == null ? 1 : 0;
    finished.forEach(job -> job.source.hadStalledBatch = blocked != null);
    context.commitSizing.recordDuration(finished.size(), deadline.ageNanos(now));
    // Briefly delay the next batch, so that these clients' next commands can join it.
    lanes.linger(lane(), lanes.release(finished), finished.size(), deadline.ageNanos(now));
    lanes.scheduleIfReady(lane());
    finished.forEach(job -> job.report(context.events));
    finished.forEach(job -> job.complete(deadline.timer));
  }

  private void releaseTicket(boolean isAnswered) {
    if (ticket != null) {
      context.environment.admission().finish(ticket, isAnswered);
      ticket = null;
    }
  }

  /** If this batch keeps failing, flags the jobs that wait for it as delayed. */
  private void markDelayedIfFailing() {
    if (deadline.isFailingPersistently(context.nanoTime())) {
      lane().markJobsDelayed(blocked != null);
    }
  }

  @Override
  protected boolean hasEnded() {
    return ended;
  }

  // ---- stalls and splits ----

  /** Marks the batch as stalled once it has taken too long, so that the lane can proceed. */
  void checkForStall() {
    boolean wasInOutage = blockedInOutage;
    if (blocked == null
        ? context.nanoTime() - stallsAtNanos >= Math.max(turnNanos, queuedTurnNanos)
        : blockedForGroup != awaitedGroup
            || !blockedForKey.equals(lockedKey)
            || blockedInOutage != context.hasDownGroup()) {
      stall();
    }
    if (blockedInOutage && !wasInOutage && isInCommonLane()) {
      onLateGroup(); // The batch may have been too old to split when the group became late.
    }
    if (blockedInOutage && anyJob(job -> job.waiter != null) && !isLargeJob && !wasInDoubt()) {
      leaveDownGroup();
    }
  }

  /** Splits off the jobs that need no group that is down, which blocked commands have joined. */
  private void leaveDownGroup() {
    ByteString key = anyKey(each -> context.isDown(context.groupOf(each)));
    if (key != null) {
      awaitedGroup = context.groupOf(key);
      if (blockedForGroup != awaitedGroup) {
        stall();
      }
      if (!unaffected.isEmpty()) {
        interrupt();
      }
    }
  }

  private void stall() {
    lane().activeBatches -= blocked == null ? 1 : 0;
    updateBlockedAssignments();
  }

  /** Interrupts a batch that waits for a late group, if other jobs share its keys or its commit. */
  void onLateGroup() {
    if (!ended
        && stallOnLateGroup() != null
        && (sharesCommit
            || (isInCommonLane() && !unaffected.isEmpty())
            || anyJob(job -> job.assignments.stream().anyMatch(key -> key.jobs > 1)))) {
      interrupt();
    }
  }

  @Override
  protected @Nullable ByteString awaitLateGroup() {
    ByteString key = stallOnLateGroup();
    if (key != null) {
      awaitedLateGroups.set(context.groupOf(key));
    }
    return key;
  }

  /**
   * Returns a key of a late group that was not awaited yet, or null if the batch stays whole. Later
   * commands must not overtake blocking ones, and long pipelines would only be cut into many small
   * batches. A batch of the common lane that is slow anyway splits only for a group that is down.
   */
  private @Nullable ByteString findLateKey() {
    BitSet late = context.router.liveness().lateGroups();
    if (late.isEmpty()
        || (isInCommonLane()
            && deadline.ageNanos(context.nanoTime()) >= STALL_NANOS
            && !context.hasDownGroup())
        || anyJob(Job::mayBlock)
        || !anyJob(job -> !job.source.hasLongPipeline)
        || anyKey(key -> !late.get(context.groupOf(key))) == null) {
      return null;
    }
    late.andNot(awaitedLateGroups);
    return anyKey(key -> late.get(context.groupOf(key)));
  }

  /** The jobs that need a late group wait without locks, so that their other keys stay usable. */
  private @Nullable ByteString stallOnLateGroup() {
    ByteString key = findLateKey();
    if (key == null || isLargeJob || wasInDoubt()) {
      return null;
    }
    awaitedGroup = context.groupOf(key);
    if (blocked == null || blockedForGroup != awaitedGroup) {
      stall();
    }
    return key;
  }

  /** Stalls the batch at once and releases its memory and reservations, for a large job. */
  void leaveLane() {
    releaseTicket(/* isAnswered= */ false);
    isLargeJob = true;
    releaseMemoryAndReservations();
    deadline.timer.enter(LatencyPhase.QUEUED, context.nanoTime());
    awaitedGroup = UNKNOWN_GROUP;
    stall();
  }

  /**
   * Recomputes what this stalled batch blocks. Its connections are always blocked, to preserve
   * their command order. Keys are blocked only to avoid conflicts: the locked key if one is known,
   * else those in the awaited group if there are any, otherwise all, and none while the commit is
   * in doubt.
   */
  private void updateBlockedAssignments() {
    markDelayedIfFailing();
    if (blocked != null) {
      blocked.forEach(assignment -> assignment.stalledJobs--);
    }
    locked.forEach(key -> key.lockedJobs--);
    int group = awaitedGroup;
    blockedForKey = lockedKey;
    boolean awaitsLock =
        group > 0 && !blockedForKey.isEmpty() && anyJob(job -> job.keys.contains(blockedForKey));
    if (awaitsLock) {
      releaseTicket(/* isAnswered= */ false);
    }
    blockedInOutage = context.hasDownGroup();
    boolean isLongWait = awaitsLock || (group > 0 && context.isDown(group));
    // One split for each late group would scatter the common lane's pipelines again.
    BitSet late =
        group > 0 && isInCommonLane() ? context.router.liveness().lateGroups() : new BitSet(0);
    IntPredicate awaitsGroup = each -> each == group || late.get(each);
    Predicate<Assignment> isAwaited =
        withKeysOfWaiters(
            each ->
                awaitsLock
                    ? each.key.equals(blockedForKey)
                    : awaitsGroup.test(context.groupOf(each.key)),
            awaitsLock);
    List<Assignment> toBlock = new ArrayList<>();
    Set<JobSource> others = new LinkedHashSet<>(jobs.stream().map(job -> job.source).toList());
    for (Job job : jobs) {
      // Do not split off a connection whose job needs the awaited group, nor one with a blocking
      // command, because those must keep their order. A probe is exempt.
      boolean waits = toBlock.addAll(job.assignments.stream().filter(isAwaited).toList());
      if (waits || (job.mayBlock() && !job.isProbe && !isLongWait)) {
        others.remove(job.source);
      }
      if (waits && isLongWait && !context.keepsTurn(job, awaitsLock)) {
        job.onOutage.run();
      }
    }
    unaffected = toBlock.isEmpty() ? Set.of() : others;
    if (toBlock.isEmpty() && group != IN_DOUBT) {
      jobs.forEach(job -> toBlock.addAll(job.assignments));
    }
    locked = isLongWait || isLargeJob ? List.copyOf(toBlock) : List.of();
    locked.forEach(key -> key.lockedJobs++);
    jobs.forEach(job -> toBlock.add(job.source.assignment));
    toBlock.forEach(assignment -> assignment.stalledJobs++);
    blocked = toBlock;
    blockedForGroup = group;
    lane().requeueDeferred();
    lanes.scheduleIfReady(lane());
  }

  /** Adds all keys of the blocked commands that wait for an awaited key, and keep their turn. */
  private Predicate<Assignment> withKeysOfWaiters(
      Predicate<Assignment> awaited, boolean awaitsLock) {
    Set<Assignment> added = new LinkedHashSet<>();
    Predicate<Assignment> all = awaited.or(added::contains);
    List<Job> waiters = jobs.stream().filter(job -> context.keepsTurn(job, awaitsLock)).toList();
    for (int before = -1; before < added.size(); ) {
      before = added.size();
      for (Job waiter : waiters) {
        if (waiter.assignments.stream().anyMatch(all)) {
          added.addAll(waiter.assignments);
        }
      }
    }
    return all;
  }

  @Override
  protected List<JobBatch> splitBy(Function<JobSource, Object> classifier) {
    if (anyJob(job -> job.waiter != null)) {
      jobs.forEach(job -> job.waiterSplits++);
    }
    return partition(classifier, /* staysApart= */ true);
  }

  private List<JobBatch> partition(Function<JobSource, Object> classifier, boolean staysApart) {
    Map<Object, List<Job>> partitions = new LinkedHashMap<>();
    for (Job job : jobs) {
      partitions.computeIfAbsent(classifier.apply(job.source), _ -> new ArrayList<>()).add(job);
    }
    if (partitions.size() < 2) {
      return List.of();
    }
    jobs.forEach(job -> job.staysApart |= staysApart);
    setJobs(List.of());
    long now = context.nanoTime();
    return partitions.values().stream()
        .<JobBatch>map(
            partition -> new LaneBatch(context, lanes, lane, partition, deadline.forSubBatch(now)))
        .toList();
  }

  @Override
  protected List<JobBatch> splitIfStalled() {
    Set<JobSource> free = unaffected;
    unaffected = Set.of();
    return free.isEmpty() ? List.of() : partition(free::contains, hasMetLock());
  }

  @Override
  protected void onReadsComplete() {
    awaitedGroup = UNKNOWN_GROUP;
    lockedKey = ByteString.EMPTY;
  }

  // ---- the retry policy ----

  /**
   * Returns whether the router may retry. A request that had no effect is abandoned if any job is
   * cancelled, so that the other jobs can retry without that job. A request in doubt continues as
   * long as any job needs its response.
   */
  @Override
  public boolean mayRetry(boolean inDoubt) {
    deadline.recordFailure();
    boolean keepsFailing = deadline.isFailingPersistently(context.nanoTime());
    return inDoubt
        ? anyJob(job -> !job.isCancelled(keepsFailing))
        : ended
            || (unaffected.isEmpty()
                && !yieldsToTurns()
                && !isTooLong()
                && !anyJob(job -> job.isCancelled(keepsFailing)));
  }

  /**
   * Returns whether to keep waiting for an in-doubt commit, as MULTI blocks and blocking commands
   * do. If one job waits, all do, because the commit that is being retried contains the writes of
   * all jobs. If another job failed with TIMEOUT, its client could write the key again, and a later
   * retry could overwrite that newer value.
   */
  @Override
  public boolean awaitsOutcome() {
    boolean waits = wantsOutcome();
    if (waits) {
      markInDoubt();
    }
    return waits;
  }

  @Override
  protected boolean wantsOutcome() {
    return anyJob(Job::awaitsOutcome) && deadline.ageNanos(context.nanoTime()) < MAX_IN_DOUBT_NANOS;
  }

  @Override
  protected void markInDoubt() {
    deadline.recordFailure();
    awaitedGroup = IN_DOUBT;
  }

  @Override
  protected boolean wasInDoubt() {
    return awaitedGroup == IN_DOUBT;
  }

  @Override
  public void onWait(LatencyPhase phase, int group, long fromNanos, long toNanos) {
    if (!ended) {
      deadline.recordWait(phase, group, fromNanos, toNanos);
      if (phase == LatencyPhase.LEADER) {
        turnNanos = 0;
      }
      if (group != UNKNOWN_GROUP && toNanos - stallsAtNanos >= turnNanos && !wasInDoubt()) {
        awaitedGroup = group;
      }
    }
  }

  @Override
  public void onLocked(ByteString key) {
    recordLock();
    LockWait wait = lockWait;
    if (wait == null) {
      firstStepNanos = context.nanoTime() - createdNanos;
    } else if (!wait.key.equals(key)) {
      turnNanos = CommitSizing.turnNanos(jobs.size(), firstStepNanos);
    }
    recordLockInGroup(key);
    if (wait == null || !wait.key.equals(key)) {
      lockWait = new LockWait(key, context.nanoTime());
    } else if (context.nanoTime() - wait.sinceNanos >= STALL_NANOS) {
      lockedKey = key;
    }
  }

  /** Another key than in the group's previous rejection shows that its locks come and go. */
  private synchronized void recordLockInGroup(ByteString key) {
    if (lockedKeyByGroup.isEmpty()) {
      lockedKeyByGroup = new LinkedHashMap<>();
    }
    ByteString previous = lockedKeyByGroup.put(context.groupOf(key), key);
    if (previous != null && !previous.equals(key)) {
      deadline.recordLoad(context.nanoTime());
    }
  }

  @Override
  public boolean timesEachStep() {
    return true;
  }

  @Override
  public void onRetry() {
    if (!ended) {
      deadline.timer.onRetry();
    }
  }
}
