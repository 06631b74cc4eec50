package dev.flotilla.raft.apply;

import dev.flotilla.proto.task.NodeBudget;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFullException;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds, checksums, sends and receives snapshots on its own thread, so that neither the loop nor
 * the applier waits (H26). The only user of the groups' {@link SnapshotStore}s.
 *
 * <p>When no stored snapshot is new enough for a peer, the worker creates a staging folder, the
 * applier writes a checkpoint there, and the worker publishes and sends it.
 */
public final class SnapshotWorker implements SnapshotExchange.Listener {
  private static final Logger log = LoggerFactory.getLogger(SnapshotWorker.class);

  private record Publication(
      int group, StagedCheckpoint files, SnapshotMeta base, long stampMillis) {}

  private final Disk disk;
  private final ApplyEvent.Listener listener;
  private final SnapshotExchange exchange;
  private final ArrayDeque<Runnable> jobs = new ArrayDeque<>();

  /**
   * The checkpoints that are being checksummed, at most one for each group. They take turns with
   * the transfers, which would time out while a large one is read at once.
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
        new SnapshotExchange(self, disk, env.clock(), env.transport(), options, budget, this);
  }

  public SnapshotExchange exchange() {
    return exchange;
  }

  public void onWork(Runnable action) {
    wakeUp = action;
    exchange.onWork(action);
  }

  /** Finds or creates a snapshot at {@code minIndex} or later, for a peer. */
  public void find(int group, int peer, long term, long minIndex) {
    add(() -> sendOrStage(group, peer, term, minIndex));
  }

  public void publish(int group, String staging, SnapshotMeta base, long stampMillis) {
    add(() -> {
      try {
        advance(new Publication(group, new StagedCheckpoint(disk, staging), base, stampMillis));
      } catch (IOException e) {
        notStored(group, base, e);
      }
    });
  }

  /** Ends the group's work without a report. Must be called on this worker's thread. */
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
    add(() -> exchange.send(group, peer, term, snapshot));
  }

  public void discard(String staging) {
    add(() -> delete(staging));
  }

  /**
   * The log begins after {@code index}: no peer and no restart can continue from older snapshots.
   */
  public void compacted(int group, long index) {
    if (exchange.store(group).hasUnusedBefore(index)) {
      add(() -> prune(group, () -> exchange.store(group).pruneAllBefore(index)));
    }
  }

  /** The state machine has installed the snapshot at {@code index}: older ones can be deleted. */
  public void installed(int group, long index) {
    add(() -> prune(group, () -> exchange.store(group).pruneBefore(index)));
  }

  /** Runs file work on this worker's thread, after all earlier jobs. Any thread. */
  public void add(Runnable job) {
    synchronized (jobs) {
      jobs.add(job);
    }
    wakeUp.run();
  }

  /** Does queued work; returns the nanoseconds until the next call is due. */
  public long pass() {
    if (failed) {
      return Long.MAX_VALUE;
    }
    try {
      if (!publications.isEmpty()) {
        advance(publications.remove());
      }
      for (Runnable job = poll(); job != null; job = poll()) {
        job.run();
      }
      long waitNanos = exchange.pass();
      return publications.isEmpty() ? waitNanos : 0;
    } catch (UncheckedIOException e) {
      // After a disk failure nothing on the disk is retried (H32).
      failed = true;
      listener.onEvent(new ApplyEvent.StorageFailed("snapshots", 0, e));
      return Long.MAX_VALUE;
    }
  }

  private @Nullable Runnable poll() {
    synchronized (jobs) {
      return jobs.poll();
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
      listener.onEvent(new ApplyEvent.CheckpointWanted(group, peer, staging));
    } catch (IOException e) {
      throwIfDiskFailed(e);
      log.warn("group {}: no folder for a checkpoint", group, e);
      // Names the peer: it does not wait for a checkpoint yet, and the core must try again (H43).
      sent(group, peer, false, 0);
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
          store.publish(publication.files(), publication.base(), publication.stampMillis());
      listener.onEvent(new ApplyEvent.SnapshotPublished(group, snapshot));
    } catch (IOException e) {
      notStored(group, publication.base(), e);
      return;
    }
    prune(group, () -> store.prune(1));
  }

  private void notStored(int group, SnapshotMeta base, IOException failure) {
    throwIfDiskFailed(failure);
    log.warn("group {}: snapshot at {} not stored", group, base.index(), failure);
    listener.onEvent(new ApplyEvent.SnapshotFailed(group, "not stored: " + failure.getMessage()));
  }

  /** A full disk and a damaged snapshot are tolerated; any other failure stops the node. */
  private static void throwIfDiskFailed(IOException failure) {
    if (!(failure instanceof SnapshotDamagedException) && !DiskFullException.isCauseOf(failure)) {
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
      // The next snapshot deletes them.
      log.warn("group {}: old snapshots not deleted", group, e);
    }
  }

  /** Deletes an unused checkpoint, so that it does not fill the disk. */
  private void delete(String staging) {
    try {
      disk.deleteRecursively(staging);
    } catch (IOException e) {
      throwIfDiskFailed(e);
      // The store deletes remaining staging folders at the next start.
      log.warn("staging folder {} not deleted", staging, e);
    }
  }

  @Override
  public void received(int group, int from, long term, SnapshotMeta base) {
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
  public void sent(int group, int peer, boolean success, long index) {
    listener.onEvent(new ApplyEvent.SnapshotSent(group, peer, success, index));
  }
}
