package dev.flotilla.control.health;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.health.v1.HealthMark;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls every node's status once per interval, and keeps the health marks (the stored records of
 * which nodes are suspect, dead or degraded) up to date in the metadata group. The monitor runs on
 * that group's leader. Nodes are polled independently, so a slow node delays no other.
 *
 * <p>All methods, and all callbacks of the constructor's arguments, must run on one serial
 * executor. The monitor stops when its timer stops firing.
 */
public final class HealthMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(HealthMonitor.class);

  private final StateStore store;
  private final NodeCalls nodes;

  private final RouterEnvironment environment;

  private final PeriodicTask assessments;
  private final PeriodicTask polls;
  private final LongSupplier wallMillis;
  private final Function<ClusterState, HealthSettings> settings;
  private final Runnable onAssessed;

  private final HealthTracker tracker;

  private final Set<Integer> pollsInFlight = new TreeSet<>();

  private @Nullable ClusterState state;
  private boolean writing;

  /** {@code onAssessed} runs once per interval, after the view and the reports are refreshed. */
  public HealthMonitor(
      StateStore store,
      NodeCalls nodes,
      RouterEnvironment environment,
      LongSupplier wallMillis,
      Function<ClusterState, HealthSettings> settings,
      Runnable onAssessed) {
    this.store = store;
    this.nodes = nodes;
    this.environment = environment;
    this.assessments = environment.task("placement");
    this.polls = environment.task("health-poll");
    this.wallMillis = wallMillis;
    this.settings = settings;
    this.onAssessed = onAssessed;
    this.tracker = new HealthTracker(now());
  }

  /** Receives the newest cluster state. The first call starts the monitor. */
  public void update(ClusterState next) {
    boolean isFirst = state == null;
    state = next;
    if (isFirst) {
      tick();
    }
  }

  /**
   * Returns the health of all nodes. A node that has not yet responded to this monitor is suspect.
   * {@link #update} must have been called first.
   */
  public HealthView view() {
    return tracker.view(state(), settings.apply(state()));
  }

  /** Returns the latest status of each live node, which may be up to two seconds old. */
  public NodeReports reports() {
    return tracker.reports();
  }

  private void tick() {
    HealthSettings current = settings.apply(state());
    environment.timer().after(current.intervalNanos(), this::tick);
    // Most responses arrive within a fifth of the interval. Later ones count next time.
    environment.timer().after(current.intervalNanos() / 5, () -> assessments.run(this::assess));
    polls.run(() -> pollAll(current));
  }

  private void pollAll(HealthSettings current) {
    state()
        .addresses()
        .forEach((node, address) -> {
          if (pollsInFlight.add(node)) {
            var _ =
                nodes
                    .status(node, address)
                    .whenComplete((answer, _) -> {
                      pollsInFlight.remove(node);
                      if (answer != null) {
                        answer.ifPresent(status -> tracker.onStatus(status, now(), current));
                      }
                    });
          }
        });
  }

  private void assess() {
    ClusterState baseState = state();
    HealthSettings current = settings.apply(baseState);
    tracker.assess(baseState, now(), current);
    StateChange marks = tracker.healthMarkChange(baseState, wallMillis.getAsLong(), current);
    if (!marks.isEmpty() && !writing) {
      CompletableFuture<OptionalLong> commit = store.commit(marks);
      writing = true;
      var _ =
          commit.whenComplete((revision, _) -> {
            writing = false;
            if (revision != null && revision.isPresent()) {
              logChanges(baseState, marks.result());
            }
          });
    }
    onAssessed.run();
  }

  /**
   * Logs the changed marks. A bad performance score would make {@code state()} return "slow", which
   * no mark records, so a perfect score is passed.
   */
  private static void logChanges(ClusterState before, ClusterState after) {
    for (int node : after.addresses().keySet()) {
      HealthMark mark = comparableMark(after, node);
      if (!mark.equals(comparableMark(before, node))) {
        LOG.info(
            "event=node-health node={} state={} why=\"{}\"",
            after.nodes().containsKey(node) ? after.nodes().get(node).getName() : node,
            new NodeHealth(mark.getLiveness(), Score.PERFECT, mark).state(),
            mark.getReason());
      }
    }
  }

  /** Returns the node's mark without its rejoin time, whose changes are not logged. */
  private static HealthMark comparableMark(ClusterState state, int node) {
    HealthMark mark = state.healthMarks().getOrDefault(node, HealthMark.getDefaultInstance());
    return mark.toBuilder().clearBackSinceMillis().build();
  }

  private ClusterState state() {
    return Objects.requireNonNull(state);
  }

  private long now() {
    return environment.ticker().nanoTime();
  }
}
