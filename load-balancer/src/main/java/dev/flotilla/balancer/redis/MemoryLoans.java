package dev.flotilla.balancer.redis;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/** A few permits to hold memory without a reservation of admission control. Thread-safe. */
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

  /** A number that rises while the borrowers make progress, so that waiting is worthwhile. */
  long progress() {
    return progress.get();
  }

  Loan newLoan() {
    return new Loan();
  }

  /** One connection's use of a permit. It is confined to that connection's loop. */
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

    /** Does nothing unless the loan is held. */
    void resize(long newBytes) {
      if (held) {
        lentBytes.addAndGet(newBytes - bytes);
        bytes = newBytes;
      }
    }

    void noteProgress() {
      if (held) {
        progress.incrementAndGet();
      }
    }

    void release() {
      if (held) {
        resize(0);
        noteProgress();
        held = false;
        free.release();
      }
    }
  }
}
