package dev.flotilla.transfer.live;

import dev.flotilla.transfer.resp.RedisAddress;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisServerException;
import java.time.Duration;

/** Detects Redis failovers during a migration, and points the connection at the new master. */
final class FailoverMonitor {
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

  /**
   * The delay between polls, as a multiple of the last poll's duration. An unresponsive Sentinel
   * makes polls slow, and this limits them to about a tenth of the time.
   */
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

  /**
   * Switches to the current master, and returns whether it changed. Throws if none is confirmed.
   */
  boolean check() {
    RedisAddress before = server.address();
    server.relocate();
    if (before.equals(server.address())) {
      return false;
    }
    host.printProblem("Following a failover from %s to %s.".formatted(before, server));
    return true;
  }

  /** Checks like {@link #check}, but keeps the present master if none can be confirmed. */
  boolean poll() {
    long start = host.nanoTime();
    try {
      return check();
    } catch (RedisServerException e) {
      return false;
    } finally {
      long end = host.nanoTime();
      dueNanos = end + Math.max(MIN_INTERVAL.toNanos(), BACKOFF_FACTOR * (end - start));
    }
  }

  /** Polls if the interval has elapsed, because a replaced master may keep responding. */
  void pollIfDue() {
    if (host.nanoTime() - dueNanos >= 0) {
      poll();
    }
  }
}
