package dev.flotilla.control.restart;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.control.v1.Restart;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * One operator's handle on the restart permit, a cluster-wide lease that allows one node at a time
 * to restart. Each method makes one attempt, blocks until the metadata group has responded, and may
 * be retried. Exceptions of the store are wrapped in a {@link
 * java.util.concurrent.CompletionException}.
 */
public final class RestartPermit {
  /** The interval at which a long-running holder renews the permit. */
  public static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(5);

  /**
   * How long an expired permit must be observed unchanged before it is taken over. This prevents a
   * process whose clock is ahead from taking the permit from a holder that still renews it.
   */
  static final long ABANDONED_AFTER_MILLIS = 3 * RENEWAL_INTERVAL.toMillis();

  /** Either the restart that now holds the permit, or the reasons for denial. */
  public record Answer(Optional<Restart> restart, List<String> obstacles) {
    static Answer denied(List<String> obstacles) {
      return new Answer(Optional.empty(), obstacles);
    }
  }

  private final StateStore store;
  private final Supplier<ClusterView> views;
  private final LongSupplier wallMillis;
  private final String holder;
  private final long token;
  private long seenRevision;
  private long seenSinceMillis;

  /**
   * Creates a handle.
   *
   * @param views polls the nodes again on each call
   * @param holder the operator's name, which is shown to other operators
   * @param token a random number that identifies this holder
   */
  public RestartPermit(
      StateStore store,
      Supplier<ClusterView> views,
      LongSupplier wallMillis,
      String holder,
      long token) {
    this.store = store;
    this.views = views;
    this.wallMillis = wallMillis;
    this.holder = holder;
    this.token = token;
  }

  /** Returns the restart that any operator has started and not ended. */
  public Optional<Restart> current() {
    return store.read().join().restart();
  }

  /**
   * Returns the reasons why the node must not stop now, or an empty list if it may. The permit is
   * not acquired.
   *
   * @param allowDowntime whether a group that is too small to spare a voter may be unavailable
   *     during the restart
   */
  public List<String> check(int node, boolean allowDowntime) {
    ClusterState state = store.read().join();
    return state
        .restart(wallMillis.getAsLong())
        .map(other -> List.of(describe(other, state)))
        .orElseGet(() -> new RestartRule(views.get()).obstacles(node, state, allowDowntime));
  }

  /** Acquires the permit if the node may stop now. It lasts for {@code validity} unless renewed. */
  public Answer tryAcquire(int node, boolean allowDowntime, Duration validity) {
    ClusterState state = store.read().join();
    Optional<Restart> other = state.restart().filter(restart -> !isOwn(restart));
    if (other.isPresent() && !isAbandoned(state)) {
      return Answer.denied(List.of(describe(other.get(), state)));
    }
    ClusterView view = views.get();
    List<String> obstacles = new RestartRule(view).obstacles(node, state, allowDowntime);
    if (!obstacles.isEmpty()) {
      return Answer.denied(obstacles);
    }
    NodeStatus process =
        view.node(node)
            .filter(ClusterView.Node::answers)
            .map(ClusterView.Node::status)
            .orElse(NodeStatus.getDefaultInstance());
    Restart restart =
        Restart.newBuilder()
            .setNode(node)
            .setHolder(holder)
            .setToken(token)
            .setStartedAtMillis(view.atMillis())
            .setExpiresAtMillis(wallMillis.getAsLong() + validity.toMillis())
            .setPid(process.getPid())
            .setUptimeMillis(process.getUptimeMillis())
            .build();
    // Fail if a group's desired state, such as a planned replica move, has changed since the
    // obstacles were computed.
    StateChange change = new StateChange(state).requireNoWrites(StateKeys.GROUP_SPECS);
    return store.commit(change.put(StateKeys.RESTART_PERMIT, restart)).join().isPresent()
        ? new Answer(Optional.of(restart), List.of())
        : Answer.denied(List.of("another change came between"));
  }

  private boolean isAbandoned(ClusterState state) {
    long now = wallMillis.getAsLong();
    if (state.revisionOf(StateKeys.RESTART_PERMIT) != seenRevision) {
      seenRevision = state.revisionOf(StateKeys.RESTART_PERMIT);
      seenSinceMillis = now;
    }
    // Given a time, restart() omits a permit that has expired by then.
    return state.restart(now).isEmpty() && now - seenSinceMillis >= ABANDONED_AFTER_MILLIS;
  }

  /** Extends the permit, or returns false if the given restart no longer holds it. */
  public boolean renew(Restart restart, Duration validity) {
    long expiry = wallMillis.getAsLong() + validity.toMillis();
    return replace(restart, stored -> stored.toBuilder().setExpiresAtMillis(expiry).build());
  }

  /** Releases the permit if the given restart still holds it. */
  public void release(Restart restart) {
    var _ = replace(restart, _ -> Restart.getDefaultInstance());
  }

  private boolean replace(Restart restart, Function<Restart, Restart> next) {
    // Only a renewal of the same restart can conflict, so a few attempts are enough.
    for (int attempt = 0; attempt < 5; attempt++) {
      ClusterState state = store.read().join();
      Restart stored = state.restart().orElse(Restart.getDefaultInstance());
      if (stored.getToken() != restart.getToken() || stored.getNode() != restart.getNode()) {
        return false;
      }
      StateChange change = new StateChange(state).put(StateKeys.RESTART_PERMIT, next.apply(stored));
      if (store.commit(change).join().isPresent()) {
        return true;
      }
    }
    throw new IllegalStateException("the permit to restart keeps changing");
  }

  private boolean isOwn(Restart restart) {
    return restart.getToken() == token;
  }

  private String describe(Restart other, ClusterState state) {
    var spec = state.nodes().get(other.getNode());
    long seconds = Math.ceilDiv(other.getExpiresAtMillis() - wallMillis.getAsLong(), 1_000);
    return "%s restarts %s (the permit %s)"
        .formatted(
            other.getHolder(),
            spec == null ? "node " + other.getNode() : spec.getName(),
            seconds > 0 ? "expires in " + seconds + " s" : "has expired");
  }
}
