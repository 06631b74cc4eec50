package dev.flotilla.raft.apply;

import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.StorageError;
import dev.flotilla.raft.snapshot.SnapshotDamagedException;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import dev.flotilla.raft.snapshot.SnapshotStore;
import dev.flotilla.raft.snapshot.SnapshotStore.StoredSnapshot;
import dev.flotilla.raft.snapshot.StagedCheckpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds, checksums, sends and receives snapshots on a dedicated thread, so that neither the node's
 * event loop nor the state machines wait (hazard H26). This worker is the only user of the groups'
 * {@link SnapshotStore}s.
 *
 * <p>When no stored snapshot is new enough for a peer, the state machine writes a checkpoint into a
 * staging directory. The worker then publishes it (checksums it and stores it) and sends it.
 */
public final class SnapshotWorker implements SnapshotExchange.Listener {
  private static final Logger log = LoggerFactory.getLogger(SnapshotWorker.class);

  private record Publication(
      int group, StagedCheckpoint files, SnapshotMeta base, long timestampMillis) {}

  private final Disk disk;
  private final ApplyEvent.Listener listener;

  /** Runs the snapshot transfers to and from peers. */
  private final SnapshotExchange exchange;

  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();

  /**
   * The checkpoints that are being checksummed, at most one per group. Checksumming is interleaved
   * with the transfers, which would time out if a large checkpoint were read in one go.
   */
  private final ArrayDeque<Publication> publications = new ArrayDeque<>();

  private volatile Runnable wakeUp = () -> {};

  private boolean failed;

  public SnapshotWorker(
      int self,
      NodeEnvironment env,
      SnapshotExchange.Options options,
      NodeBudget budget,
      ApplyEvent.Listener listener) {
    this.disk = env.disk();
    this.listener = listener;
    this.exchange =
        new SnapshotExchange(
            self, disk, env.clock(), env.transport(), options, budget, env.memory(), this);
  }

  public SnapshotExchange exchange() {
    return exchange;
  }

  public void onWork(Runnable action) {
    wakeUp = action;
    exchange.onWork(action);
  }

  /** Finds or creates a snapshot at {@code minIndex} or later, and sends it to a peer. */
  public void requestSnapshot(int group, int peer, long term, long minIndex) {
    submit(() -> sendOrStage(group, peer, term, minIndex));
  }

  /** Finishes a checkpoint's files, and stores them as a snapshot. */
  public void publish(
      int group, String staging, Runnable finish, SnapshotMeta base, long timestampMillis) {
    submit(() -> {
      if (!tryFinish(group, finish)) {
        return;
      }
      try {
        advance(new Publication(group, new StagedCheckpoint(disk, staging), base, timestampMillis));
      } catch (IOException e) {
        onPublishFailed(group, base, e);
      }
    });
  }

  private boolean tryFinish(int group, Runnable finish) {
    try {
      finish.run();
      return true;
    } catch (RuntimeException e) {
      if (e instanceof CancellationException || StorageError.of(e).isTemporary()) {
        listener.onEvent(new ApplyEvent.SnapshotFailed(group, "not written: " + e.getMessage()));
      } else {
        int damaged = StorageError.of(e) == StorageError.DAMAGE ? group : 0;
        listener.onEvent(new ApplyEvent.StorageFailed("writing a checkpoint", damaged, e));
      }
      return false;
    }
  }

  /** Cancels the group's work without notifying the listener. Call it on this worker's thread. */
  public void unregister(int group) throws IOException {
    exchange.unregister(group);
    for (Publication publication : List.copyOf(publications)) {
      if (publication.group() == group) {
        publications.remove(publication);
        publication.files().close();
      }
    }
  }

  public void send(int group, int peer, long term, StoredSnapshot snapshot) {
    submit(() -> exchange.send(group, peer, term, snapshot));
  }

  public void discard(String staging) {
    submit(() -> delete(staging));
  }

  /**
   * Deletes all snapshots before {@code index}, up to which the log was compacted, even if none
   * remains. The entries after them are gone, so no peer or restart could continue from them.
   */
  public void onCompacted(int group, long index) {
    if (exchange.store(group).hasUnusedBefore(index)) {
      submit(() -> prune(group, () -> exchange.store(group).pruneAllBefore(index)));
    }
  }

  /** Deletes the snapshots before the installed one at {@code index}, but never the newest. */
  public void onInstalled(int group, long index) {
    submit(() -> prune(group, () -> exchange.store(group).pruneBefore(index)));
  }

