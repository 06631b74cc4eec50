package dev.flotilla.client.queue;

import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.proto.kv.v1.Command;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One run of a job, from its claim until its result is stored. Public methods are thread-safe. */
public final class Attempt {
  private final Attempts owner;
  private final Transitions transitions;
  private volatile boolean revoked;
  private volatile boolean completed;

  /** The running job, whose revision is 0 until the claim has been answered. */
  volatile StoredJob job;

  // Confined to the event loop.
  boolean handlerRuns;
  boolean occupiesThread = true;
  long startNanos;
  Cancellable interrupt = () -> {};
  Cancellable timeout = () -> {};

  Attempt(Attempts owner, Transitions transitions, StoredJob job) {
    this.owner = owner;
    this.transitions = transitions;
    this.job = job;
  }

  public StoredJob job() {
    return job;
  }

  /**
   * Returns the operations that complete the job as a part of the handler's transaction. The first
   * fails unless this attempt still has the job.
   */
  public List<Command> completion() {
    return transitions.complete(job);
  }

  /** Records that a transaction with the {@link #completion} has committed. */
  public void markCompleted() {
    completed = true;
  }

  public boolean isCompleted() {
    return completed;
  }

  /**
   * Returns whether the worker has taken the job from the handler, whose result no longer counts.
   */
  public boolean isRevoked() {
    return revoked;
  }

  void revoke() {
    revoked = true;
    interrupt.cancel();
  }

  /** Reports the handler's end, with the reason if it has failed. */
  public void finish(@Nullable String error) {
    owner.onHandlerEnded(this, error);
  }
}
