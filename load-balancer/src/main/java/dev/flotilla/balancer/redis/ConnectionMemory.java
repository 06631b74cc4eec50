package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.net.Network;

/**
 * Accounts for a Redis connection's memory, which is normally reserved with admission control (the
 * balancer's limits on memory, in total and per client). If that fails, the connection may take a
 * <i>loan</i>: one of a few balancer-wide permits to finish receiving a command, or to keep a large
 * reply, without a reservation. Memory that neither a reservation nor a loan covers is an
 * <i>overdraft</i>. {@link OverflowMemory} closes connections if the total overdraft grows too
 * large.
 */
final class ConnectionMemory {
  /**
   * The part of a client's share of admission control's memory that large commands must leave free
   * for its small commands and its requests over other protocols.
   */
  private static final int HEADROOM_BYTES = 8 << 20;

  /** The memory of the commands that have been received but not yet answered. */
  long queuedBytes;

  private final RedisClient client;

  /** The connection's reservation with admission control. */
  private final ConnectionQuota quota;

  private final OverflowMemory overflow;
  private final CommandReader reader;
  private final MemoryLoans.Loan smallInputLoan;
  private final MemoryLoans.Loan largeInputLoan;
  private final MemoryLoans.Loan largeReplyLoan;
  private final MemoryLoans.Loan readRetryLoan;
  private long overdraftBytes;
  private long receivedAtLastCheck;

  ConnectionMemory(
      RedisClient client, ConnectionQuota quota, OverflowMemory overflow, CommandReader reader) {
    this.client = client;
    this.quota = quota;
    this.overflow = overflow;
    this.reader = reader;
    this.smallInputLoan = overflow.smallInputs.newLoan();
    this.largeInputLoan = overflow.largeInput.newLoan();
    this.largeReplyLoan = overflow.largeReply.newLoan();
    this.readRetryLoan = overflow.readRetry.newLoan();
  }

  /**
   * Returns the memory of undecoded input (the backlog), unanswered commands, and replies that the
   * client has not read.
   */
  long usedBytes() {
    return reader.backlogBytes() + inputBytes() + client.connection.unreadBytes();
  }

  private long inputBytes() {
    return unfinishedBytes() + queuedBytes;
  }

  /**
   * Returns the memory of the incomplete command and MULTI, which only further input can release.
   */
  private long unfinishedBytes() {
    return reader.commandBytes() + client.session.retainedBytes();
  }

  private long bytesWithoutLoan() {
    return usedBytes() - smallInputLoan.bytes() - largeInputLoan.bytes() - largeReplyLoan.bytes();
  }

  private boolean hasLargeInput() {
    return unfinishedBytes() > OverflowMemory.SMALL_LOAN_BYTES;
  }

  /**
   * Tries to reserve the memory in use. Commands count twice, because a partly received command
   * still grows, and a running one is copied when it is forwarded.
   */
  boolean tryReserve() {
    long bytes = usedBytes() + reader.commandBytes() + queuedBytes;
    // A value of about a megabyte may use half of the headroom, so that it does not wait for much
    // larger commands.
    int headroom = bytes <= HEADROOM_BYTES / 2 ? HEADROOM_BYTES / 2 : HEADROOM_BYTES;
    return quota.tryResize(bytes, hasLargeInput() ? headroom : 0);
  }

  /**
   * Returns whether most of the connection's memory belongs to an incomplete command or MULTI, so
   * that waiting for replies to be sent would release too little. Some unread replies are
   * tolerated, because a client may write a whole MULTI before it reads the first QUEUED.
   */
  boolean needsLoan() {
    return queuedBytes + client.connection.unreadBytes() <= unfinishedBytes() / 3;
  }

  /**
   * Returns whether the connection may continue receiving a command or MULTI on a loan, and
   * acquires one if necessary.
   *
   * @param isNextInLine whether the connections that have waited longer for memory have just had
   *     their chance to take the loan
   */
  boolean mayBorrow(boolean isNextInLine) {
    if (!needsLoan()) {
      return false;
    }
    if (largeInputLoan.isHeld()) {
      return !isLargeInputPaused();
    }
    MemoryLoans.Loan loan = hasLargeInput() ? largeInputLoan : smallInputLoan;
    return loan.isHeld() || (isNextInLine && loan.tryAcquire());
  }

  /**
   * Returns whether a read-only command may run again now. Such a command drops a reply for which
   * there is no memory, and waits for {@code readRetryLoan}, the permission to run again.
   */
  boolean mayRetryRead(boolean isNextInLine) {
    return (readRetryLoan.isHeld() || (isNextInLine && readRetryLoan.tryAcquire()))
        && overflow.largeReply.lentBytes() == 0;
  }

