package dev.flotilla.server.layout;

import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.task.PeriodicTask;
import dev.flotilla.proto.task.Tasks;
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
 * Tracks a node's latest view of the cluster state (groups, nodes and slots). This class receives
 * copies of the metadata group's keys, ignores stale ones, persists the state in the {@link
 * LayoutFile}, and notifies a listener. It is thread-safe, and writes to disk on a dedicated
 * thread.
 *
 * <p>A state is persisted before the node acts on it, so that a restart finds every group that the
 * node has opened. Only changes to the slot table or to a move (slot migration) are persisted
 * lazily, because the slots are unavailable while such a change propagates, and each group stores
 * which slots it owns anyway.
 */
public final class LayoutFollower implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LayoutFollower.class);
  private static final long LATER_MILLIS = 1_000;

  private record Known(Optional<ClusterState> state, CurrentLayout layout) {}

  private final ClusterConfig file;
  private final Disk disk;
  private final ScheduledThreadPoolExecutor thread;
  private final AtomicReference<@Nullable MetaCopy> waiting = new AtomicReference<>();
  private final PeriodicTask storing = Tasks.PROCESS.named("layout-file");
  private final PeriodicTask telling = Tasks.PROCESS.named("layout");
  private volatile Known known;

  // Confined to the executor's thread.
  private SortedMap<String, MetaCopy.Entry> written;
  private boolean writeIsDue;
  private boolean hasHeard;

  /**
   * Creates a tracker that starts from the state cached on disk.
   *
   * @param stored the result of {@link LayoutFile#read}
   */
  public LayoutFollower(ClusterConfig file, String node, Disk disk, Optional<ClusterState> stored) {
    this.file = file;
    this.disk = disk;
    this.known =
        new Known(
            stored,
            stored
                .map(state -> CurrentLayout.of(file, state))
                .orElseGet(() -> CurrentLayout.of(file)));
    this.written = stored.map(LayoutFile::entriesOf).orElseGet(TreeMap::new);
    this.thread =
        new ScheduledThreadPoolExecutor(
            1,
            Thread.ofVirtual().name(node + "-layout").factory(),
            new ThreadPoolExecutor.DiscardPolicy());
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /** Returns the latest state, or empty if the node has never read the metadata group. */
  public Optional<ClusterState> state() {
    return known.state();
  }

  public CurrentLayout current() {
    return known.layout();
  }

  /**
   * Returns a non-blocking consumer for copies of the metadata group's keys.
   *
   * @param listener receives the states in order, on this object's thread. If the listener throws,
   *     it is called again later with the newest state
   */
  public Consumer<MetaCopy> follow(StateStore store, Consumer<ClusterState> listener) {
    return copy -> {
      if (waiting.getAndSet(copy) == null) {
        thread.execute(() -> take(store, listener));
      }
    };
  }

  private void take(StateStore store, Consumer<ClusterState> listener) {
    MetaCopy copy = waiting.getAndSet(null);
    try {
      Optional<ClusterState> next = copy == null ? Optional.empty() : ClusterState.of(copy);
      if (next.isEmpty()) {
        return;
      }
      if (next.get().revision() >= state().map(ClusterState::revision).orElse(0L)) {
        adopt(next.get(), listener);
      } else if (!hasHeard) {
        confirm(store, listener);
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
  private void confirm(StateStore store, Consumer<ClusterState> listener) {
    var _ =
        store
            .read()
            .whenCompleteAsync(
                (state, _) -> {
                  if (state == null && !hasHeard) {
                    later(() -> confirm(store, listener));
                  } else if (state != null
                      && (!hasHeard || state.revision() > state().orElseThrow().revision())) {
                    adopt(state, listener);
                  }
                },
                thread);
  }

  private void adopt(ClusterState state, Consumer<ClusterState> listener) {
    hasHeard = true;
    SortedMap<String, MetaCopy.Entry> entries = LayoutFile.entriesOf(state);
    boolean same =
        state()
            .filter(last -> withoutMoves(last.copy().entries()).equals(withoutMoves(entries)))
            .isPresent();
    known = new Known(Optional.of(state), same ? current() : CurrentLayout.of(file, state));
    if (!withoutTableAndMoves(entries).equals(withoutTableAndMoves(written))) {
      write();
    } else if (!entries.equals(written)) {
      writeLater();
    }
    tell(listener);
  }

  private void tell(Consumer<ClusterState> listener) {
    if (!telling.run(() -> listener.accept(state().orElseThrow()))) {
      later(() -> tell(listener));
    }
  }

  private static SortedMap<String, MetaCopy.Entry> withoutTableAndMoves(
      SortedMap<String, MetaCopy.Entry> entries) {
    SortedMap<String, MetaCopy.Entry> rest = withoutMoves(entries);
    rest.remove(StateKeys.SLOTS);
    return rest;
  }

  private static SortedMap<String, MetaCopy.Entry> withoutMoves(
      SortedMap<String, MetaCopy.Entry> entries) {
    SortedMap<String, MetaCopy.Entry> rest = new TreeMap<>(entries);
    rest.keySet().removeIf(key -> key.startsWith(StateKeys.MOVES));
    return rest;
  }

  /**
   * Persists the state, or schedules a retry on failure. A failure does not block the node, because
   * acting on the state may delete a group and thereby free disk space.
   */
  private void write() {
    ClusterState state = state().orElseThrow();
    if (storing.run(() -> LayoutFile.write(disk, state))) {
      written = LayoutFile.entriesOf(state);
    } else {
      writeLater();
    }
  }

  private void writeLater() {
    if (!writeIsDue) {
      writeIsDue = true;
      later(() -> {
        writeIsDue = false;
        write();
      });
    }
  }

  private void later(Runnable task) {
    var _ = thread.schedule(task, LATER_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Flushes any pending write and waits for it, because the data directory is unlocked next. */
  @Override
  public void close() {
    thread.execute(() -> {
      if (writeIsDue) {
        write();
      }
    });
    thread.shutdown();
    try {
      var _ = thread.awaitTermination(LATER_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    storing.close();
    telling.close();
  }
}
