package dev.flotilla.balancer.redis;

import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.control.balancers.BalancerRoster;
import dev.flotilla.proto.control.v1.BalancerRecord;
import dev.flotilla.redis.pubsub.Roster;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Supplies the newest roster in the form that subscriber counts need. Thread-safe. */
final class RosterSource implements Supplier<Roster> {
  private final BalancerMembership membership;
  private volatile @Nullable Roster latest;

  RosterSource(BalancerMembership membership) {
    this.membership = membership;
  }

  @Override
  public Roster get() {
    BalancerRoster known = membership.roster();
    Roster roster = latest;
    if (roster == null || roster.revision() != known.revision()) {
      long registration = known.registrationOf(membership.self());
      roster =
          new Roster(
              idOf(membership.self()),
              registration != 0 ? registration : known.revision() + 1,
              known.revision(),
              known.alive().stream().map(RosterSource::idOf).collect(Collectors.toSet()));
      latest = roster;
    }
    return roster;
  }

  private static long idOf(BalancerRecord run) {
    UUID hash = UUID.nameUUIDFromBytes(run.getRunIdBytes().toByteArray());
    return hash.getMostSignificantBits() ^ hash.getLeastSignificantBits();
  }
}
