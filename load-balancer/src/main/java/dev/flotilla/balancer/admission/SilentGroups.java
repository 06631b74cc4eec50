package dev.flotilla.balancer.admission;

import dev.flotilla.common.admission.AdmissionQueue;
import java.util.BitSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds the groups for which {@linkplain LargeBody large bodies} wait in vain. The time of a
 * group's last answer is not enough, because an idle group is silent too. Thread-safe.
 */
final class SilentGroups {
  /** The unfinished calls for one set of groups, which has owed an answer since the given time. */
  private record Pending(int calls, long sinceNanos) {}

  private final Map<BitSet, Pending> pending = new ConcurrentHashMap<>();
  private final AdmissionQueue queue;
  private final long maxSilentNanos;

  /** Half of the request timeout outlasts an election, and leaves other requests time to run. */
  SilentGroups(AdmissionQueue queue, AdmissionLimits limits) {
    this.queue = queue;
    this.maxSilentNanos = limits.maxTimeout().toNanos() / 2;
  }

  void begin(BitSet groups) {
    pending.merge(
        groups,
        new Pending(1, System.nanoTime()),
        (old, _) -> new Pending(old.calls + 1, old.sinceNanos));
  }

  /** Ends a call. An error such as an exceeded quota counts as a reply. */
  void end(BitSet groups, boolean hasReply) {
    pending.computeIfPresent(
        groups,
        (_, old) ->
            old.calls == 1
                ? null
                : new Pending(old.calls - 1, hasReply ? System.nanoTime() : old.sinceNanos));
  }

  /** Returns whether a call may be dropped. The only call never is, because it is the probe. */
  boolean isSilent(BitSet groups) {
    Pending known = pending.get(groups);
    return known != null
        && known.calls > 1
        && queue.silentNanos(groups, known.sinceNanos) >= maxSilentNanos;
  }
}
