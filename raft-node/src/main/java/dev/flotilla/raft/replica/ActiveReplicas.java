package dev.flotilla.raft.replica;

import java.util.BitSet;
import java.util.Collection;
import java.util.function.Consumer;

/**
 * The replicas that a pass of the node's event loop visits: those that have had an input, or whose
 * deadline has passed. So a pass costs no more on a node with many groups. A deadline changes only
 * through an input, so it is read once, after the pass. Confined to the event loop's thread.
 */
public final class ActiveReplicas {
  /** The number of replicas below which every pass visits all of them. */
  public static final int MIN_REPLICAS = 10;

  /** How often all replicas are visited, for work without a deadline, such as compaction. */
  private static final long VISIT_ALL_NANOS = 100_000_000L;

  /** All open replicas in group order, indexed by {@link Replica#position}. */
  private Replica[] all = {};

  private long[] deadlines = {};
  private final BitSet active = new BitSet();
  private final BitSet quiescent = new BitSet();
  private long visitedAllNanos;

  /** Rebuilds the set after a replica was opened or closed. */
  public void reset(Collection<Replica> replicas) {
    for (Replica replica : all) {
      replica.position = Replica.NO_POSITION;
    }
    all = replicas.toArray(Replica[]::new);
    deadlines = new long[all.length];
    for (int i = 0; i < all.length; i++) {
      all[i].position = i;
    }
    active.clear();
    quiescent.clear();
    addAll();
  }

  boolean hasManyReplicas() {
    return all.length >= MIN_REPLICAS;
  }

  void add(Replica replica) {
    if (replica.position != Replica.NO_POSITION) {
      active.set(replica.position);
    }
  }

  public void addAll() {
    active.set(0, all.length);
  }

  public void addDue(long nowNanos) {
    if (!hasManyReplicas() || nowNanos - visitedAllNanos >= VISIT_ALL_NANOS) {
      visitedAllNanos = nowNanos;
      addAll();
      return;
    }
    for (int i = 0; i < deadlines.length; i++) {
      if (deadlines[i] <= nowNanos) {
        active.set(i);
      }
    }
  }

  /** Visits the active replicas in group order. */
  public void forEach(Consumer<Replica> action) {
    for (int i = active.nextSetBit(0); i >= 0; i = active.nextSetBit(i + 1)) {
      action.accept(all[i]);
    }
  }

  /**
   * Ends a pass, and returns the earliest deadline of all replicas.
   *
   * @param durable whether the log is synced; if not, the replicas stay active so that they are
   *     notified of the sync
   */
  public long endPass(boolean durable) {
    for (int i = active.nextSetBit(0); i >= 0; i = active.nextSetBit(i + 1)) {
      deadlines[i] = all[i].nextDeadlineNanos();
      quiescent.set(i, all[i].isQuiescent());
    }
    if (durable) {
      active.clear();
    }
    long first = Long.MAX_VALUE;
    for (long deadline : deadlines) {
      first = Math.min(first, deadline);
    }
    return first;
  }

  /** Returns whether any replica had paused its heartbeats at the end of the last pass. */
  public boolean anyQuiescent() {
    return !quiescent.isEmpty();
  }
}
