package dev.flotilla.client.routing.leader;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.proto.link.RoundTrip;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The round trip to the farthest of some nodes, as {@link RoundTrip#distance} counts it. A request
 * to a leader among them, with that leader's round trip to a majority, takes about two at most.
 * Thread-safe, and cheap enough for each request.
 */
public final class Distance {
  private static final long KEPT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private record Known(long nanos, long atNanos) {}

  private final Supplier<List<GroupView.Member>> members;
  private final NodeConnections nodes;
  private volatile @Nullable Known known;

  public Distance(Supplier<List<GroupView.Member>> members, NodeConnections nodes) {
    this.members = members;
    this.nodes = nodes;
  }

  public long nanos(long nowNanos) {
    Known last = known;
    if (last != null && nowNanos - last.atNanos < KEPT_NANOS) {
      return last.nanos;
    }
    long farthest = 0;
    for (GroupView.Member member : members.get()) {
      farthest = Math.max(farthest, RoundTrip.distance(nodes.to(member.node()).roundTripNanos()));
    }
    known = new Known(farthest, nowNanos);
    return farthest;
  }
}
