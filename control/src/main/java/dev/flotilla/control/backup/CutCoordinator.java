package dev.flotilla.control.backup;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.backup.LeaderAnswers.Leader;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.source.v1.Confirmation;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.CutGroup;
import dev.flotilla.proto.source.v1.HoldRequest;
import dev.flotilla.proto.source.v1.ReleaseReply;
import dev.flotilla.proto.source.v1.ReleaseRequest;
import dev.flotilla.proto.source.v1.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Takes consistent cuts for backups: one log position per group, all at the same instant. The
 * coordinator runs on the metadata group's leader. It owns no thread or clock, keeps no state that
 * a successor needs, and may safely run concurrently with another coordinator. Thread-safe.
 *
 * <ol start="0">
 *   <li>Query all nodes for the groups that they lead. If a group has no leader, fail without
 *       blocking any write.
 *   <li>Ask the leaders to hold (block) new writes. Each replies with the end of its log.
 *   <li>When all have replied, release the holds. At this instant, every log ends at its reported
 *       position.
 *   <li>Each leader confirms that its log had not grown, that it still leads, and that the reported
 *       entry is committed.
 *   <li>Read the cluster state again. A group is added once and removed once, so if the set of
 *       groups is the same as before the cut, it was also the same at the cut.
 * </ol>
 */
public final class CutCoordinator {
  /**
   * The minimum pause between cuts, as a multiple of the last hold's duration. Writes are thus
   * blocked for at most a fifth of the time.
   */
  private static final int PAUSE_FACTOR = 4;

  private final int metaGroup;
  private final CutCalls calls;
  private final StateStore store;

  private final RouterEnvironment environment;

  /** The timeout of holds, which grows when a hold expires, and shrinks after a fast cut. */
  private final HoldLimit holdTimeout = new HoldLimit();

  private final AtomicBoolean running = new AtomicBoolean();
  private volatile long notBeforeNanos;

  public CutCoordinator(
      int metaGroup, CutCalls calls, StateStore store, RouterEnvironment environment) {
    this.metaGroup = metaGroup;
    this.calls = calls;
    this.store = store;
    this.environment = environment;
    this.notBeforeNanos = environment.ticker().nanoTime();
  }

  /** Returns the timeout after which leaders will unblock writes without a release. */
  public int holdLimitMillis() {
    return holdTimeout.millis();
  }

  /**
   * Makes one attempt to take a cut.
   *
   * @param state any committed cluster state; at worst, a stale one makes the attempt fail
   * @return a future that fails with a {@link CutFailedException} or with the store's exception if
   *     no cut was taken
   */
  public CompletableFuture<Cut> take(ClusterState state) {
    if (!running.compareAndSet(false, true)) {
      return CompletableFuture.failedFuture(new CutFailedException("another cut is being taken"));
    }
    Attempt attempt = new Attempt(state);
    return pause()
        .thenCompose(_ -> attempt.requestHolds(new TreeSet<>(attempt.addresses.keySet()), 0))
        .thenCompose(attempt::hold)
        .thenCompose(cut -> store.read().thenApply(after -> requireSameGroups(cut, state, after)))
        .whenComplete((_, _) -> running.set(false));
  }

  private CompletableFuture<Boolean> pause() {
    long nanos = notBeforeNanos - environment.ticker().nanoTime();
    if (nanos <= 0) {
      return CompletableFuture.completedFuture(true);
    }
    CompletableFuture<Boolean> elapsed = new CompletableFuture<>();
    environment.timer().after(nanos, () -> elapsed.complete(true));
    return elapsed;
  }

  private static Cut requireSameGroups(Cut cut, ClusterState before, ClusterState after) {
    // The specs (desired states) also list removed groups, and so reveal one that came and went.
    if (!before.groups().keySet().equals(after.groups().keySet())
        || !before.groupSpecs().keySet().equals(after.groupSpecs().keySet())) {
      throw new CutFailedException("a group was added or removed during the cut");
    }
    return cut;
  }

  private final class Attempt {
    final SortedMap<Integer, GroupLayout> groups;
    final SortedMap<Integer, String> addresses;

    Attempt(ClusterState state) {
      groups = state.groups();
      addresses = state.addresses();
    }

    /**
     * Asks the nodes to block writes for at most {@code limitMillis}, and returns the leaders by
     * group id. A limit of 0 blocks no writes.
     */
    CompletableFuture<SortedMap<Integer, Leader>> requestHolds(
        SortedSet<Integer> nodes, int limitMillis) {
      HoldRequest request = HoldRequest.newBuilder().setLimitMillis(limitMillis).build();
      LeaderAnswers answers = new LeaderAnswers(groups.keySet(), nodes.size());
      for (int node : nodes) {
        var _ =
            calls.hold(node, address(node), request).thenAccept(held -> answers.add(node, held));
      }
      return answers.done;
    }

