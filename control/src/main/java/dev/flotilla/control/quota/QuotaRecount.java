package dev.flotilla.control.quota;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.QuotaList;
import dev.flotilla.proto.kv.v1.QuotaUse;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.slot.Slots;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Moves the quotas of release 0.5 to exact sizes, after an upgrade or a restore. That release
 * missed the entries of streams with consumer groups, so enforcing the exact count at once could
 * evict or refuse although nobody has written anything.
 *
 * <p>The groups therefore keep both counts for a while, and the old one stays in force. When all
 * have finished, one write to {@code meta} switches the quota over. If the exact count fills the
 * quota, the same write raises its limit by the difference, so it keeps the room that it had.
 */
final class QuotaRecount {
  /**
   * A group deletes the old counts of the switched quotas in one log entry, which must stay short.
   */
  private static final int QUOTAS_PER_CHANGE = 4;

  private QuotaRecount() {}

  static boolean isDue(ClusterState state, Quota quota) {
    return state.level() >= Levels.V0_6 && !quota.getExactSizes();
  }

  /**
   * The change that switches over the quotas whose recount has ended; empty if there are none.
   *
   * @param answers of groups, no two of which include the same slot
   */
  static Optional<StateChange> finish(ClusterState state, Collection<QuotaSurvey.Answer> answers) {
    // A stream in a silent group or in a frozen slot would be missing from the allowance.
    if (answers.stream().mapToInt(answer -> answer.slots().cardinality()).sum() < Slots.COUNT) {
      return Optional.empty();
    }
    QuotaList.Builder next = QuotaList.newBuilder();
    int switched = 0;
    for (Quota quota : state.quotas()) {
      List<QuotaUse> uses = answers.stream().map(answer -> answer.use(quota.getPrefix())).toList();
      if (switched < QUOTAS_PER_CHANGE
          && isDue(state, quota)
          && uses.stream().allMatch(QuotaRecount::hasBothCounts)) {
        next.addQuotas(withExactSizes(quota, uses));
        switched++;
      } else {
        next.addQuotas(quota);
      }
    }
    return switched == 0
        ? Optional.empty()
        : Optional.of(new StateChange(state).put(StateKeys.QUOTAS, next.build()));
  }

  private static boolean hasBothCounts(QuotaUse use) {
    return use.getRule().getRecounts() && !use.getCounting() && use.hasExactBytes();
  }

  private static Quota withExactSizes(Quota quota, List<QuotaUse> uses) {
    long legacy = uses.stream().mapToLong(QuotaUse::getBytes).sum();
    long exact = uses.stream().mapToLong(QuotaUse::getExactBytes).sum();
    long allowance = exact >= quota.getBytes() ? Math.max(0, exact - legacy) : 0;
    return quota.toBuilder().setExactSizes(true).setAllowanceBytes(allowance).build();
  }
}
