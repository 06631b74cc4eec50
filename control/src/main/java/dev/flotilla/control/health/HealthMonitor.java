package dev.flotilla.control.health;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.task.PeriodicTask;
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
 * The driver's part of health: asks every node for its report once per interval, and keeps the
 * marks in {@code meta} up to date. No node waits for another's answer.
 *
 * <p>All methods, and all callbacks of its ports, must run on one serial executor. It ends when its
 * timer no longer calls back.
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
  private final Set<Integer> asked = new TreeSet<>();

  private @Nullable ClusterState state;
  private boolean writing;

  /**
   * @param onAssessed called once per interval, when {@link #view} and {@link #reports} are new
   */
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

  /** Takes the newest state. The first one starts the monitor. */
  public void update(ClusterState next) {
    boolean isFirst = state == null;
    state = next;
    if (isFirst) {
      ask();
    }
  }

  /** A node that has not answered this driver yet is suspect. Needs an {@link #update} first. */
  public HealthView view() {
    return tracker.view(state(), settings.apply(state()));
  }

  /** The newest status of each node that is alive. It may be two seconds old. */
  public NodeReports reports() {
    return tracker.reports();
  }

  private void ask() {
    HealthSettings current = settings.apply(state());
    environment.timer().after(current.intervalNanos(), this::ask);
    // Most answers have arrived by then. A later one counts the next time.
    environment.timer().after(current.intervalNanos() / 5, () -> assessments.run(this::assess));
    polls.run(() -> askAll(current));
  }

  private void askAll(HealthSettings current) {
    state()
        .addresses()
        .forEach((node, address) -> {
          if (asked.add(node)) {
            var _ =
                nodes
                    .status(node, address)
                    .whenComplete((answer, _) -> {
                      asked.remove(node);
                      if (answer != null) {
                        answer.ifPresent(status -> tracker.answered(status, now(), current));
                      }
                    });
          }
        });
  }

  private void assess() {
    ClusterState basis = state();
    HealthSettings current = settings.apply(basis);
    tracker.assess(basis, now(), current);
    StateChange marks = tracker.marks(basis, wallMillis.getAsLong(), current);
    if (!marks.isEmpty() && !writing) {
      CompletableFuture<OptionalLong> commit = store.commit(marks);
      writing = true;
      var _ =
          commit.whenComplete((revision, _) -> {
            writing = false;
            if (revision != null && revision.isPresent()) {
              log(basis, marks.result());
            }
          });
    }
    onAssessed.run();
  }

  private static void log(ClusterState before, ClusterState after) {
    for (int node : after.addresses().keySet()) {
      HealthMark mark = stateIn(after, node);
      if (!mark.equals(stateIn(before, node))) {
        LOG.info(
            "event=node-health node={} state={} why=\"{}\"",
            after.nodes().containsKey(node) ? after.nodes().get(node).getName() : node,
            new NodeHealth(mark.getLiveness(), Score.PERFECT, mark).state(),
            mark.getReason());
      }
    }
  }

  private static HealthMark stateIn(ClusterState state, int node) {
    HealthMark mark = state.health().getOrDefault(node, HealthMark.getDefaultInstance());
    return mark.toBuilder().clearBackSinceMillis().build();
  }

  private ClusterState state() {
    return Objects.requireNonNull(state);
  }

  private long now() {
    return environment.ticker().nanoTime();
  }
}
