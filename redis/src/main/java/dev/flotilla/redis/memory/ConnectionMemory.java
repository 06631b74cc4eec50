package dev.flotilla.redis.memory;

import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.Holdings;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.MemoryPool.Evictable;
import dev.flotilla.memory.MemoryPool.Reservation;
import dev.flotilla.memory.Reserve;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Books a Redis connection's commands and replies in the {@link MemoryPool}. They normally count
 * against the caller's share of {@link Account#REQUESTS}. When that is full:
 *
 * <ul>
 *   <li>A partly received command or MULTI queues for the {@link Reserve}.
 *   <li>A reply exists already, so it takes {@link Account#OVERDRAFT} or {@link Account#LARGE}. If
 *       neither has room, a read drops its reply and queues for the reserve to run again. Other
 *       replies overdraw, and the pool closes the connections that have overdrawn the most.
 * </ul>
 */
public final class ConnectionMemory {
  private static final int SMALL_BYTES = KvRequest.SMALL_RESPONSE_BYTES;

  /** The largest command or MULTI that may use the headroom of its caller's share. */
  private static final int SMALL_INPUT_BYTES = 256 << 10;

  /** The unit of reservations, which lets most commands avoid the pool's lock. */
  private static final int STEP_BYTES = 16 << 10;

  /** What a connection can have received before it must wait. That is no overdraft. */
  private static final int BUFFER_BYTES = 3 * SMALL_BYTES;

  /** What a connection holds, in estimated bytes of heap. */
  public interface Connection {
    /** Returns the undecoded input beyond the usual read-ahead. */
    long backlogBytes();

    /** Returns the command that is partly received, or not submitted yet. */
    long commandBytes();

    /** Returns what the partly received argument still lacks. */
    long announcedBytes();

    /** Returns the open MULTI and the watched keys. */
    long retainedBytes();

    /** Returns the unsent replies that no other connection shares. */
    long replyBytes();

    /** Returns its reservation in its current caller's share. */
    Reservation share();

    /**
     * Reports the result of {@link #updateReservation}. The {@code smallBytes} are too few for a
     * reservation of their own.
     */
    void onReserved(long largeInputBytes, long smallBytes);
  }

  /** The memory of the commands that have been received but not yet answered. */
  public long queuedBytes;

  private final Connection connection;
  private final MemoryPool pool;
  private final Reservation overdraft;
  private final Reservation largeReplies;
  private final Reserve.Claim input;
  private final Reserve.Claim retry;
  private long droppedReplyBytes;
  private long seenRequestBytes;

  /** The wait of the reserve's holder for room for its dropped reply, or null. */
  private @Nullable CompletableFuture<Boolean> replyRoom;

  /** Whether all reservations are empty, so that small commands need not visit them. */
  private boolean holdsNothing;

  /** {@code owner} identifies the connection and its jobs in the {@link Reserve}. */
  public ConnectionMemory(
      MemoryPool pool,
      Object owner,
      Holdings holdings,
      String address,
      Connection connection,
      Evictable evictable) {
    this.connection = connection;
    this.pool = pool;
    this.overdraft = holdings.add(pool.open(Account.OVERDRAFT, address).evictWith(evictable));
    this.largeReplies = holdings.add(pool.open(Account.LARGE, address));
    this.input = holdings.add(pool.reserve().newClaim(owner, pool.open(Account.LARGE, address)));
    this.retry = holdings.add(pool.reserve().newClaim(owner, pool.open(Account.LARGE, address)));
  }

  /** Returns the memory of undecoded input, unanswered commands, and replies of its own. */
  public long usedBytes() {
    return connection.backlogBytes() + inputBytes() + connection.replyBytes();
  }

  private long inputBytes() {
    return unfinishedBytes() + queuedBytes;
  }

  /** Returns the memory of the incomplete command and MULTI, which only more input releases. */
  private long unfinishedBytes() {
    return connection.commandBytes() + connection.retainedBytes();
  }

  private long bytesOutsideLarge() {
    return usedBytes() - input.memory.bytes() - largeReplies.bytes();
  }

  private long unreservedBytes() {
    return Math.max(0, bytesOutsideLarge() - connection.share().bytes());
  }

  private boolean tryResizeShare(long bytes, long headroom) {
    long steps = Math.ceilDiv(Math.max(0, bytes - SMALL_BYTES), STEP_BYTES);
    return connection.share().tryResize(steps * STEP_BYTES, headroom);
  }

  /**
   * Tries to reserve the memory in use in the caller's share. Commands count twice, because a
   * partly received command still grows, and a running one is copied when it is forwarded. A small
   * command reserves its announced rest at once, so that it need not wait while it holds memory.
   */
  public boolean tryReserve() {
    long bytes = usedBytes() + connection.commandBytes() + queuedBytes;
    holdsNothing &= bytes <= SMALL_BYTES;
    if (holdsNothing) {
      return true;
    }
    long rest = bytes > SMALL_BYTES ? connection.announcedBytes() : 0;
    if (unfinishedBytes() + rest <= SMALL_INPUT_BYTES) {
      return tryResizeShare(bytes + 2 * rest, 0);
    }
    // A value of about a megabyte may use half of the headroom, so as not to wait for larger ones.
    long headroom = MemoryPlan.HEADROOM_BYTES;
    return tryResizeShare(bytes, bytes <= headroom / 2 ? headroom / 2 : headroom);
  }

  /**
   * Returns whether most of the connection's memory belongs to an incomplete command or MULTI, so
   * that waiting for replies to be sent would release too little. Some unread replies are
   * tolerated, because a client may write a whole MULTI before it reads the first QUEUED.
   */
  public boolean needsTurn() {
    return queuedBytes + connection.replyBytes() <= unfinishedBytes() / 3;
  }

  /** Returns whether more of a command or MULTI may be received. If not, joins a queue. */
  public boolean mayReceive() {
    return tryReserve()
        || (needsTurn()
            && input.tryAcquire()
            && input.memory.tryResize(inputBytes() + STEP_BYTES, 0));
  }

  /** Releases an answered command. A pipeline gives up the reserve between its commands. */
  public void onAnswered(long commandBytes) {
    queuedBytes -= commandBytes;
    if (input.isHeld()
        && queuedBytes == 0
        && connection.retainedBytes() <= SMALL_BYTES
        && unfinishedBytes() <= SMALL_INPUT_BYTES) {
      leaveReserve();
    }
  }

  private void leaveReserve() {
    input.memory.resize(0);
    input.leave();
  }

  /** Returns whether a read whose reply was dropped may run again. If not, joins a queue. */
  public boolean mayRetryRead() {
    if (replyRoom == null && retry.tryAcquire()) {
      replyRoom = retry.memory.add(droppedReplyBytes);
    }
    if (replyRoom == null || !replyRoom.getNow(false)) {
      return false;
    }
    retry.memory.resize(0); // the read needs that room to build its reply
    return true;
  }

  public void endReadRetry() {
    if (replyRoom != null) {
      replyRoom.complete(false);
      replyRoom = null;
      retry.memory.resize(0);
    }
    retry.leave();
  }

  /** Tries to reserve the reply that was just added. If it is kept anyway, it overdraws. */
  public boolean tryKeepReply(long bytes, boolean isRetryable) {
    resizeLarge();
    // The headroom is for smaller replies.
    long headroom = pool.plan().limit(Account.OVERDRAFT) / (bytes > SMALL_INPUT_BYTES ? 4 : 8);
    if (tryReserve()
        || overdraft.tryResize(Math.max(0, unreservedBytes() - BUFFER_BYTES), headroom)) {
      return true;
    }
    droppedReplyBytes = bytes;
    return largeReplies.overtaking(!isRetryable || retry.isHeld()).tryAdd(bytes);
  }

  /** Returns whether the reserve's holder or other requests have progressed since the last call. */
  public boolean isAdvancing() {
    long before = seenRequestBytes;
    seenRequestBytes = pool.usedBytes(Account.REQUESTS);
    return input.isAdvancing() || retry.isAdvancing() || seenRequestBytes != before;
  }

  /**
   * Tells those who wait for the reserve whether this connection makes progress, and returns that.
   * Waiting for memory that others will release counts too. Call it once per second.
   */
  public boolean reportProgress(boolean isActive, boolean awaitsMemory) {
    boolean progresses = isActive || (awaitsMemory && pool.runningBytes() > input.memory.bytes());
    if (input.isHeld() || retry.isHeld()) {
      (input.isHeld() ? input : retry).setIdle(!progresses);
      updateReservation(); // an idle connection gives up the reserve once its share has room
    }
    return progresses;
  }

  public boolean blocksLargeRequests() {
    return input.isHeld() && pool.reserve().requests() > 1;
  }

  public boolean isOverdrawn() {
    return overdraft.bytes() > 0 || largeReplies.bytes() > 0;
  }

  private void resizeLarge() {
    if (inputBytes() == 0) {
      leaveReserve();
    } else if (input.memory.bytes() > 0) {
      input.memory.resize(inputBytes());
    }
    long replies = Math.min(largeReplies.bytes(), connection.replyBytes());
    largeReplies.resize(replies > SMALL_BYTES ? replies : 0);
  }

  /** Adjusts the reservations to the current use. An excess may close this or other connections. */
  public void updateReservation() {
    boolean fits = tryReserve();
    if (holdsNothing) {
      connection.onReserved(0, usedBytes());
      return;
    }
    if (fits) {
      holdsNothing = connection.share().bytes() == 0;
      largeReplies.resize(0);
      leaveReserve();
    } else {
      resizeLarge();
      if (bytesOutsideLarge() < usedBytes()) {
        var _ = tryResizeShare(bytesOutsideLarge(), 0);
      }
    }

    long unreserved = unreservedBytes();
    overdraft.resize(Math.max(0, unreserved - BUFFER_BYTES));
    connection.onReserved(input.memory.bytes(), Math.min(unreserved, BUFFER_BYTES));
  }
}
