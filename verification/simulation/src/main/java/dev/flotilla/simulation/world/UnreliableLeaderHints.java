package dev.flotilla.simulation.world;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.raft.core.CoreStatus;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Supplies a balancer's read cache with the presumed leader of each group. Cached reads must be
 * correct with any hint, so the hints are randomly newer or older than the view of the router,
 * which sends the balancer's requests to the leaders.
 */
final class UnreliableLeaderHints implements IntFunction<GroupView.@Nullable Leader> {
  private static final long HINT_DURATION_NANOS = 40_000_000;

  /** How long after an election the previous leader may still be returned. */
  private static final long STALE_HINT_NANOS = 2_000_000_000;

  private static final class Group {
    GroupView.@Nullable Leader newest;
    GroupView.@Nullable Leader former;
    long electedNanos;

    /** The current hint, or null to use the router's view. */
    GroupView.@Nullable Leader chosen;

    long chosenUntilNanos;
  }

  private final World world;
  private final Router router;
  private final SplittableRandom random;
  private final Map<Integer, Group> groups = new TreeMap<>();

  UnreliableLeaderHints(World world, Router router, SplittableRandom random) {
    this.world = world;
    this.router = router;
    this.random = random;
  }

  @Override
  public GroupView.@Nullable Leader apply(int id) {
    Group group = groups.computeIfAbsent(id, _ -> new Group());
    long now = world.timeline().nowNanos();
    if (now >= group.chosenUntilNanos) {
      group.chosenUntilNanos = now + HINT_DURATION_NANOS;
      refreshLeader(id, group, now);
      group.chosen =
          switch (random.nextInt(4)) {
            case 0 -> group.newest;
            case 1 -> now - group.electedNanos < STALE_HINT_NANOS ? group.former : null;
            default -> null;
          };
    }
    return group.chosen != null ? group.chosen : router.leaderOf(id);
  }

  private void refreshLeader(int id, Group group, long now) {
    Host host = world.leader(id);
    CoreStatus status = host == null ? null : host.status(id);
    if (host != null
        && status != null
        && (group.newest == null || status.term() > group.newest.term())) {
      group.former = group.newest;
      group.newest = new GroupView.Leader(host.id(), status.term());
      group.electedNanos = now;
    }
  }
}
