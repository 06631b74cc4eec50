package dev.flotilla.redis.pubsub;

import java.util.Set;

/**
 * What one balancer knows of the registered ones, by which it tells whose subscribers still count.
 *
 * @param self identifies this run of this balancer
 * @param since a revision of the metadata group from which on a roster has this balancer, unless
 *     its lease has ended
 * @param revision the revision of the metadata group at which the balancers were {@code alive}
 */
public record Roster(long self, long since, long revision, Set<Long> alive) {
  /** Returns the roster of a balancer that knows of no lease, and so counts every subscriber. */
  static Roster unknown(long self) {
    return new Roster(self, /* since= */ 1, /* revision= */ 0, Set.of());
  }

  /** A balancer that has registered after this roster's revision is taken to be alive. */
  boolean hasEnded(long balancer, long registeredSince) {
    return balancer != self && registeredSince <= revision && !alive.contains(balancer);
  }
}
