package dev.flotilla.redis.runtime;

import dev.flotilla.client.routing.CallOptions;
import java.util.concurrent.TimeUnit;

/** How long the engine waits for the cluster. */
public final class Patience {
  /** How long a command waits for a leader, or for other connections' keys in its batch. */
  public static final long NANOS = TimeUnit.SECONDS.toNanos(3);

  public static final CallOptions CALL = new CallOptions(NANOS, null);

  private Patience() {}
}
