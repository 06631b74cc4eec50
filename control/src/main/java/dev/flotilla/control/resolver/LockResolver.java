package dev.flotilla.control.resolver;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.kv.v1.AbortAttempt;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Forget;
import dev.flotilla.proto.kv.v1.ListUnfinished;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Unfinished;
import dev.flotilla.proto.kv.v1.UnfinishedPage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Finishes abandoned two-phase commits in the groups that a node leads, by resolving the locks and
 * commit decisions that are at least two seconds old. As in Percolator, the outcome of a
 * transaction attempt is stored in its primary group (the "anchor" on the wire). The resolver owns
 * no thread or clock, and all methods and callbacks run on the serial executor.
 *
 * <p>Each periodic round starts as much work as the concurrency limits allow, and does not wait for
 * it. While the node's replicas hold no transaction state, a round makes no calls and does not wake
 * the node's event loop.
 */
public final class LockResolver implements AutoCloseable {
  /** The age at which a transaction is presumed abandoned. A live coordinator is much faster. */
  static final long ABANDONED_AFTER_MILLIS = 2_000;

  /** The round trips added to {@link #ABANDONED_AFTER_MILLIS}, for nodes that are far apart. */
  private static final int COORDINATOR_ROUND_TRIPS = 6;

  private static final long ROUND_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** The node that the resolver runs on. */
  public interface Node {
    /** Returns the groups whose local replicas hold a lock or a commit decision. Must be cheap. */
    Set<Integer> groupsWithUnfinishedTransactions();

    /** Returns the local replicas' status. The future completes in bounded time, on any thread. */
    CompletableFuture<NodeStatus> statusOf(Set<Integer> groups);

    /** Called when a primary group reports that an attempt which holds locks did not commit. */
    default void onAborted() {}
  }

  /** The task of resolving an attempt's locks, or its commit decision, in one group. */
  private record Resolution(int group, Attempt attempt, boolean isDecision) {}

  private final Node node;
  private final GroupCalls groups;
  private final Supplier<Layout> layout;
  private final RouterEnvironment environment;
  private final Executor serial;

  private final ResolverCalls calls;

  /** Wraps each round to report its failure. */
  private final PeriodicTask roundTask;

  private final Set<Integer> groupsBeingListed = new HashSet<>();
  private final Set<Resolution> inProgress = new HashSet<>();
  private boolean statusInFlight;
  private boolean closed;

  /** {@code layout} supplies the node's newest layout. A stale one only delays the work. */
  public LockResolver(
      Node node,
      GroupCalls groups,
      Supplier<Layout> layout,
      RouterEnvironment environment,
      Executor serial) {
    this.node = node;
    this.groups = groups;
    this.layout = layout;
    this.environment = environment;
    this.serial = task -> serial.execute(() -> unlessClosed(task));
    this.calls = new ResolverCalls(groups, this::nameOf, environment.ticker(), this.serial);
    this.roundTask = environment.task("locks");
  }

  private void unlessClosed(Runnable task) {
    if (!closed) {
      task.run();
    }
  }

  private String nameOf(int group) {
    return layout.get().groups().stream()
        .filter(view -> view.id() == group)
        .map(GroupView::name)
        .findFirst()
        .orElse("group " + group);
  }

  /** Starts the periodic rounds. Must be called only once. */
  public void start() {
    environment.timer().after(ROUND_INTERVAL_NANOS, () -> serial.execute(this::nextRound));
  }

  private void nextRound() {
    start();
    var _ = roundTask.start(this::runRound);
  }

  private CompletableFuture<?> runRound() {
    Set<Integer> unfinished = node.groupsWithUnfinishedTransactions();
    if (!unfinished.isEmpty() && !statusInFlight) {
      CompletableFuture<NodeStatus> answer = node.statusOf(unfinished);
      statusInFlight = true;
      var _ =
          answer.whenComplete((status, failure) ->
              serial.execute(() -> {
                statusInFlight = false;
                if (failure == null) {
                  status.getReplicasList().forEach(this::examine);
                }
              }));
    }
    return calls
        .currentFailure()
        .map(problem -> CompletableFuture.failedFuture(new IOException(problem)))
        .orElseGet(() -> CompletableFuture.completedFuture(true));
  }

  private long abandonedAfterMillis() {
    return ABANDONED_AFTER_MILLIS
        + TimeUnit.NANOSECONDS.toMillis(COORDINATOR_ROUND_TRIPS * groups.wanRttNanos());
  }

  private void examine(ReplicaStatus replica) {
    boolean mayHaveWork =
        replica.getDecisions() > 0 || replica.getOldestLockMillis() >= abandonedAfterMillis();
    if (replica.getRole() == Role.ROLE_LEADER
        && mayHaveWork
        && groupsBeingListed.add(replica.getGroup())) {
      list(replica.getGroup(), ByteString.EMPTY);
    }
  }

