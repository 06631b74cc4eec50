package dev.flotilla.memory;

import dev.flotilla.memory.MemoryPool.Reservation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The part of the pool that {@link Account#REQUESTS} cannot fill, which guarantees progress. One
 * request has it at a time, in the order of their asking, like a fair and reentrant lock.
 * Thread-safe.
 */
public final class Reserve {
  /** How long a client that sends nothing may keep others waiting for the reserve. */
  public static final long MAX_IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** The claims of each request. The first request has the reserve. Guarded by this. */
  private final SequencedMap<Object, List<Claim>> queue = new LinkedHashMap<>();

  private volatile boolean isHolderIdle;

  /** Returns the number of requests that have the reserve or wait for it. */
  public synchronized int requests() {
    return queue.size();
  }

  public synchronized boolean isHeldBy(Object request) {
    return !queue.isEmpty() && queue.firstEntry().getKey().equals(request);
  }

  /** Returns a claim of a request, whose memory in the reserve is booked in {@code memory}. */
  public Claim newClaim(Object request, Reservation memory) {
    return new Claim(request, memory.overtaking(true));
  }

  /** A request's way into the reserve. Only {@link #leave} and closing may be concurrent. */
  public final class Claim implements AutoCloseable {
    public final Reservation memory;
    private final Object request;

    /** Says whether the request got the reserve. It is null while this claim is not queued. */
    private volatile @Nullable CompletableFuture<Boolean> turn;

    private volatile boolean closed;

    private Claim(Object request, Reservation memory) {
      this.request = request;
      this.memory = memory;
    }

    public boolean isHeld() {
      CompletableFuture<Boolean> own = turn;
      return own != null && own.getNow(false);
    }

    /** Joins the queue unless it has already, and returns whether the request has the reserve. */
    public boolean tryAcquire() {
      return Objects.requireNonNullElseGet(turn, this::join).getNow(false);
    }

    private CompletableFuture<Boolean> join() {
      CompletableFuture<Boolean> own = new CompletableFuture<>();
      synchronized (Reserve.this) {
        turn = own;
        queue.computeIfAbsent(request, _ -> new ArrayList<>(1)).add(this);
        if (isHeldBy(request) && !closed) {
          own.complete(true);
        }
      }
      if (closed) {
        leave();
      }
      return own;
    }

    /**
     * Grows a reservation in a caller's share to a total, or moves it into the reserve if the
     * request's turn comes first. A request that holds nothing cannot deadlock, so it waits only
     * for its share, unless it is too large for that. The future is like that of {@link
     * Reservation#add}.
     *
     * @param headroom what must stay free in the share
     * @param reserveTotal the total that applies in the reserve
     */
    public CompletableFuture<Boolean> grow(
        Reservation share, long total, long headroom, long reserveTotal) {
      if (memory.bytes() > 0) {
        return memory.growTo(reserveTotal, 0);
      }
      CompletableFuture<Boolean> inShare = share.growTo(total, headroom);
      if (inShare.isDone() || share.canWaitFor(total + headroom)) {
        return inShare;
      }
      CompletableFuture<Boolean> granted = new CompletableFuture<>();
      CompletableFuture<Boolean> joined = join();
      var _ = inShare.thenRun(() -> joined.complete(false));
      var _ =
          granted.thenAccept(isGranted -> {
            if (!isGranted) {
              leave();
            }
          });
      var _ =
          joined.thenAccept(hasTurn -> {
            inShare.complete(false);
            if (hasTurn && !inShare.join()) {
              move(share, reserveTotal, granted);
            } else {
              leave();
              granted.complete(inShare.join());
            }
          });
      return granted;
    }

    private void move(Reservation share, long bytes, CompletableFuture<Boolean> granted) {
      CompletableFuture<Boolean> moved = memory.add(bytes);
      var _ = granted.thenRun(() -> moved.complete(false));
      var _ =
          moved.thenAccept(fits -> {
            if (fits) {
              share.resize(0);
            }
            granted.complete(fits);
          });
    }

    /** Tells those who wait whether the reserve's holder, if it is this request, does nothing. */
    public void setIdle(boolean isIdle) {
      synchronized (Reserve.this) {
        isHolderIdle = isHeld() ? isIdle : isHolderIdle;
      }
    }

    /** Returns whether this claim is queued, and the reserve's holder is not idle. */
    public boolean isAdvancing() {
      return turn != null && !isHolderIdle;
    }

    /** Gives up the reserve or the place in its queue. The request must not wait for more. */
    public void leave() {
      if (turn == null) {
        return;
      }
      CompletableFuture<Boolean> own;
      List<CompletableFuture<Boolean>> next = List.of();
      synchronized (Reserve.this) {
        own = turn;
        turn = null;
        boolean wasHeld = isHeldBy(request);
        queue.computeIfPresent(
            request, (_, claims) -> claims.remove(this) && claims.isEmpty() ? null : claims);
        if (wasHeld && !isHeldBy(request)) {
          isHolderIdle = false;
          next = queue.isEmpty() ? next : turnsOf(queue.firstEntry().getValue());
        }
      }
      // The callbacks run outside the lock, because they may call the reserve again.
      if (own != null) {
        own.complete(false);
      }
      next.forEach(waiter -> waiter.complete(true));
    }

    private static List<CompletableFuture<Boolean>> turnsOf(List<Claim> claims) {
      return claims.stream().map(claim -> Objects.requireNonNull(claim.turn)).toList();
    }

    @Override
    public void close() {
      closed = true;
      memory.close();
      leave();
    }
  }
}