  void endReadRetry() {
    readRetryLoan.release();
  }

  /**
   * Tries to cover the reply that was just added by a reservation, an overdraft or a loan. If this
   * fails and the reply is kept anyway, {@link #updateReservation} counts it as overdraft, which
   * may close connections.
   */
  boolean tryKeepReply(long bytes, boolean isRetryable) {
    resizeLoans();
    if (tryReserve()
        || overflow.hasCapacity(bytesWithoutLoan() - quota.heldBytes() - overdraftBytes)) {
      return true;
    }
    long lent = overflow.largeReply.lentBytes();
    boolean isNextInLine =
        lent == largeReplyLoan.bytes()
            && (readRetryLoan.isHeld() || overflow.readRetry.isAvailable());
    if ((isRetryable && !isNextInLine)
        || lent + bytes > overflow.maxReplyBytes()
        || !largeReplyLoan.tryAcquire()) {
      return false;
    }
    largeReplyLoan.resize(largeReplyLoan.bytes() + bytes);
    return true;
  }

  /**
   * Returns a counter that increases while the holders of the loans that this connection may be
   * waiting for make progress.
   */
  long loanProgress(boolean retriesRead) {
    if (retriesRead) {
      return overflow.largeReply.progress() + overflow.readRetry.progress();
    }
    return overflow.largeInput.progress() + (hasLargeInput() ? 0 : overflow.smallInputs.progress());
  }

  /**
   * Returns whether receiving a large command must pause, because other connections are using the
   * balancer's memory for large commands and replies. Timeouts limit how long they can keep that
   * memory.
   */
  boolean isLargeInputPaused() {
    return client.session.shouldPauseInput(overflow.largeInput.lentBytes());
  }

  /**
   * Signals progress to the connections that wait for this one's loans, unless it is idle. This
   * method must be called once per second.
   */
  void reportProgress() {
    boolean isBusy = !client.connection.isIdle() && !client.connection.isBlocked();
    if (isBusy || reader.receivedBytes() != receivedAtLastCheck) {
      largeInputLoan.recordProgress();
      largeReplyLoan.recordProgress();
      readRetryLoan.recordProgress();
    }
    receivedAtLastCheck = reader.receivedBytes();
    if (smallInputLoan.isHeld() || largeInputLoan.isHeld()) {
      updateReservation(); // an idle connection returns its loan once a reservation is possible
    }
  }

  boolean isOverdrawn() {
    return overdraftBytes > 0 || largeReplyLoan.isHeld();
  }

  private void resizeLoans() {
    long input = inputBytes();
    if (input <= OverflowMemory.SMALL_LOAN_BYTES) {
      largeInputLoan.release();
    }
    if (input == 0 || largeInputLoan.isHeld()) {
      smallInputLoan.release();
    }
    largeInputLoan.resize(input);
    smallInputLoan.resize(Math.min(input, OverflowMemory.SMALL_LOAN_BYTES));
    largeReplyLoan.resize(Math.min(largeReplyLoan.bytes(), client.connection.unreadBytes()));
    if (largeReplyLoan.bytes() <= AdmissionControl.SMALL_BYTES) {
      largeReplyLoan.release();
    }
  }

  private void releaseLoans() {
    smallInputLoan.release();
    largeInputLoan.release();
    largeReplyLoan.release();
  }

  /** Adjusts the reservation to the current use. An excess may close this or other connections. */
  void updateReservation() {
    long overdraft = 0;
    if (tryReserve()) {
      releaseLoans();
    } else {
      resizeLoans();
      if (bytesWithoutLoan() < usedBytes()) {
        // releases the reservation for bytes that loans cover
        var _ = quota.tryResize(bytesWithoutLoan(), 0);
      }
      overdraft = Math.max(0, bytesWithoutLoan() - quota.heldBytes());
    }
    // Charge both loans to the balancer-wide memory budget for large commands and replies.
    client.session.setLargeMemoryUsage(largeInputLoan.bytes(), largeReplyLoan.bytes());
    if (overdraft != overdraftBytes) {
      overdraftBytes = overdraft;
      overflow.setOverdraft(this, overdraft);
    }
  }

  /** Returns whether the client has enabled CLIENT NO-EVICT. */
  boolean isNoEvict() {
    return client.noEvict;
  }

  void evict() {
    Network.execute(
        client.loop.eventLoop, () -> client.connection.close(CloseReason.REPLY_MEMORY_EXHAUSTED));
  }

  void close() {
    releaseLoans();
    client.session.setLargeMemoryUsage(0, 0);
    readRetryLoan.release();
    overflow.setOverdraft(this, 0);
    quota.close();
  }
}
