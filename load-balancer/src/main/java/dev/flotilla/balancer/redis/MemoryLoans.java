package dev.flotilla.balancer.redis;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A small pool of loans. A loan is a permit for one Redis connection to use memory without a
 * reservation from admission control. Without loans, partly received commands could reserve all
 * memory, and each would wait forever for the memory to receive its remainder. Thread-safe.
 */
final class MemoryLoans {
  private final Semaphore free;
  private final AtomicLong lentBytes = new AtomicLong();
  private final AtomicLong progress = new AtomicLong();

  MemoryLoans(int permits) {
    free = new Semaphore(permits);
  }

  boolean isAvailable() {
    return free.availablePermits() > 0;
  }

  long lentBytes() {
    return lentBytes.get();
  }

  /**
   * Returns a counter that increases while the connections that hold loans are active. A connection
   * that waits for a loan extends its timeout as long as the counter increases.
   */
  long progress() {
    return progress.get();
  }

  Loan newLoan() {
    return new Loan();
  }

  /** One connection's handle for acquiring a loan, confined to that connection's event loop. */
  final class Loan {
    private boolean held;
    private long bytes;

    boolean isHeld() {
      return held;
    }

    long bytes() {
      return bytes;
    }

    boolean tryAcquire() {
      held = held || free.tryAcquire();
      return held;
    }

    /** Sets the number of bytes that the loan covers. Does nothing unless the loan is held. */
    void resize(long newBytes) {
      if (held) {
        lentBytes.addAndGet(newBytes - bytes);
        bytes = newBytes;
      }
    }

    void recordProgress() {
      if (held) {
        progress.incrementAndGet();
      }
    }

    void release() {
      if (held) {
        resize(0);
        recordProgress();
        held = false;
        free.release();
      }
    }
  }
}
