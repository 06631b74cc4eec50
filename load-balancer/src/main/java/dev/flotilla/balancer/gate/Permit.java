package dev.flotilla.balancer.gate;

import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Level;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.KvAnswer;
import dev.flotilla.client.routing.KvRequest;
import dev.flotilla.client.routing.MergingScan;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.range.KeyInterval;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A permit from the {@link Gate} for one operation at a time. It also tracks the memory reserved
 * for the request and response. Close it after writing the response.
 */
public final class Permit implements AutoCloseable {
  /** Data is in memory twice: as received and as forwarded. */
  static final int COPIES = 2;

  private static final int UNPACED_BYTES = 1 << 20;

  /** Memory limit for the watches of one caller: their keys plus a fixed overhead each. */
  private static final int MAX_WATCH_BYTES = 32 << 20;

  private final Gate gate;
  private final Caller caller;

  private Counted counted;
  private long receivedBytes;
  private long bulkBytes;

  // Guarded by this: a caller may disconnect while its operation still waits for memory.
  private long reservedBytes;
  private long watchBytes;
  private boolean closed;

  /** The limit that this permit counts against. */
  enum Counted {
    OPERATION,
    WAITING,
    /** No limit, for example because a parent permit is already counted. */
    NOTHING
  }

  Permit(Gate gate, Caller caller, Counted counted) {
    this.gate = gate;
    this.caller = caller;
    this.counted = counted;
  }

  /** A child permit that is counted as part of this batch, for one operation at a time. */
  public Permit sequentialChild() {
    return new Permit(gate, caller, Counted.NOTHING);
  }

  /** A permit for another concurrent operation of this batch; null when too many are in flight. */
  public @Nullable Permit tryConcurrentChild() {
    return gate.enterBatch(caller);
  }

  /**
   * Moves this permit from the operation limit to the limit for long-lived calls, such as watches
   * and lock waits.
   *
   * @return false when too many calls wait; the permit then still counts as an operation
   */
  public boolean becomeWaiting() {
    if (!gate.enterWaiting(caller)) {
      return false;
    }
    leave();
    counted = Counted.WAITING;
    return true;
  }

  /**
   * Counts bytes of the request as they arrive.
   *
   * @return false when there is no memory for them
   */
  public boolean receive(int bytes) {
    receivedBytes += bytes;
    long needed = receivedBytes <= Gate.SMALL_BYTES ? 0 : COPIES * receivedBytes;
    long missing = needed - reservedBytes();
    return missing <= 0 || (gate.memory.tryReserve(caller.usage, missing) && keep(missing));
  }

  private synchronized long reservedBytes() {
    return reservedBytes;
  }

  /** Records a reservation. If the permit is already closed, releases it and returns false. */
  private boolean keep(long bytes) {
    synchronized (this) {
      if (!closed) {
        reservedBytes += bytes;
        return true;
      }
    }
    gate.memory.release(caller.usage, bytes);
    return false;
  }