  private void list(int group, ByteString from) {
    calls.listUnfinished(
        group,
        ListUnfinished.newBuilder()
            .setFrom(from)
            .setLimit(TxnLimits.MAX_CLEANUP_BATCH_SIZE)
            .setMinAgeMillis(abandonedAfterMillis()),
        answer -> {
          UnfinishedPage page = answer.orElse(UnfinishedPage.getDefaultInstance());
          if (page.getNext().isEmpty()) {
            groupsBeingListed.remove(group);
          } else {
            list(group, page.getNext());
          }
          finish(group, page);
        });
  }

  private void finish(int group, UnfinishedPage page) {
    Map<Attempt, List<SlotLock>> locks = new LinkedHashMap<>();
    for (Unfinished lock : page.getLocksList()) {
      locks.computeIfAbsent(lock.getAttempt(), _ -> new ArrayList<>()).addAll(lock.getLocksList());
    }
    locks.forEach((attempt, held) ->
        finishLocks(new Resolution(group, attempt, /* isDecision= */ false), held));
    for (Unfinished decision : page.getDecisionsList()) {
      finishDecision(
          new Resolution(group, decision.getAttempt(), /* isDecision= */ true),
          decision.getLocksList());
    }
  }

  private void finishLocks(Resolution resolution, List<SlotLock> held) {
    int primary = layout.get().slots().groupOf(resolution.attempt.getAnchorSlot());
    if (!calls.hasCapacity(primary)
        || !calls.hasCapacity(resolution.group)
        || !inProgress.add(resolution)) {
      return;
    }
    // The abort has no effect on a committed attempt, whose locks the response then lists.
    calls.send(
        primary,
        Command.newBuilder().setAbort(AbortAttempt.newBuilder().setAttempt(resolution.attempt)),
        answer -> {
          if (answer.isEmpty()) {
            inProgress.remove(resolution);
            return;
          }
          List<SlotLock> decided = answer.get().getLocksList();
          if (decided.isEmpty()) {
            node.onAborted();
          }
          calls.send(
              resolution.group,
              resolve(resolution, applyDecision(held, decided)),
              _ -> inProgress.remove(resolution));
        });
  }

  /**
   * Returns the held locks, each with the lock number that the commit decision lists for its slot.
   * An unlisted slot gets 0, which rolls its lock back.
   */
  private static List<SlotLock> applyDecision(List<SlotLock> held, List<SlotLock> decided) {
    Map<Integer, Long> numbers = new HashMap<>();
    decided.forEach(lock -> numbers.put(lock.getSlot(), lock.getNumber()));
    return held.stream()
        .map(lock -> lock.toBuilder().setNumber(numbers.getOrDefault(lock.getSlot(), 0L)).build())
        .toList();
  }

  private void finishDecision(Resolution resolution, List<SlotLock> decided) {
    SlotTable slots = layout.get().slots();
    SortedMap<Integer, List<SlotLock>> byOwner = new TreeMap<>();
    for (SlotLock lock : decided) {
      byOwner.computeIfAbsent(slots.groupOf(lock.getSlot()), _ -> new ArrayList<>()).add(lock);
    }
    if (!byOwner.keySet().stream().allMatch(calls::hasCapacity)
        || !calls.hasCapacity(resolution.group)
        || !inProgress.add(resolution)) {
      return;
    }
    Set<Integer> unanswered = new HashSet<>(byOwner.keySet());
    Set<Integer> unconfirmed = new HashSet<>(byOwner.keySet());
    byOwner.forEach((owner, locks) ->
        calls.send(
            owner,
            resolve(resolution, locks),
            answer -> {
              unanswered.remove(owner);
              if (answer.isPresent()) {
                unconfirmed.remove(owner);
              }
              if (unconfirmed.isEmpty()) {
                deleteDecision(resolution);
              } else if (unanswered.isEmpty()) {
                inProgress.remove(resolution);
              }
            }));
  }

  private Command.Builder resolve(Resolution resolution, List<SlotLock> locks) {
    Resolve.Builder resolve =
        Resolve.newBuilder().setAttempt(resolution.attempt).addAllLocks(locks);
    // Nothing paces a step that releases locks, so it is short unless round trips are long.
    if (resolution.attempt.getBallot() == TxnLimits.LARGE_BALLOT && groups.wanRttNanos() == 0) {
      resolve.setMaxRecords(TxnLimits.HEAVY_STEP_RECORDS);
    }
    return Command.newBuilder().setResolve(resolve);
  }

  private void deleteDecision(Resolution resolution) {
    calls.send(
        resolution.group,
        Command.newBuilder().setForget(Forget.newBuilder().addAttempts(resolution.attempt)),
        _ -> inProgress.remove(resolution));
  }

  @Override
  public void close() {
    closed = true;
    roundTask.close();
  }
}
