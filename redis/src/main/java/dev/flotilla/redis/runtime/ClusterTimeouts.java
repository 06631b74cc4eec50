package dev.flotilla.redis.runtime;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvService;
import java.util.concurrent.TimeUnit;

/** How long the engine waits for the cluster. */
public final class ClusterTimeouts {
  private static final long NANOS = TimeUnit.SECONDS.toNanos(3);

  /** Enough for a failover, followed by a transaction over several groups. */
  private static final int ROUND_TRIPS = 10;

  private ClusterTimeouts() {}

  /** How long a command waits for a leader, or for other connections' keys in its batch. */
  public static long nanos(KvService router) {
    return NANOS + forDistance(router);
  }

  /** The extra time that a timeout allows for distant nodes. */
  public static long forDistance(KvService router) {
    return ROUND_TRIPS * router.distanceNanos();
  }

  public static CallOptions call(KvService router) {
    return new CallOptions(nanos(router), null);
  }
}
