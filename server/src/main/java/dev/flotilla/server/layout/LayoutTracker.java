package dev.flotilla.server.layout;

import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.server.config.ClusterConfig;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks a node's latest view of the cluster state. This class receives copies of the metadata
 * group's keys, ignores stale ones, persists the state in the {@link LayoutFile}, and notifies a
 * listener. It is thread-safe, and writes to disk on a dedicated thread.
 *
 * <p>A state is persisted before the node acts on it, so that a restart finds every group that the
 * node has opened. Only changes to the slot table or to a move are persisted lazily, because
 * waiting for the disk would prolong the outage of migrating slots. Losing such a change in a crash
 * is safe, because each group also stores which slots it owns.
 */
public final class LayoutTracker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LayoutTracker.class);
  private static final long DELAY_MILLIS = 1_000;

  /** The state, and its layout merged with the settings of the cluster's configuration file. */
  private record View(Optional<ClusterState> state, CurrentLayout layout) {}

  private final ClusterConfig file;
  private final Disk disk;
  private final ScheduledThreadPoolExecutor executor;
  private final AtomicReference<@Nullable MetaCopy> pendingCopy = new AtomicReference<>();
  private final PeriodicTask writeTask = Tasks.PROCESS.named("layout-file");
  private final PeriodicTask notifyTask = Tasks.PROCESS.named("layout");
  private volatile View view;

  // Confined to the executor's thread.
  private SortedMap<String, MetaCopy.Entry> written;
  private boolean writePending;
  private boolean hasReceivedState;

  public LayoutTracker(ClusterConfig file, String node, Disk disk, Optional<ClusterState> stored) {
    this.file = file;
    this.disk = disk;
    this.view =
        new View(
            stored,
            stored
                .map(state -> CurrentLayout.of(file, state))
                .orElseGet(() -> CurrentLayout.of(file)));
    this.written = stored.map(LayoutFile::entriesOf).orElseGet(TreeMap::new);
    this.executor =
        new ScheduledThreadPoolExecutor(
            1,
            Thread.ofVirtual().name(node + "-layout").factory(),
            new ThreadPoolExecutor.DiscardPolicy());
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /** Returns the latest state, or empty if the node has never read the metadata group. */
  public Optional<ClusterState> state() {
    return view.state();
  }

  public CurrentLayout current() {
    return view.layout();
  }

  /**
   * Returns a non-blocking consumer for copies of the metadata group's keys. The listener gets the
   * states in order, on this object's thread, and the newest again later if it throws.
   */
  public Consumer<MetaCopy> follow(StateStore store, Consumer<ClusterState> listener) {
    return copy -> {
      if (pendingCopy.getAndSet(copy) == null) {
        executor.execute(() -> processPendingCopy(store, listener));
      }
    };
  }

  private void processPendingCopy(StateStore store, Consumer<ClusterState> listener) {
    MetaCopy copy = pendingCopy.getAndSet(null);
    try {
      Optional<ClusterState> next = copy == null ? Optional.empty() : ClusterState.of(copy);
      if (next.isEmpty()) {
        return;
      }
      if (next.get().revision() >= state().map(ClusterState::revision).orElse(0L)) {
        adopt(next.get(), listener);
      } else if (!hasReceivedState) {
        readLinearizably(store, listener);
      }
    } catch (RuntimeException e) {
      LOG.error("event=layout-not-readable", e);
    }
  }

  /**
   * Fetches the state with a linearizable read, after receiving a copy that is older than the state
   * on disk. Such a copy comes from a lagging replica or from a metadata group that was
   * bootstrapped again, and the read gives the right state in both cases.
   */
  private void readLinearizably(StateStore store, Consumer<ClusterState> listener) {
    var _ =
        store
            .read()
            .whenCompleteAsync(
                (state, _) -> {
                  if (state == null && !hasReceivedState) {
                    schedule(() -> readLinearizably(store, listener));
                  } else if (state != null
                      && (!hasReceivedState
                          || state.revision() > state().orElseThrow().revision())) {
                    adopt(state, listener);
                  }
                },
                executor);
  }

  private void adopt(ClusterState state, Consumer<ClusterState> listener) {
    hasReceivedState = true;
    SortedMap<String, MetaCopy.Entry> entries = LayoutFile.entriesOf(state);
    boolean layoutUnchanged =
        state()
            .filter(last -> withoutMoves(last.rawEntries().entries()).equals(withoutMoves(entries)))
            .isPresent();
    view =
        new View(Optional.of(state), layoutUnchanged ? current() : CurrentLayout.of(file, state));
    if (!withoutTableAndMoves(entries).equals(withoutTableAndMoves(written))) {
      write();
    } else if (!entries.equals(written)) {
      writeLater();
    }
    notifyListener(listener);
  }

  private void notifyListener(Consumer<ClusterState> listener) {
    if (!notifyTask.run(() -> listener.accept(state().orElseThrow()))) {
      schedule(() -> notifyListener(listener));
    }
  }

  private static SortedMap<String, MetaCopy.Entry> withoutTableAndMoves(
      SortedMap<String, MetaCopy.Entry> entries) {
    SortedMap<String, MetaCopy.Entry> filtered = withoutMoves(entries);
    filtered.remove(StateKeys.SLOTS);
    return filtered;
  }

  private static SortedMap<String, MetaCopy.Entry> withoutMoves(
      SortedMap<String, MetaCopy.Entry> entries) {
    SortedMap<String, MetaCopy.Entry> filtered = new TreeMap<>(entries);
    filtered.keySet().removeIf(key -> key.startsWith(StateKeys.SLOT_MOVES));
    return filtered;
  }

  /**
   * Persists the state, or schedules a retry on failure. The node acts on the state even if the
   * write fails: the disk may be full, and the state may tell the node to delete a group, which
   * frees the space that the retry needs.
   */
  private void write() {
    ClusterState state = state().orElseThrow();
    if (writeTask.run(() -> LayoutFile.write(disk, state))) {
      written = LayoutFile.entriesOf(state);
    } else {
      writeLater();
    }
  }

  private void writeLater() {
    if (!writePending) {
      writePending = true;
      schedule(() -> {
        writePending = false;
        write();
      });
    }
  }

  private void schedule(Runnable task) {
    var _ = executor.schedule(task, DELAY_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Flushes any pending write and waits, because the node unlocks its data directory next. */
  @Override
  public void close() {
    executor.execute(() -> {
      if (writePending) {
        write();
      }
    });
    executor.shutdown();
    try {
      var _ = executor.awaitTermination(DELAY_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    writeTask.close();
    notifyTask.close();
  }
}
