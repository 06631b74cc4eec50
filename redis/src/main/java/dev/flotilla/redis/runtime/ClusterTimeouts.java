package dev.flotilla.redis.runtime;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvService;
import java.util.concurrent.TimeUnit;

/** The timeouts of Redis commands' requests, which grow with the distance to the nodes. */
public final class ClusterTimeouts {
  private static final long BASE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** Enough round trips for a failover, followed by a transaction across several groups. */
  private static final int ROUND_TRIPS = 10;

  private ClusterTimeouts() {}

  /**
   * Returns how long a command may wait for a leader. Commands of several connections can run as
   * one batch, so a command may also wait this long for a group that only another command needs.
   */
  public static long timeoutNanos(KvService router) {
    return BASE_TIMEOUT_NANOS + latencyAllowanceNanos(router);
  }

  /** Returns the extra time that a timeout allows for the network latency to distant nodes. */
  public static long latencyAllowanceNanos(KvService router) {
    return ROUND_TRIPS * router.wanRttNanos();
  }

  public static CallOptions callOptions(KvService router) {
    return new CallOptions(timeoutNanos(router), null);
  }
}
