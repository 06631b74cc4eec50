package dev.flotilla.redis.memory;

import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.Holdings;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.MemoryPool.Evictable;
import dev.flotilla.memory.MemoryPool.Reservation;
import dev.flotilla.memory.TurnQueue;
import dev.flotilla.memory.TurnQueue.Turn;

/**
 * Books a Redis connection's commands and replies in the {@link MemoryPool}. They normally count
 * against the caller's share of {@link Account#REQUESTS}. When that is full:
 *
 * <ul>
 *   <li>A partly received command waits for a turn, because commands that waited for each other's
 *       memory would deadlock. A few small ones at a time continue in {@link Account#OVERDRAFT},
 *       and one large one in {@link Account#LARGE}.
 *   <li>A reply exists already, so it takes one of those two accounts. If neither has room, a read
 *       drops its reply and waits for a turn to run again. Other replies overdraw, and the pool
 *       closes the connections that have overdrawn the most.
 * </ul>
 */
public final class ConnectionMemory {
  private static final int SMALL_BYTES = KvRequest.SMALL_RESPONSE_BYTES;

  /** The largest command or MULTI that counts as small when it waits for a turn. */
  private static final int SMALL_INPUT_BYTES = 256 << 10;

  /** The part of a caller's share that large commands leave to its other requests. */
  private static final int HEADROOM_BYTES = 8 << 20;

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

  /**
   * The queues that a balancer's connections share: of small commands that continue although their
   * caller's share is full, and of reads that run again, for lack of memory for their reply.
   */
  public record Queues(MemoryPool pool, TurnQueue smallInputs, TurnQueue readRetries) {
    public Queues(MemoryPool pool) {
      this(
          pool,
          new TurnQueue((int) (pool.plan().limit(Account.OVERDRAFT) / 4 / SMALL_INPUT_BYTES)),
          new TurnQueue(1));
    }
  }

  /** The memory of the commands that have been received but not yet answered. */
  public long queuedBytes;

  private final Connection connection;
  private final Queues queues;
  private final MemoryPool pool;
  private final Reservation overdraft;
  private final Reservation largeInput;
  private final Reservation largeReplies;
  private final Turn smallTurn;
  private final Turn largeTurn;
  private final Turn retryTurn;
  private long droppedReplyBytes;

  /** Whether all reservations are empty, so that small commands need not visit them. */
  private boolean holdsNothing;

  public ConnectionMemory(
      Queues queues,
      Holdings holdings,
      String address,
      Connection connection,
      Evictable evictable) {
    this.connection = connection;
    this.queues = queues;
    this.pool = queues.pool;
    this.overdraft = holdings.add(pool.open(Account.OVERDRAFT, address).evictWith(evictable));
    this.largeInput = holdings.add(pool.open(Account.LARGE, address));
    this.largeReplies = holdings.add(pool.open(Account.LARGE, address));
    this.smallTurn = holdings.add(queues.smallInputs.newTurn());
    this.largeTurn = holdings.add(pool.largeTurns().newTurn());
    this.retryTurn = holdings.add(queues.readRetries.newTurn());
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

  private boolean hasLargeInput() {
    return unfinishedBytes() > SMALL_INPUT_BYTES;
  }

  private long bytesOutsideLarge() {
    return usedBytes() - largeInput.bytes() - largeReplies.bytes();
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
   * partly received command still grows, and a running one is copied when it is forwarded.
   */
  public boolean tryReserve() {
    long bytes = usedBytes() + connection.commandBytes() + queuedBytes;
    holdsNothing &= bytes <= SMALL_BYTES;
    // A value of about a megabyte may use half of the headroom, so as not to wait for larger ones.
    int headroom = bytes <= HEADROOM_BYTES / 2 ? HEADROOM_BYTES / 2 : HEADROOM_BYTES;
    return holdsNothing || tryResizeShare(bytes, hasLargeInput() ? headroom : 0);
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
    if (tryReserve()) {
      return true;
    }
    if (!needsTurn()) {
      return false;
    }
    if (!hasLargeInput() && !largeTurn.isHeld()) {
      return smallTurn.request();
    }
    return largeTurn.request() && largeInput.tryResize(inputBytes() + STEP_BYTES, 0);
  }

  /** Returns whether a read whose reply was dropped may run again. If not, joins a queue. */
  public boolean mayRetryRead() {
    return retryTurn.request() && largeReplies.available() >= droppedReplyBytes;
  }

  public void endReadRetry() {
    retryTurn.close();
  }

  /** Tries to reserve the reply that was just added. If it is kept anyway, it overdraws. */
  public boolean tryKeepReply(long bytes, boolean isRetryable) {
    resizeLarge();
    // The headroom is for smaller replies, and for the commands that have a turn.
    long headroom = pool.plan().limit(Account.OVERDRAFT) / (bytes > SMALL_INPUT_BYTES ? 4 : 8);
    if (tryReserve()
        || overdraft.tryResize(Math.max(0, unreservedBytes() - BUFFER_BYTES), headroom)) {
      return true;
    }
    droppedReplyBytes = bytes;
    return (!isRetryable || retryTurn.isHeld() || queues.readRetries.isUnused())
        && largeReplies.tryAdd(bytes);
  }

  /** Returns a counter that rises while those ahead of this connection make progress. */
  public long progressAhead(boolean retriesRead) {
    return retriesRead
        ? queues.readRetries.progress()
        : pool.largeTurns().progress() + (hasLargeInput() ? 0 : queues.smallInputs.progress());
  }

  /**
   * Signals progress to those who wait for this connection's turn, and returns whether there was
   * any. Waiting for memory that others will release counts too. Call it once per second.
   */
  public boolean reportProgress(boolean isActive, boolean awaitsMemory) {
    long heldByOthers =
        pool.usedBytes(Account.COMMANDS)
            + pool.usedBytes(Account.RANGES)
            + pool.usedBytes(Account.LARGE)
            - largeInput.bytes();
    boolean progresses = isActive || (awaitsMemory && heldByOthers > 0);
    if (progresses) {
      largeTurn.recordProgress();
      retryTurn.recordProgress();
    }

    if (smallTurn.isHeld() || largeTurn.isHeld()) {
      updateReservation(); // an idle connection gives up its turn once its share has room
    }
    return progresses;
  }

  public boolean blocksLargeRequests() {
    return largeTurn.isHeld() && pool.largeTurns().hasWaiters();
  }

  public boolean isOverdrawn() {
    return overdraft.bytes() > 0 || largeReplies.bytes() > 0;
  }

  private void resizeLarge() {
    long input = inputBytes();
    if (input <= SMALL_INPUT_BYTES) {
      largeTurn.close();
    }
    if (input == 0 || largeTurn.isHeld()) {
      smallTurn.close();
    }
    // The holder of a new turn reserves its input in mayReceive, once there is room.
    largeInput.resize(largeTurn.isHeld() && largeInput.bytes() > 0 ? input : 0);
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
      largeInput.resize(0);
      largeReplies.resize(0);
      smallTurn.close();
      largeTurn.close();
    } else {
      resizeLarge();
      if (bytesOutsideLarge() < usedBytes()) {
        var _ = tryResizeShare(bytesOutsideLarge(), 0);
      }
    }

    long unreserved = unreservedBytes();
    overdraft.resize(Math.max(0, unreserved - BUFFER_BYTES));
    connection.onReserved(largeInput.bytes(), Math.min(unreserved, BUFFER_BYTES));
  }
}
