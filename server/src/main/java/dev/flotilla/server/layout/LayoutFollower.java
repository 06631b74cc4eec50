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
 * A node's newest state of the cluster. It takes copies of {@code meta}, never goes back, keeps the
 * {@link LayoutFile}, and passes each state on. Thread-safe; the disk is written by a thread of its
 * own.
 *
 * <p>A state is on the disk before the node acts on it, so that a restart finds every group that
 * the node has opened. Only a change of the slot table or of a move is written later, because slots
 * are paused while it spreads, and the groups themselves know which slots they own.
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

  // Used by the thread only.
  private SortedMap<String, MetaCopy.Entry> written;
  private boolean writeIsDue;
  private boolean hasHeard;

  /**
   * @param stored what {@link LayoutFile#read} has found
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

  /** Empty until the node has seen {@code meta} for the first time. */
  public Optional<ClusterState> state() {
    return known.state();
  }

  public CurrentLayout current() {
    return known.layout();
  }

  /**
   * Returns the receiver of the copies of {@code meta}, which does not block.
   *
   * @param listener gets the states in order, on the follower's thread. If it throws, it gets the
   *     newest state again later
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
   * A copy that is older than the file comes from a replica that lags, or from a {@code meta} that
   * was founded again. A linearizable read is right in both cases.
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

  /** The node goes on without the file: deleting a group may be what makes room on its disk. */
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

  /** Writes what is due, and waits for it: the folder's lock is released next. */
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