    CompletableFuture<Cut> hold(SortedMap<Integer, Leader> leaders) {
      requireAllLeaders(leaders);
      SortedSet<Integer> nodes = new TreeSet<>();
      leaders.values().forEach(leader -> nodes.add(leader.node()));
      int limitMillis = holdTimeout.millis();
      long startedNanos = environment.ticker().nanoTime();
      return requestHolds(nodes, limitMillis)
          .thenCompose(held -> {
            long nowNanos = environment.ticker().nanoTime();
            long roundNanos = nowNanos - startedNanos;
            long heldNanos = Math.min(roundNanos, TimeUnit.MILLISECONDS.toNanos(limitMillis));
            notBeforeNanos = nowNanos + PAUSE_FACTOR * heldNanos;
            return release(nodes, held)
                .thenApply(confirmed ->
                    buildCut(held, confirmed, TimeUnit.NANOSECONDS.toMillis(roundNanos)));
          });
    }

    /** Releases the holds, and returns the leaders' confirmations by group id. */
    CompletableFuture<SortedMap<Integer, Confirmation>> release(
        SortedSet<Integer> nodes, SortedMap<Integer, Leader> held) {
      List<CompletableFuture<Optional<ReleaseReply>>> replies = new ArrayList<>();
      for (int node : nodes) {
        ReleaseRequest.Builder request = ReleaseRequest.newBuilder();
        held.values().stream()
            .filter(leader -> leader.node() == node)
            .forEach(leader -> request.addConfirm(leader.end()));
        replies.add(calls.release(node, address(node), request.build()));
      }
      requireAllLeaders(held);
      return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
          .thenApply(_ -> {
            SortedMap<Integer, Confirmation> byGroup = new TreeMap<>();
            replies.stream()
                .flatMap(reply -> reply.join().stream())
                .flatMap(reply -> reply.getConfirmationsList().stream())
                .forEach(confirmation -> byGroup.put(confirmation.getGroup(), confirmation));
            return byGroup;
          });
    }

    Cut buildCut(
        SortedMap<Integer, Leader> held,
        SortedMap<Integer, Confirmation> confirmations,
        long roundMillis) {
      Cut.Builder cut = Cut.newBuilder();
      held.forEach((group, leader) -> {
        Confirmation answer = confirmations.getOrDefault(group, Confirmation.getDefaultInstance());
        requireConfirmed(group, answer.getVerdict(), roundMillis);
        cut.addGroups(position(leader, answer));
        if (group == metaGroup) {
          cut.setLabelMillis(answer.getGroupMillis());
        }
      });
      holdTimeout.onCutSucceeded(roundMillis);
      return cut.build();
    }

    void requireConfirmed(int group, Verdict verdict, long roundMillis) {
      String name = layout(group).getName();
      // The hold timed out before its release, so the leader accepted writes again.
      if (verdict == Verdict.VERDICT_LOG_GREW) {
        String reason = name + " released itself after " + holdTimeout.millis() + " ms";
        holdTimeout.onHoldExpired(roundMillis);
        throw new CutFailedException(reason);
      }
      if (verdict != Verdict.VERDICT_CONFIRMED) {
        throw new CutFailedException("the leader of " + name + " did not confirm that it leads");
      }
    }

    CutGroup position(Leader leader, Confirmation confirmation) {
      GroupLayout group = layout(leader.end().getGroup());
      CutGroup.Builder position =
          CutGroup.newBuilder()
              .setGroup(group.getId())
              .setName(group.getName())
              .setKind(group.getKind())
              .setIndex(leader.end().getIndex())
              .setTerm(leader.end().getTerm());
      if (confirmation.hasStateHash()) {
        position.setStateHash(confirmation.getStateHash());
      }
      return position.build();
    }

    void requireAllLeaders(SortedMap<Integer, Leader> leaders) {
      for (GroupLayout group : groups.values()) {
        if (!leaders.containsKey(group.getId())) {
          throw new CutFailedException(group.getName() + " has no leader that answers");
        }
      }
    }

    GroupLayout layout(int group) {
      return Objects.requireNonNull(groups.get(group));
    }

    String address(int node) {
      return Objects.requireNonNull(addresses.get(node));
    }
  }
}
