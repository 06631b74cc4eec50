package dev.flotilla.redis.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** The threads for jobs that must not run on the loop. An executor may reject a task. */
public interface Workers {
  /** For scripts and large commands, each of which takes a fraction of a second. */
  Executor brief();

  /** For those that take longer, so that they do not hold up the others. */
  Executor lengthy();

  /** Lets a task of {@link #lengthy} wait until the loop has completed the future. */
  void await(CompletableFuture<?> future);
}
