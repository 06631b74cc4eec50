package dev.flotilla.client;

import dev.flotilla.client.queue.Attempt;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One attempt at a job, as a {@link JobHandler} gets it. */
public final class ClaimedJob<T> {
  private final FlotillaClient client;
  private final Attempt attempt;
  private final T value;

  /** The failure of a call of {@link #complete} after which none has succeeded. */
  private volatile @Nullable Throwable failure;

  ClaimedJob(FlotillaClient client, Attempt attempt, T value) {
    this.client = client;
    this.attempt = attempt;
    this.value = value;
  }

  /** Returns an id that is the same in each attempt, and so serves as an idempotency key. */
  public String id() {
    return attempt.job().key().id();
  }

  /** Returns the value that was enqueued. */
  public T value() {
    return value;
  }

  /** Returns the number of this attempt, from 1. An attempt that was cut short may not count. */
  public int attempt() {
    return attempt.job().record().attempts() + 1;
  }

  /**
   * Completes the job in one transaction with its effects, which therefore happen exactly once. The
   * function may run several times, as that of {@link FlotillaClient#transact} does.
   *
   * <p>If this method throws, it is safe to call it again. Unless such a call succeeds, the attempt
   * fails, even if the handler catches the exception.
   *
   * {@snippet :
   * client.queue("shipping", Codec.text())
   *     .work(8, job -> job.complete(tx -> tx.put("shipped/" + job.value(), job.id())));
   * }
   *
   * @throws NotAppliedException when nothing was written. The reason is {@code CONDITION} if this
   *     attempt no longer has the job, perhaps because an earlier call has completed it
   * @throws UnknownOutcomeException when the job may have been completed with its effects
   * @throws IllegalStateException when an earlier call has succeeded
   */
  public void complete(Consumer<Transaction> effects) {
    if (attempt.isCompleted()) {
      throw new IllegalStateException("the job " + id() + " is completed already");
    }
    try {
      client.transact(tx -> {
        tx.run.finishWith(attempt.completion(), this::lost);
        effects.accept(tx);
        if (attempt.isRevoked()) {
          throw lost();
        }
        return null;
      });
    } catch (Throwable e) {
      failure = e;
      throw e;
    }
    attempt.markCompleted();
    failure = null;
  }

  private NotAppliedException lost() {
    return NotAppliedException.ofCondition(
        attempt.job().key().bytes(), "this attempt no longer has the job " + id());
  }

  @Nullable Throwable failure() {
    return failure;
  }

  @Override
  public String toString() {
    return "job " + id() + ", attempt " + attempt();
  }
}
