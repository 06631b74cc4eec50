package dev.flotilla.transfer.live;

import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisAddress;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RefusalException;
import java.time.Duration;

/** Keeps the Redis side of a copy at its current master. */
final class FailoverMonitor {
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

  /** A silent Sentinel makes each poll slow, so polls get about a tenth of the time at most. */
  private static final int BACKOFF_FACTOR = 10;

  private final RedisEndpoint server;
  private final MigrationHost host;
  private long dueNanos;

  FailoverMonitor(RedisEndpoint server, MigrationHost host) {
    this.server = server;
    this.host = host;
    this.dueNanos = host.nanoTime();
  }

  long count() {
    return server.failovers();
  }

  /** Returns whether the master has changed. Fails if no master can be confirmed. */
  boolean check() {
    RedisAddress before = server.address();
    server.relocate();
    if (before.equals(server.address())) {
      return false;
    }
    host.problem("Following a failover from %s to %s.".formatted(before, server));
    return true;
  }

  /** Like {@link #check}, but stays with the present master if none can be confirmed. */
  boolean poll() {
    long start = host.nanoTime();
    try {
      return check();
    } catch (OutageException | RefusalException e) {
      return false;
    } finally {
      long end = host.nanoTime();
      dueNanos = end + Math.max(MIN_INTERVAL.toNanos(), BACKOFF_FACTOR * (end - start));
    }
  }

  /** A replaced master may go on answering, so an error is not the only sign of a failover. */
  void pollIfDue() {
    if (host.nanoTime() - dueNanos >= 0) {
      poll();
    }
  }
}
