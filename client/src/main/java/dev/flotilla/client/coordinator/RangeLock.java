package dev.flotilla.client.coordinator;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.RangeStep;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Locks the keys that match some patterns in all groups at once, and renews the locks' leases. The
 * class {@code dev.flotilla.kv.RangeSteps} describes the protocol, which needs level 9.
 *
 * <p>What is read after {@link #acquire} is one instant only if {@link #release} or {@link
 * #prepare} then returns true. The futures complete on any thread. An instance serves one attempt.
 */
public final class RangeLock {
  /** A dead balancer or group stops the writers of other groups for this long. */
  private static final int FIRST_LEASE_MILLIS = 800;

  private static final int MAX_LEASE_MILLIS = 4_000;
  private static final int RENEWALS_PER_LEASE = 8;

  /** How long an attempt keeps some locks, which block writers, while it waits for the others. */
  private static final long MAX_DRAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The round trips that the times above allow for distant nodes. */
  private static final int ROUND_TRIPS = 10;

  /** Snapshots together hold up writers for at most a tenth of the time. */
  private static final int SNAPSHOT_PAUSE_FACTOR = 9;

  /** One group's lock, and the slots that it covers. */
  public record Grant(int group, SlotLock lock, BitSet slots) {}

  private final KvService router;
  private final RouterEnvironment environment;
  private final RangeStep template;
  private final long leaseNanos;

  private volatile CallOptions options = new CallOptions(1, null);
  private volatile List<Grant> grants = List.of();
  private volatile boolean needsRenewal;
  private volatile boolean isLost;
  private volatile CompletableFuture<?> holderSteps = CompletableFuture.allOf();

  private RangeLock(
      KvService router, RouterEnvironment environment, RangeStep.Builder step, int losses) {
    this.router = router;
    this.environment = environment;
    // The lease doubles after each loss, so that even an overloaded process finishes.
    long leaseMillis =
        Math.min((long) FIRST_LEASE_MILLIS << Math.min(losses, 8), MAX_LEASE_MILLIS)
            + TimeUnit.NANOSECONDS.toMillis(allowanceNanos());
    this.leaseNanos = TimeUnit.MILLISECONDS.toNanos(leaseMillis);
    this.template = step.setLeaseMillis((int) leaseMillis).build();
  }

  /**
   * Creates the lock of a transaction, whose intents may then be taken under it.
   *
   * @param startMillis the transaction's age for wait-die
   * @param losses how many earlier attempts have lost their locks
   */
  public static RangeLock forTransaction(
      KvService router,
      RouterEnvironment environment,
      List<KeyPattern> patterns,
      long startMillis,
      int losses,
      Attempt attempt) {
    return new RangeLock(router, environment, step(attempt, patterns, startMillis), losses);
  }

  /** Creates a lock under which the caller only reads, and which leaves writers more time. */
  public static RangeLock forSnapshot(
      KvService router, RouterEnvironment environment, List<KeyPattern> patterns, long nowMillis) {
    return forSnapshot(router, environment, patterns, nowMillis, 0);
  }

  public static RangeLock forSnapshot(
      KvService router,
      RouterEnvironment environment,
      List<KeyPattern> patterns,
      long startMillis,
      int losses) {
    // The lowest ballot makes ordinary transactions yield.
    Attempt attempt =
        Attempt.newBuilder()
            .setBallot(TxnLimits.LARGE_BALLOT)
            .setRandom(environment.random().nextLong() | 1) // 0 names no snapshot
            .build();
    RangeStep.Builder step = step(attempt, patterns, startMillis);
    return new RangeLock(router, environment, step.setPauseFactor(SNAPSHOT_PAUSE_FACTOR), losses);
  }

  private static RangeStep.Builder step(Attempt id, List<KeyPattern> patterns, long startMillis) {
    return RangeStep.newBuilder()
        .setAttempt(id)
        .addAllPatterns(patterns)
        .setStartMillis(Math.max(0, startMillis));
  }

  public Attempt attempt() {
    return template.getAttempt();
  }

  /** Returns the groups' locks, or none before {@link #acquire} has succeeded. */
  public List<Grant> grants() {
    return grants;
  }

  /** Returns whether a renewal has failed, so that the caller can give up early. */
  public boolean isLost() {
    return isLost;
  }

  /**
   * Takes the lock, and completes with the reason if it cannot.
   *
   * @param timeoutNanos how long to wait for a group or a handover
   * @param maxWaitNanos how long to wait for other locks
   */
  public CompletableFuture<Optional<Failed>> acquire(long timeoutNanos, long maxWaitNanos) {
    options = new CallOptions(timeoutNanos, null);
    Acquisition acquisition = new Acquisition(maxWaitNanos);
    acquisition.probe();
    return acquisition.done;
  }

  /** Ends the lock, and completes with whether every group has held it without a gap. */
  public CompletableFuture<Boolean> release() {
    needsRenewal = false;
    return sendToGrants(RangeStep.Kind.KIND_RELEASE);
  }

  /** Like {@link #release}, but the lock stays until that call or the transaction's decision. */
  public CompletableFuture<Boolean> prepare() {
    needsRenewal = false;
    return sendToGrants(RangeStep.Kind.KIND_PREPARE);
  }

  /**
   * Like {@link #release}, but the groups keep a snapshot of the matching names until that call. A
   * scan reads it by the random number of {@link #attempt}, and fails if a group has dropped it.
   */
  public CompletableFuture<Boolean> exchangeForSnapshot() {
    needsRenewal = false;
    return sendToGrants(RangeStep.Kind.KIND_SNAPSHOT);
  }

  /**
   * Reports that the holder waits for a group's answer. If the group stays silent, the leases end,
   * even if the lock does not cover it. Calls must not overlap.
   */
  public void renewOnlyAfter(int group, CompletableFuture<?> answered) {
    if (grants.stream().noneMatch(grant -> grant.group() == group)) {
      holderSteps = CompletableFuture.allOf(holderSteps, answered);
    }
  }

  /** A round begins only after all groups have answered, so a silent one ends all leases. */
  private void renewAfter(long lastRoundNanos) {
    environment
        .timer()
        .after(
            Math.max(0, lastRoundNanos + leaseNanos / RENEWALS_PER_LEASE - now()),
            () -> {
              long sentNanos = now();
              if (needsRenewal) {
                var unused =
                    sendToGrants(RangeStep.Kind.KIND_RENEW)
                        .thenAcceptBoth(
                            holderSteps, (isHeld, steps) -> onRenewed(isHeld, sentNanos));
              }
            });
  }

  private void onRenewed(boolean isHeld, long sentNanos) {
    if (isHeld) {
      renewAfter(sentNanos);
    } else if (needsRenewal) {
      isLost = true;
    }
  }

  private CompletableFuture<Boolean> sendToGrants(RangeStep.Kind kind) {
    List<SlotLock> locks = grants.stream().map(Grant::lock).toList();
    return send(locks, lock -> command(kind, lock))
        .thenApply(answers ->
            !answers.isEmpty()
                && answers.stream().allMatch(each -> each instanceof StepAnswer s && s.isOk()));
  }

  private StepRequest command(RangeStep.Kind kind, SlotLock lock) {
    RangeStep.Builder step = template.toBuilder().setKind(kind).setLock(lock);
    if (kind != RangeStep.Kind.KIND_LOCK) {
      step.clearPatterns();
    }
    return StepRequest.of(
        Command.newBuilder().setRangeStep(step), lock.getSlot(), /* largeAnswer= */ false);
  }

  private CompletableFuture<List<GroupAnswer>> send(
      List<SlotLock> locks, Function<SlotLock, StepRequest> step) {
    List<CompletableFuture<GroupAnswer>> calls =
        locks.stream().map(lock -> router.executeStep(step.apply(lock), options)).toList();
    return CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
        .thenApply(unused -> calls.stream().map(CompletableFuture::join).toList());
  }

  private long now() {
    return environment.ticker().nanoTime();
  }

  private long allowanceNanos() {
    return ROUND_TRIPS * router.wanRttNanos();
  }

  /** The steps up to the grant. Each begins when the previous one has ended. */
  private final class Acquisition {
    final CompletableFuture<Optional<Failed>> done = new CompletableFuture<>();
    private final long startNanos = now();
    private final long maxWaitNanos;
    private final BitSet neededSlots = new BitSet();
    private final List<Grant> granted = new ArrayList<>();

    /** One slot of each group. */
    private List<SlotLock> targets = List.of();

    private long lastLockWaitNanos = startNanos;
    private long lockedNanos;

    Acquisition(long maxWaitNanos) {
      this.maxWaitNanos = maxWaitNanos;
      for (KeyPattern pattern : template.getPatternsList()) {
        MergingScan.onlySlotOf(KeyInterval.ofPrefix(pattern.getPrefix()))
            .ifPresentOrElse(neededSlots::set, () -> neededSlots.set(0, Slots.COUNT));
      }
    }

    private List<SlotLock> findTargets() {
      SlotTable table = router.slots();
      Map<Integer, Integer> byGroup = new TreeMap<>();
      if (neededSlots.cardinality() < Slots.COUNT) {
        neededSlots.stream().forEach(slot -> byGroup.putIfAbsent(table.groupOf(slot), slot));
      } else {
        for (int group : table.groups()) {
          table.ranges(group).forEach(range -> byGroup.putIfAbsent(group, range.from()));
        }
      }
      return byGroup.values().stream()
          .map(slot -> SlotLock.newBuilder().setSlot(slot).build())
          .toList();
    }

    private void then(CompletableFuture<List<GroupAnswer>> step, Consumer<List<GroupAnswer>> next) {
      var unused =
          step.thenAccept(next)
              .exceptionally(unexpected -> {
                done.completeExceptionally(unexpected);
                return null;
              });
    }

    void probe() {
      targets = findTargets();
      // The lease of a probe is how long the attempt keeps its place in the group's queue.
      int placeMillis = (int) TimeUnit.NANOSECONDS.toMillis(3 * MAX_PAUSE_NANOS + allowanceNanos());
      RangeStep.Builder probe = template.toBuilder().setLeaseMillis(placeMillis);
      then(
          send(
              targets,
              lock ->
                  StepRequest.of(
                      Query.newBuilder().setProbeRange(probe.setLock(lock)).build(),
                      lock.getSlot(),
                      /* largeAnswer= */ false)),
          answers -> {
            GroupAnswer refusal = findRefusal(answers);
            if (refusal != null) {
              retryOrFail(refusal);
            } else if (!answers.stream().allMatch(each -> router.liveness().isLive(each.group()))) {
              // A leader with a stalled disk answers the probe, while the other groups would stay
              // locked.
              retry(RetryReason.NODE_LOST);
            } else {
              granted.clear();
              lockedNanos = now();
              lock(targets);
            }
          });
    }

    /** Returns the answer that rules out this try, preferably a failure, or null. */
    private @Nullable GroupAnswer findRefusal(List<GroupAnswer> answers) {
      GroupAnswer refusal = null;
      for (GroupAnswer answer : answers) {
        if (!(answer instanceof StepAnswer step)) {
          return answer;
        }
        if (!step.isOk() && !(isWaiting(step) && !step.result().getMustAbort())) {
          refusal = step;
        }
      }
      return refusal;
    }

    private boolean isWaiting(StepAnswer step) {
      return step.result().getStatus() == Status.STATUS_IN_PROGRESS;
    }

    private void lock(List<SlotLock> missing) {
      then(
          send(missing, lock -> command(RangeStep.Kind.KIND_LOCK, lock)),
          answers -> onLocked(missing, answers));
    }

    private void onLocked(List<SlotLock> asked, List<GroupAnswer> answers) {
      GroupAnswer refusal = findRefusal(answers);
      List<SlotLock> missing = new ArrayList<>();
      for (int i = 0; i < answers.size() && refusal == null; i++) {
        StepAnswer step = (StepAnswer) answers.get(i);
        if (step.isOk()) {
          BitSet slots = BitSet.valueOf(step.result().getValue().toByteArray());
          granted.add(new Grant(step.group(), step.result().getLocks(0), slots));
        } else if (now() - lockedNanos < MAX_DRAIN_NANOS + allowanceNanos()) {
          missing.add(asked.get(i));
        } else {
          refusal = step;
        }
      }
      if (refusal instanceof StepAnswer step) {
        afterUnlocking(() -> retryOrFail(step));
      } else if (refusal != null) {
        afterUnlocking(() -> {}); // Another timeout at the same group would only delay the error.
        retryOrFail(refusal);
      } else if (!missing.isEmpty()) {
        pause(lockedNanos, () -> lock(missing));
      } else if (!coversNeededSlots()) {
        afterUnlocking(() -> retry(RetryReason.SLOT_MOVING));
      } else {
        grants = List.copyOf(granted);
        needsRenewal = true;
        renewAfter(lockedNanos);
        done.complete(Optional.empty());
      }
    }

    private boolean coversNeededSlots() {
      BitSet uncovered = (BitSet) neededSlots.clone();
      granted.forEach(grant -> uncovered.andNot(grant.slots()));
      return uncovered.isEmpty();
    }

    private void afterUnlocking(Runnable next) {
      then(send(targets, lock -> command(RangeStep.Kind.KIND_RELEASE, lock)), unused -> next.run());
    }

    private void retryOrFail(GroupAnswer refusal) {
      if (!(refusal instanceof StepAnswer step)) {
        Failed failed = (Failed) refusal;
        // A lock that was taken after all ends with its lease.
        fail(
            failed.outcome().isUnknown()
                ? Failed.notApplied(
                    failed.group(), failed.term(), FailureCode.TIMEOUT, "a group did not answer")
                : failed);
      } else if (isWaiting(step) || step.result().getStatus() == Status.STATUS_TOO_MANY_LOCKS) {
        retry(RetryReason.KEY_LOCKED);
      } else if (step.retryReason() instanceof RetryReason reason) {
        retry(reason);
      } else {
        String message = step.result().getMessage();
        fail(Failed.notApplied(step.group(), step.term(), FailureCode.INTERNAL, message));
      }
    }

    private void retry(RetryReason reason) {
      lastLockWaitNanos = reason == RetryReason.KEY_LOCKED ? now() : lastLockWaitNanos;
      if (now() - startNanos < maxWaitNanos && now() - lastLockWaitNanos < options.timeoutNanos()) {
        pause(startNanos, this::probe);
      } else {
        fail(Failed.notApplied(0, 0, reason.code(), reason.message()));
      }
    }

    private void fail(Failed failure) {
      done.complete(Optional.of(failure));
    }

    /** The pause grows with the wait, so a short wait adds little and a long one costs little. */
    private void pause(long sinceNanos, Runnable next) {
      long nanos = Math.max(MIN_PAUSE_NANOS, Math.min((now() - sinceNanos) / 4, MAX_PAUSE_NANOS));
      environment.timer().after(environment.random().nextLong(nanos / 2, nanos), next);
    }
  }
}
