package dev.flotilla.simulation.backup;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.LiveLayout;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.cache.CacheEvents;
import dev.flotilla.client.routing.cache.Lookup;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.Leadership;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Voter;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.workload.WriteChain.Write;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a balancer's read cache is invalidated when the balancer keeps running across
 * successive restores. The cache validates its records by roll calls: quorum checks that confirm
 * the leader and return the keys changed since a cursor. Each restored cluster has the same node,
 * term and cursors as the previous one, so the cache can detect the restore only by the unique
 * number that identifies each period of leadership.
 */
final class CacheRestoreCheck implements LiveLayout, NodeConnections, NodeConnections.NodeChannel {
  private static final GroupView.Leader LEADER = new GroupView.Leader(1, 1);

  private final Deque<Runnable> tasks = new ArrayDeque<>();
  private final RollCalls cache;
  private @Nullable Layout layout;
  private Map<Integer, StateMachine> groups = Map.of();
  private long restores;

  CacheRestoreCheck(World world) {
    // Delayed tasks never run, because every response is immediate and no time passes.
    RouterEnvironment.Timer timer =
        (delayNanos, task) -> {
          if (delayNanos == 0) {
            tasks.add(task);
          }
          return () -> {};
        };
    CacheEvents events =
        new CacheEvents() {
          @Override
          public void onGroupInvalidated() {
            // Record that the simulation has reached this situation.
            world.coverage().hit(CoverageMark.CACHE_EMPTIED_BY_RESTORE);
          }
        };
    // The cache's clock, timer and random generator. 26,200 is an arbitrary id that keeps the
    // generator independent of others.
    RouterEnvironment loop =
        new RouterEnvironment(() -> 0, timer, world.randomStream(26_200, /* sequence= */ 0));
    cache = new RollCalls(this, _ -> LEADER, new Liveness(() -> 0), this, loop, 1 << 20, events);
  }

  /**
   * Switches to a newly restored cluster, and checks that cached reads return its contents. Writes
   * to etcd's keys are skipped, because a separate group stores those and they are never cached.
   *
   * @param writes the numbered writes that a simulated client made to the original cluster
   * @param restored the numbers of the writes that the new cluster contains
   */
  void check(
      SlotTable slots, Map<Integer, StateMachine> machines, List<Write> writes, BitSet restored) {
    List<GroupView> views =
        slots.groups().stream()
            .map(id -> new GroupView(id, "g" + id, GroupKind.KV, List.of()))
            .toList();
    layout = new Layout(World.CLUSTER, slots, views, Levels.NEWEST);
    groups = machines;
    restores++;
    // A write counts as a mismatch until the cache returns the right result. A fallback (the cache
    // asks for an uncached read instead) therefore fails the check.
    BitSet mismatches = new BitSet();
    for (Write write : writes) {
      mismatches.set(write.number(), !write.isInEtcdKeyspace());
      var _ =
          write.isInEtcdKeyspace()
              || cache.read(
                  new Lookup(List.of(write.key()), true) {
                    @Override
                    protected void onFound() {
                      boolean isPresent = record(0).value().equals(write.value());
                      mismatches.set(write.number(), isPresent != restored.get(write.number()));
                    }

                    @Override
                    protected void onFallback() {}
                  });
    }
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
    if (!mismatches.isEmpty()) {
      throw new Violation(
          "a cache follows a restore", "it is wrong about the writes " + mismatches);
    }
  }

  @Override
  public void query(
      int group,
      ByteString query,
      ReadConsistency consistency,
      long minIndex,
      @Nullable BackgroundKind background,
      int timeoutMillis,
      Consumer<Reply> onReply) {
    StateMachine machine = Objects.requireNonNull(groups.get(group));
    // Reply as the group's only voter, whose incarnation (replica id) is the same after each
    // restore.
    Voter.Builder voter = Voter.newBuilder().setNode(LEADER.node()).setIncarnation(1);
    onReply.accept(
        Reply.newBuilder()
            .setOutcome(Outcome.OUTCOME_APPLIED)
            .setTerm(LEADER.term())
            .setLeadership(Leadership.newBuilder().setNumber(restores).addVoters(voter))
            .setGroupMillis(machine.clockMillis())
            .setResult(ByteString.copyFrom(machine.rollCall(query.toByteArray())))
            .build());
  }

  @Override
  public void command(
      int group,
      ByteString command,
      @Nullable BackgroundKind background,
      int timeoutMillis,
      Consumer<Reply> onReply) {
    throw new UnsupportedOperationException("a cache writes nothing");
  }

  /** Returns the restored cluster's groups and slot table. */
  @Override
  public Layout layout() {
    return Objects.requireNonNull(layout);
  }

  @Override
  public RouterEnvironment.Cancellable onChange(Consumer<Layout> listener) {
    throw new UnsupportedOperationException("a cache looks for itself");
  }

  @Override
  public NodeChannel to(int node) {
    return this;
  }

  @Override
  public void close() {}
}