  /**
   * Executes an operation. A large value is left out of the answer. The future never completes
   * exceptionally.
   */
  public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    KvAnswer.Failed refused = decide(request);
    return refused == null
        ? gate.service.execute(request, options)
        : CompletableFuture.completedFuture(refused);
  }

  private KvAnswer.@Nullable Failed decide(KvRequest request) {
    KvAnswer.Failed refused = gate.check(request);
    return refused == null ? gate.authorise(caller, request) : refused;
  }

  /** Lists keys. The answer is {@link KvAnswer.Keys}, or a failure. */
  public CompletableFuture<KvAnswer> list(
      MergingScan walk, KvRequest.Scan scan, CallOptions options) {
    KvAnswer.Failed refused = decide(scan);
    return refused == null ? walk.page(scan, options) : CompletableFuture.completedFuture(refused);
  }

  /** Authorises a keyspace request. Returns the refusal, or null if allowed. */
  public KvAnswer.@Nullable Failed decide(MvccRequest request) {
    return gate.authorise(caller, request);
  }

  /** Authorises a new watch. Returns the refusal, or null if allowed. */
  public KvAnswer.@Nullable Failed decideWatch(KeyInterval keys) {
    return gate.authoriseWatch(caller, keys);
  }

  /** Reserves memory for a watch until release or close; false when over the caller's limit. */
  public synchronized boolean holdWatch(long bytes) {
    if (closed) {
      return false;
    }
    watchBytes += bytes;
    if (caller.usage.watchBytes.addAndGet(bytes) > MAX_WATCH_BYTES) {
      releaseWatch(bytes);
      return false;
    }
    return true;
  }

  public synchronized void releaseWatch(long bytes) {
    if (!closed) {
      watchBytes -= bytes;
      caller.usage.watchBytes.addAndGet(-bytes);
    }
  }

  /** False once the user is removed, or the credential is revoked or expired. */
  public boolean isUser() {
    return gate.permits(caller, Level.USER);
  }

  /**
   * Whether the caller may read the whole interval. Watches must check before each event, because
   * permissions can be revoked.
   */
  public boolean mayRead(KeyInterval keys) {
    AccessRules rules = gate.access().rules();
    return rules.isOpen() || caller.permissions(rules).mayRead(keys);
  }

  /** As {@link #mayRead}. */
  public boolean mayWrite(KeyInterval keys) {
    AccessRules rules = gate.access().rules();
    return rules.isOpen() || caller.permissions(rules).mayWrite(keys);
  }

  /** Reads a value of any size. Waits for memory if the value is large. */
  public CompletableFuture<KvAnswer> read(KvRequest.Get get, CallOptions options) {
    KvAnswer.Failed refused = decide(get);
    return refused == null
        ? gate.values.read(get, options, this::reserve)
        : CompletableFuture.completedFuture(refused);
  }

  /**
   * Reads a value that {@link #execute} found too large for its answer.
   *
   * @param seen the answer that lacks the value
   */
  public CompletableFuture<KvAnswer> readLarge(
      KvRequest.Get get, KvAnswer.Found seen, CallOptions options) {
    return gate.values.readLarge(get, seen, options, this::reserve);
  }

  /**
   * Throttles a batch's next large value. The first MiB of a batch never waits. Call it on the
   * permit of the batch, from its own thread.
   */
  public void throttleBulk(int bytes) throws InterruptedException {
    bulkBytes += bytes;
    if (bulkBytes > UNPACED_BYTES) {
      TimeUnit.NANOSECONDS.sleep(gate.pacer.delayNanos(caller.usage, bytes));
    }
  }

  public Caller caller() {
    return caller;
  }

  public AuditTrail audit() {
    return gate.audit();
  }

  /** The largest response that fits the caller's memory quota. */
  public long maxAnswerBytes() {
    return gate.memory.maxCallerBytes() / COPIES;
  }

  /**
   * Waits for memory until the timeout.
   *
   * @return whether the memory was reserved; false once the permit is closed
   */
  public CompletableFuture<Boolean> reserve(int bytes, long timeoutNanos) {
    long needed = (long) COPIES * bytes;
    return gate.memory
        .reserve(caller.usage, needed)
        .completeOnTimeout(false, timeoutNanos, TimeUnit.NANOSECONDS)
        .thenApply(reserved -> reserved && keep(needed));
  }

  @Override
  public void close() {
    long bytes;
    synchronized (this) {
      releaseWatch(watchBytes);
      closed = true;
      bytes = reservedBytes;
      reservedBytes = 0;
    }
    if (bytes > 0) {
      gate.memory.release(caller.usage, bytes);
    }
    leave();
  }

  private void leave() {
    switch (counted) {
      case OPERATION -> gate.end(caller);
      case WAITING -> gate.leaveWaiting(caller);
      case NOTHING -> {}
    }
    counted = Counted.NOTHING;
  }
}
