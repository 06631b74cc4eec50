package dev.flotilla.client.shedlock;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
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
  private final InstantSource clock;

  public FlotillaLockProvider(FlotillaClient client) {
    this(client, InstantSource.system());
  }

  /**
   * @param clock used to compute the time left until {@code lockAtLeastUntil}
   */
  public FlotillaLockProvider(FlotillaClient client, InstantSource clock) {
    this.client = client;
    this.clock = clock;
  }

  /**
   * Takes the lock if it is free.
   *
   * @throws dev.flotilla.client.FlotillaException when the cluster did not answer. If the lock was
   *     acquired anyway, it expires.
   */
  @Override
  public Optional<SimpleLock> lock(LockConfiguration wanted) {
    Request.Put put = Request.put(PREFIX + wanted.getName(), "").ttl(wanted.getLockAtMostFor());
    return client.execute(put.ifAbsent()).map(written -> new Held(wanted, written.revision()));
  }

  private final class Held extends AbstractSimpleLock {
    private final String key;
    private final long revision;

    Held(LockConfiguration configuration, long revision) {
      super(configuration);
      this.key = PREFIX + configuration.getName();
      this.revision = revision;
    }

    @Override
    protected void doUnlock() {
      Duration left = Duration.between(clock.instant(), lockConfiguration.getLockAtLeastUntil());
      if (left.toMillis() > 0) {
        client.execute(Request.touch(key, left).ifRevision(revision));
      } else {
        client.execute(Request.delete(key).ifRevision(revision));
      }
    }

    @Override
    protected Optional<SimpleLock> doExtend(LockConfiguration longer) {
      return client
          .execute(Request.touch(key, longer.getLockAtMostFor()).ifRevision(revision))
          .map(_ -> new Held(longer, revision));
    }
  }
}
