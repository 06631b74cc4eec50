package dev.flotilla.redis.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** The threads for jobs that must not run on the loop. An executor may reject a task. */
public interface Workers {
  /** Runs scripts and large commands that take a fraction of a second. */
  Executor brief();

  /** Runs longer jobs, so that they do not delay the brief ones. */
  Executor lengthy();

  /** Lets a task of {@link #lengthy} wait until the loop has completed the future. */
  void await(CompletableFuture<?> future);
}
