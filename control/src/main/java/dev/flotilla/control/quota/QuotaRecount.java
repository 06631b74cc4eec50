package dev.flotilla.control.quota;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.QuotaList;
import dev.flotilla.proto.kv.v1.QuotaUse;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Migrates the storage quotas of release 0.5 to exact size accounting, after an upgrade or a
 * restore. That release did not count the entries of Redis streams with consumer groups, so
 * enforcing the exact count immediately could evict keys or reject writes even though no data was
 * added.
 *
 * <p>The groups therefore maintain both counts for a while, and the old one remains in force. When
 * all groups have finished counting, one write to the metadata group switches the quota over. If
 * the exact count fills the quota, the same write raises its limit by the difference (the
 * allowance), which preserves its free capacity.
 */
final class QuotaRecount {
  /** A group deletes the switched quotas' old counts in one entry, which must apply quickly. */
  private static final int QUOTAS_PER_CHANGE = 4;

  private QuotaRecount() {}

  /**
   * Returns the change, if any, that switches over the quotas whose recount has finished. No two of
   * the groups' reports may cover the same slot.
   */
  static Optional<StateChange> finish(
      ClusterState state, Collection<QuotaUsageCollector.Answer> reports) {
    // All slots must be covered, or the allowance would miss streams in an unresponsive group or in
    // a slot that is being handed over.
    if (reports.stream().mapToInt(report -> report.slots().cardinality()).sum() < Slots.COUNT) {
      return Optional.empty();
    }
    QuotaList.Builder next = QuotaList.newBuilder();
    int switched = 0;
    for (Quota quota : state.quotas()) {
      List<QuotaUse> usages =
          reports.stream().map(report -> report.usage(quota.getPrefix())).toList();
      if (switched < QUOTAS_PER_CHANGE
          && !quota.getExactSizes()
          && usages.stream().allMatch(QuotaRecount::hasBothCounts)) {
        next.addQuotas(withExactSizes(quota, usages));
        switched++;
      } else {
        next.addQuotas(quota);
      }
    }
    return switched == 0
        ? Optional.empty()
        : Optional.of(new StateChange(state).put(StateKeys.QUOTAS, next.build()));
  }

  /** Returns whether a group maintains the exact count too, and has finished counting. */
  private static boolean hasBothCounts(QuotaUse usage) {
    return usage.getRule().getRecounts() && !usage.getCounting() && usage.hasExactBytes();
  }

  private static Quota withExactSizes(Quota quota, List<QuotaUse> usages) {
    long legacy = usages.stream().mapToLong(QuotaUse::getBytes).sum();
    long exact = usages.stream().mapToLong(QuotaUse::getExactBytes).sum();
    long allowance = exact >= quota.getBytes() ? Math.max(0, exact - legacy) : 0;
    return quota.toBuilder().setExactSizes(true).setAllowanceBytes(allowance).build();
  }
}