  /** Runs a file operation on this worker's thread, after all earlier tasks. Thread-safe. */
  public void submit(Runnable task) {
    synchronized (tasks) {
      tasks.add(task);
    }
    wakeUp.run();
  }

  /** Runs queued work, and returns the nanoseconds until the next call is due. */
  public long pass() {
    if (failed) {
      return Long.MAX_VALUE;
    }
    try {
      if (!publications.isEmpty()) {
        advance(publications.remove());
      }
      for (Runnable task = poll(); task != null; task = poll()) {
        task.run();
      }
      long waitNanos = exchange.pass();
      return publications.isEmpty() ? waitNanos : 0;
    } catch (UncheckedIOException e) {
      // After a disk failure nothing on the disk is retried (hazard H32).
      failed = true;
      listener.onEvent(new ApplyEvent.StorageFailed("snapshots", 0, e));
      return Long.MAX_VALUE;
    }
  }

  private @Nullable Runnable poll() {
    synchronized (tasks) {
      return tasks.poll();
    }
  }

  private void sendOrStage(int group, int peer, long term, long minIndex) {
    Optional<StoredSnapshot> latest = exchange.store(group).latest();
    if (latest.isPresent() && latest.get().base().index() >= minIndex) {
      exchange.send(group, peer, term, latest.get());
      return;
    }
    try {
      String staging = exchange.store(group).newStagingDirectory();
      listener.onEvent(new ApplyEvent.CheckpointNeeded(group, peer, staging));
    } catch (IOException e) {
      throwIfDiskFailed(e);
      log.warn("group {}: no folder for a checkpoint", group, e);
      // Report a failed transfer to this peer, so that the leader tries again (hazard H43). A
      // SnapshotFailed event would fail only the transfers for which CheckpointNeeded was sent, and
      // this is not one of them.
      onSent(group, peer, /* success= */ false, 0);
    }
  }

  private void advance(Publication publication) {
    int group = publication.group();
    SnapshotStore store = exchange.store(group);
    try {
      if (!publication.files().advance()) {
        publications.add(publication);
        return;
      }
      StoredSnapshot snapshot =
          store.publish(publication.files(), publication.base(), publication.timestampMillis());
      listener.onEvent(new ApplyEvent.SnapshotPublished(group, snapshot));
    } catch (IOException e) {
      onPublishFailed(group, publication.base(), e);
      return;
    }
    // Keep only the newest snapshot.
    prune(group, () -> store.prune(1));
  }

  private void onPublishFailed(int group, SnapshotMeta base, IOException failure) {
    throwIfDiskFailed(failure);
    log.warn("group {}: snapshot at {} not stored", group, base.index(), failure);
    listener.onEvent(new ApplyEvent.SnapshotFailed(group, "not stored: " + failure.getMessage()));
  }

  /** Temporary errors and a damaged snapshot are tolerated; any other failure stops the node. */
  private static void throwIfDiskFailed(IOException failure) {
    if (!(failure instanceof SnapshotDamagedException) && !StorageError.of(failure).isTemporary()) {
      throw new UncheckedIOException(failure);
    }
  }

  private interface Pruning {
    void run() throws IOException;
  }

  private static void prune(int group, Pruning pruning) {
    try {
      pruning.run();
    } catch (IOException e) {
      throwIfDiskFailed(e);
      // The old snapshots are deleted when the next one is published.
      log.warn("group {}: old snapshots not deleted", group, e);
    }
  }

  /** Deletes an unused checkpoint, so that it does not fill the disk. */
  private void delete(String staging) {
    try {
      disk.deleteRecursively(staging);
    } catch (IOException e) {
      throwIfDiskFailed(e);
      // The store deletes remaining staging directories at the next start.
      log.warn("staging folder {} not deleted", staging, e);
    }
  }

  @Override
  public void onReceived(int group, int from, long term, SnapshotMeta base) {
    Optional<StoredSnapshot> latest = exchange.store(group).latest();
    if (latest.isEmpty() || latest.get().base().index() != base.index()) {
      // The store has a newer snapshot: this replica is ahead of what the sender assumed.
      log.info("group {}: received snapshot at {} is not the newest here", group, base.index());
      return;
    }
    listener.onEvent(
        new ApplyEvent.SnapshotReceived(group, from, term, base, latest.get().directory()));
  }

  @Override
  public void onSent(int group, int peer, boolean success, long index) {
    listener.onEvent(new ApplyEvent.SnapshotSent(group, peer, success, index));
  }
}
