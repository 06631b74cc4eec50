package dev.flotilla.raft.env;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repeats file operations that fail with a {@link StorageError#TRANSIENT} error. */
final class TransientErrors {
  private static final Logger LOG = LoggerFactory.getLogger(TransientErrors.class);
  private static final Duration PAUSE = Duration.ofMillis(50);

  /** A process that gets no descriptor for ten minutes has leaked them, which a restart cures. */
  static final long MAX_ATTEMPTS = Duration.ofMinutes(10).dividedBy(PAUSE);

  static final TransientErrors RETRY =
      new TransientErrors(() -> LockSupport.parkNanos(PAUSE.toNanos()));

  /** An operation that may be repeated after it has failed, which excludes an fsync. */
  interface Operation<T> {
    T run() throws IOException;
  }

  private final Runnable pause;

  TransientErrors(Runnable pause) {
    this.pause = pause;
  }

  <T> T call(Operation<T> operation) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return operation.run();
      } catch (IOException e) {
        if (attempt == MAX_ATTEMPTS || StorageError.of(e) != StorageError.TRANSIENT) {
          throw e;
        }
        if (attempt == 1) {
          LOG.warn("event=file-operation-waits reason=\"{}\"", e.getMessage());
        }
        pause.run();
      }
    }
  }
}
