package dev.flotilla.control.balancers;

import java.util.List;

/**
 * A balancer's status, as shown by the cluster status, the dashboard and {@code flotilla
 * balancers}. The address for a protocol is empty if the balancer does not listen for that
 * protocol.
 *
 * @param state {@link #UP}, {@link #DOWN} after a failure, or {@link #STOPPED} after a graceful
 *     shutdown
 * @param sinceMillis when the balancer entered the state, or 0 if unknown
 * @param masters the Redis Sentinel master names that point to this balancer
 */
public record BalancerSummary(
    String name,
    String state,
    long sinceMillis,
    String version,
    String http,
    String etcd,
    String redis,
    String redisSentinel,
    List<String> masters) {
  public static final String UP = "up";
  public static final String DOWN = "down";
  public static final String STOPPED = "stopped";

  public boolean running() {
    return state.equals(UP);
  }

  public boolean hasFailed() {
    return state.equals(DOWN);
  }

  public BalancerSummary withState(String other) {
    return new BalancerSummary(name, other, 0, version, http, etcd, redis, redisSentinel, masters);
  }
}
