package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.net.Network;

/**
 * Accounts for a Redis connection's memory, which is normally reserved with admission control. If
 * that fails, the connection may take a <i>loan</i>: one of a few balancer-wide permits to finish
 * receiving a command, or to keep a large reply, without a reservation. Any remaining excess is an
 * <i>overdraft</i>. {@link SpareMemory} closes connections if the total overdraft grows too large.
 */
final class ConnectionMemory {
  /**
   * The part of the caller's quota that large commands must leave free for small commands and other
   * protocols.
   */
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

  /**
   * Returns the memory of the incomplete command and MULTI, which only further input can release.
   */
  private long unfinishedBytes() {
    return reader.commandBytes() + client.session.keptBytes();
  }

  private long unlentBytes() {
    return usedBytes() - smallInput.bytes() - largeInput.bytes() - largeReply.bytes();
  }

  private boolean hasLargeInput() {
    return unfinishedBytes() > SpareMemory.SMALL_LOAN_BYTES;
  }

  /**
   * Tries to reserve the memory in use. Commands count twice, because a partly received command
   * still grows, and a running one is copied when it is forwarded.
   */
  boolean tryHold() {
    long bytes = usedBytes() + reader.commandBytes() + unansweredBytes;
    // A value of about a megabyte may use half of the headroom, so that it does not wait for much
    // larger commands.
    int headroom = bytes <= HEADROOM_BYTES / 2 ? HEADROOM_BYTES / 2 : HEADROOM_BYTES;
    return share.tryHold(bytes, hasLargeInput() ? headroom : 0);
  }

  /**
   * Returns whether sending the connection's own replies would release too little memory to make
   * progress. A client may write a whole MULTI before it reads the first QUEUED.
   */
  boolean needsLoan() {
    return unansweredBytes + client.connection.unreadBytes() <= unfinishedBytes() / 3;
  }

  /**
   * Returns whether the connection may continue receiving a command or MULTI on a loan, and
   * acquires one if necessary.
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

  /** Returns whether a read whose reply was dropped for lack of memory may be retried now. */
  boolean mayRepeatRead(boolean inTurn) {
    return (repeatedRead.isHeld() || (inTurn && repeatedRead.tryAcquire()))
        && spare.largeReply.lentBytes() == 0;
  }

  void endRepeatedRead() {
    repeatedRead.release();
  }

  /**
   * Tries to cover the reply that was just added by a reservation, an overdraft or a loan. If this
   * fails and the reply is kept anyway, {@link #settle} closes connections.
   */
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

  /**
   * Returns a counter that increases while the holders of the loans that this connection may be
   * waiting for make progress.
   */
  long progressOfOthers(boolean repeatsRead) {
    if (repeatsRead) {
      return spare.largeReply.progress() + spare.repeatedRead.progress();
    }
    return spare.largeInput.progress() + (hasLargeInput() ? 0 : spare.smallInputs.progress());
  }

  /**
   * Returns whether receiving the large command is paused until another large command or reply
   * finishes. Those have their own timeouts.
   */
  boolean isLargeInputPaused() {
    return client.session.pausesInput(spare.largeInput.lentBytes());
  }

  /**
   * Signals progress to the connections that wait for this one's loans, unless it is idle. This
   * method must be called once per second.
   */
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
        // releases the reservation for bytes that loans cover
        var _ = share.tryHold(unlentBytes(), 0);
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
