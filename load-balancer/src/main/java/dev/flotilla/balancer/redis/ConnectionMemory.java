package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.net.Network;

/** Reserves a connection's memory with admission control, and tracks use beyond that. */
final class ConnectionMemory {
  /** What large commands leave of their caller's share, for small ones and for other protocols. */
  private static final int HEADROOM_BYTES = 8 << 20;

  /** The memory of the commands in the session's queue. */
  long unansweredBytes;

  private final RedisClient client;
  private final GateShare share;
  private final SpareMemory spare;
  private final CommandReader reader;
  private final MemoryLoans.Loan smallInput;
  private final MemoryLoans.Loan largeInput;
  private final MemoryLoans.Loan largeReply;
  private final MemoryLoans.Loan repeatedRead;
  private long overdraftBytes;
  private long receivedAtLastCheck;

  ConnectionMemory(RedisClient client, GateShare share, SpareMemory spare, CommandReader reader) {
    this.client = client;
    this.share = share;
    this.spare = spare;
    this.reader = reader;
    this.smallInput = spare.smallInputs.newLoan();
    this.largeInput = spare.largeInput.newLoan();
    this.largeReply = spare.largeReply.newLoan();
    this.repeatedRead = spare.repeatedRead.newLoan();
  }

  long usedBytes() {
    return reader.backlogBytes() + inputBytes() + client.connection.unreadBytes();
  }

  private long inputBytes() {
    return unfinishedBytes() + unansweredBytes;
  }

  /** The memory that only further input can free. */
  private long unfinishedBytes() {
    return reader.commandBytes() + client.session.keptBytes();
  }

  private long unlentBytes() {
    return usedBytes() - smallInput.bytes() - largeInput.bytes() - largeReply.bytes();
  }

  private boolean hasLargeInput() {
    return unfinishedBytes() > SpareMemory.SMALL_LOAN_BYTES;
  }

  /** Commands count twice: one that is arriving grows, and one that is running is forwarded. */
  boolean tryHold() {
    long bytes = usedBytes() + reader.commandBytes() + unansweredBytes;
    // A value of a megabyte may take half of the headroom, so that it waits for no large job.
    int headroom = bytes <= HEADROOM_BYTES / 2 ? HEADROOM_BYTES / 2 : HEADROOM_BYTES;
    return share.tryHold(bytes, hasLargeInput() ? headroom : 0);
  }

  /**
   * Whether waiting for the connection's own replies would free little. A client may write a whole
   * MULTI before it reads the first QUEUED.
   */
  boolean needsLoan() {
    return unansweredBytes + client.connection.unreadBytes() <= unfinishedBytes() / 3;
  }

  /**
   * Whether the connection may finish a command or MULTI without a memory reservation.
   *
   * @param inTurn whether all connections that have waited longer have just been retried
   */
  boolean mayBorrow(boolean inTurn) {
    if (!needsLoan()) {
      return false;
    }
    if (largeInput.isHeld()) {
      return !isLargeInputPaused();
    }
    MemoryLoans.Loan loan = hasLargeInput() ? largeInput : smallInput;
    return loan.isHeld() || (inTurn && loan.tryAcquire());
  }

  /** Whether a read whose reply was dropped may run again. */
  boolean mayRepeatRead(boolean inTurn) {
    return (repeatedRead.isHeld() || (inTurn && repeatedRead.tryAcquire()))
        && spare.largeReply.lentBytes() == 0;
  }

  void endRepeatedRead() {
    repeatedRead.release();
  }

  /** Finds memory for the reply that was just added. If not, {@link #settle} closes connections. */
  boolean tryKeepReply(long bytes, boolean isRepeatable) {
    resizeLoans();
    if (tryHold() || spare.hasRoom(unlentBytes() - share.heldBytes() - overdraftBytes)) {
      return true;
    }
    long lent = spare.largeReply.lentBytes();
    boolean inTurn =
        lent == largeReply.bytes() && (repeatedRead.isHeld() || spare.repeatedRead.isAvailable());
    if ((isRepeatable && !inTurn)
        || lent + bytes > spare.maxReplyBytes()
        || !largeReply.tryAcquire()) {
      return false;
    }
    largeReply.resize(largeReply.bytes() + bytes);
    return true;
  }

  /** A number that rises while the loans that this connection may be waiting for make progress. */
  long progressOfOthers(boolean repeatsRead) {
    if (repeatsRead) {
      return spare.largeReply.progress() + spare.repeatedRead.progress();
    }
    return spare.largeInput.progress() + (hasLargeInput() ? 0 : spare.smallInputs.progress());
  }

  /** Whether the large input waits for a job or a reply, which have timeouts of their own. */
  boolean isLargeInputPaused() {
    return client.session.pausesInput(spare.largeInput.lentBytes());
  }

  /** Tells the waiting connections unless this one is idle. Call it once per second. */
  void reportProgress() {
    boolean isBusy = !client.connection.isQuiet() && !client.connection.isBlocked();
    if (isBusy || reader.receivedBytes() != receivedAtLastCheck) {
      largeInput.noteProgress();
      largeReply.noteProgress();
      repeatedRead.noteProgress();
    }
    receivedAtLastCheck = reader.receivedBytes();
    if (smallInput.isHeld() || largeInput.isHeld()) {
      settle(); // an idle connection returns its loan once a reservation is possible
    }
  }

  boolean isOverdrawn() {
    return overdraftBytes > 0 || largeReply.isHeld();
  }

  private void resizeLoans() {
    long input = inputBytes();
    if (input <= SpareMemory.SMALL_LOAN_BYTES) {
      largeInput.release();
    }
    if (input == 0 || largeInput.isHeld()) {
      smallInput.release();
    }
    largeInput.resize(input);
    smallInput.resize(Math.min(input, SpareMemory.SMALL_LOAN_BYTES));
    largeReply.resize(Math.min(largeReply.bytes(), client.connection.unreadBytes()));
    if (largeReply.bytes() <= Gate.SMALL_BYTES) {
      largeReply.release();
    }
  }

  private void releaseLoans() {
    smallInput.release();
    largeInput.release();
    largeReply.release();
  }

  /** Adjusts the reservation to the current use. An excess may close this or other connections. */
  void settle() {
    long overdraft = 0;
    if (tryHold()) {
      releaseLoans();
    } else {
      resizeLoans();
      if (unlentBytes() < usedBytes()) {
        var _ = share.tryHold(unlentBytes(), 0); // frees the share of what is lent
      }
      overdraft = Math.max(0, unlentBytes() - share.heldBytes());
    }
    client.session.holdLargeMemory(largeInput.bytes(), largeReply.bytes());
    if (overdraft != overdraftBytes) {
      overdraftBytes = overdraft;
      spare.setOverdraft(this, overdraft);
    }
  }

  boolean isSpared() {
    return client.noEvict;
  }

  void evict() {
    Network.execute(client.loop.eventLoop, () -> client.connection.close(CloseReason.OVERDRAFT));
  }

  void close() {
    releaseLoans();
    client.session.holdLargeMemory(0, 0);
    repeatedRead.release();
    spare.setOverdraft(this, 0);
    share.close();
  }
}
