package dev.flotilla.memory;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** A fair, asynchronous semaphore whose waiters can see whether its holders make progress. */
public final class TurnQueue {
  private final int permits;
  private final AtomicLong progress = new AtomicLong();

  // Guarded by this.
  private final Set<Turn> holders = new HashSet<>();
  private final SequencedMap<Turn, CompletableFuture<Boolean>> waiters = new LinkedHashMap<>();

  public TurnQueue(int permits) {
    this.permits = permits;
  }

  /** Returns a counter that rises while the holders are active, and when a turn ends. */
  public long progress() {
    return progress.get();
  }

  public synchronized boolean isUnused() {
    return holders.isEmpty();
  }

  public synchronized boolean hasWaiters() {
    return !waiters.isEmpty();
  }

  public Turn newTurn() {
    return new Turn();
  }

  /** One party's place in the queue. Closing gives the place up; it may be taken again later. */
  public final class Turn implements AutoCloseable {
    private volatile boolean isQueued;
    private volatile boolean isHeld;

    public boolean isHeld() {
      return isHeld;
    }

    /** Joins the queue unless already in it, and returns whether it is this party's turn. */
    public boolean request() {
      return isHeld || await().getNow(false);
    }

    /** Joins the queue, and returns a future that is false if the place is given up first. */
    public CompletableFuture<Boolean> await() {
      synchronized (TurnQueue.this) {
        isQueued = true;
        isHeld = isHeld || (holders.size() < permits && holders.add(this));
        return isHeld
            ? CompletableFuture.completedFuture(true)
            : waiters.computeIfAbsent(this, turn -> new CompletableFuture<>());
      }
    }

    public void recordProgress() {
      if (isHeld) {
        progress.incrementAndGet();
      }
    }

    @Override
    public void close() {
      if (!isQueued) {
        return;
      }
      CompletableFuture<Boolean> abandoned;
      Map.Entry<Turn, CompletableFuture<Boolean>> next;
      synchronized (TurnQueue.this) {
        recordProgress();
        isQueued = false;
        isHeld = false;
        abandoned = waiters.remove(this);
        next = holders.remove(this) ? waiters.pollFirstEntry() : null;
        if (next != null) {
          holders.add(next.getKey());
          next.getKey().isHeld = true;
        }
      }
      if (abandoned != null) {
        abandoned.complete(false);
      }
      if (next != null) {
        next.getValue().complete(true);
      }
    }
  }
}
