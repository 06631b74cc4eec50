package dev.flotilla.proto.operation;

import dev.flotilla.proto.kv.v1.QuotaGrowth;
import dev.flotilla.proto.kv.v1.QuotaMeasure;
import dev.flotilla.proto.kv.v1.QuotaRule;

/** The rules of quotas that groups, balancers and the control plane must apply alike. */
public final class QuotaRules {
  private QuotaRules() {}

  /** The count that the limit applies to. */
  public static QuotaMeasure enforcedMeasure(QuotaRule rule) {
    return rule.getExactSizes()
        ? QuotaMeasure.QUOTA_MEASURE_EXACT
        : QuotaMeasure.QUOTA_MEASURE_LEGACY;
  }

  /** The count of the keys that may be evicted, which is the unit of eviction goals. */
  public static QuotaMeasure evictableMeasure(QuotaRule rule) {
    return rule.getOnlyVolatile() ? QuotaMeasure.QUOTA_MEASURE_VOLATILE : enforcedMeasure(rule);
  }

  /** The sum of two changes under the same quota. */
  public static QuotaGrowth sum(QuotaGrowth one, QuotaGrowth other) {
    return one.toBuilder()
        .setOverfull(one.getOverfull() || other.getOverfull())
        .setKeys(one.getKeys() + other.getKeys())
        .setNameBytes(one.getNameBytes() + other.getNameBytes())
        .setContentBytes(one.getContentBytes() + other.getContentBytes())
        .build();
  }

  public static boolean addsBytes(QuotaGrowth growth) {
    return growth.getNameBytes() + growth.getContentBytes() > 0;
  }

  /**
   * Whether at most the names of keys grow. Queues take jobs by renaming keys, and the limit on a
   * name's length bounds that growth, so even an overfull quota accepts it.
   */
  public static boolean onlyRenames(QuotaGrowth growth) {
    return growth.getKeys() <= 0 && growth.getContentBytes() <= 0;
  }
}
