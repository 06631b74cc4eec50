package dev.flotilla.client.shedlock;

import dev.flotilla.client.Conditional;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.client.WriteResult;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;

/**
 * Stores ShedLock's locks as expiring keys {@code shedlock/NAME}. The key's revision identifies the
 * holder.
 *
 * {@snippet :
 * @Bean
 * LockProvider lockProvider(FlotillaClient client) {
 *   return new FlotillaLockProvider(client);
 * }
 * }
 */
public final class FlotillaLockProvider implements ExtensibleLockProvider {
  private static final String PREFIX = "shedlock/";

  private final FlotillaClient client;
  private final String prefix;
  private final InstantSource clock;

  public FlotillaLockProvider(FlotillaClient client) {
    this(client, InstantSource.system());
  }

  /**
   * Creates a provider with a custom clock.
   *
   * @param clock used to compute the time left until {@code lockAtLeastUntil}
   */
  public FlotillaLockProvider(FlotillaClient client, InstantSource clock) {
    this(client, PREFIX, clock);
  }

  /**
   * Creates a provider with a key prefix other than {@code shedlock/}, for a user who may write
   * only some keys.
   */
  public FlotillaLockProvider(FlotillaClient client, String prefix) {
    this(client, prefix, InstantSource.system());
  }

  private FlotillaLockProvider(FlotillaClient client, String prefix, InstantSource clock) {
    this.client = client;
    this.prefix = prefix;
    this.clock = clock;
  }

  /**
   * Takes the lock if it is free.
   *
   * @throws dev.flotilla.client.FlotillaException when the cluster did not answer. If the lock was
   *     acquired anyway, it expires.
   */
  @Override
  public Optional<SimpleLock> lock(LockConfiguration configuration) {
    Request.Put put =
        Request.put(prefix + configuration.getName(), "").ttl(configuration.getLockAtMostFor());
    return execute(put.ifAbsent()).map(written -> new HeldLock(configuration, written.revision()));
  }

  /**
   * Waits for the answer even if the thread is interrupted, as it is when a scheduler shuts down. A
   * lock that was taken unnoticed, or not released, would block the task until it expires.
   */
  private Optional<WriteResult> execute(Conditional<WriteResult> request) {
    try {
      return CompletableFuture.supplyAsync(
              () -> client.execute(request), Thread::startVirtualThread)
          .join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private final class HeldLock extends AbstractSimpleLock {
    private final String key;
    private final long revision;

    HeldLock(LockConfiguration configuration, long revision) {
      super(configuration);
      this.key = prefix + configuration.getName();
      this.revision = revision;
    }

    @Override
    protected void doUnlock() {
      Duration left = Duration.between(clock.instant(), lockConfiguration.getLockAtLeastUntil());
      if (left.toMillis() > 0) {
        execute(Request.touch(key, left).ifRevision(revision));
      } else {
        execute(Request.delete(key).ifRevision(revision));
      }
    }

    @Override
    protected Optional<SimpleLock> doExtend(LockConfiguration extended) {
      return execute(Request.touch(key, extended.getLockAtMostFor()).ifRevision(revision))
          .map(ignored -> new HeldLock(extended, revision));
    }
  }
}
