package dev.flotilla.client.routing.leader;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.common.link.RoundTrip;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the wide-area round-trip time (RTT) to the farthest of some nodes, or 0 within a data
 * centre; see {@link RoundTrip#wanRtt}. A request to a leader among them takes at most about twice
 * that time, including the leader's round trip to a majority. Thread-safe, and cheap enough to call
 * for each request.
 */
public final class WanRtt {
  private static final long CACHE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private record Estimate(long nanos, long atNanos) {}

  private final Supplier<List<GroupView.Member>> members;
  private final NodeConnections nodes;
  private volatile @Nullable Estimate cached;

  public WanRtt(Supplier<List<GroupView.Member>> members, NodeConnections nodes) {
    this.members = members;
    this.nodes = nodes;
  }

  public long nanos(long nowNanos) {
    Estimate last = cached;
    if (last != null && nowNanos - last.atNanos < CACHE_NANOS) {
      return last.nanos;
    }
    long farthest = 0;
    for (GroupView.Member member : members.get()) {
      farthest = Math.max(farthest, RoundTrip.wanRtt(nodes.to(member.node()).roundTripNanos()));
    }
    cached = new Estimate(farthest, nowNanos);
    return farthest;
  }
}
