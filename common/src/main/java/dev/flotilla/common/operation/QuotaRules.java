package dev.flotilla.common.operation;

import dev.flotilla.proto.kv.v1.QuotaGrowth;
import dev.flotilla.proto.kv.v1.QuotaMeasure;
import dev.flotilla.proto.kv.v1.QuotaRule;

/**
 * The rules of storage quotas that groups, balancers and the control plane must apply identically.
 * A measure is a way of counting usage: legacy sizes (release 0.5's, which omit the entries of
 * Redis streams with consumer groups), exact sizes, or exact sizes of volatile keys (keys with a
 * TTL). A quota is overfull when its usage reaches 1.5 times its limit.
 */
public final class QuotaRules {
  private QuotaRules() {}

  /** Returns the measure to which the quota's limit applies. */
  public static QuotaMeasure enforcedMeasure(QuotaRule rule) {
    return rule.getExactSizes()
        ? QuotaMeasure.QUOTA_MEASURE_EXACT
        : QuotaMeasure.QUOTA_MEASURE_LEGACY;
  }

  /** Returns the measure of the keys that the quota may evict, and of the amount to evict. */
  public static QuotaMeasure evictableMeasure(QuotaRule rule) {
    return rule.getOnlyVolatile() ? QuotaMeasure.QUOTA_MEASURE_VOLATILE : enforcedMeasure(rule);
  }

  /** Returns the sum of two changes in the usage of the same quota. */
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
   * Returns whether nothing grows except possibly key names. Even an overfull quota accepts such a
   * write, because Redis job queue libraries dequeue by renaming keys, and could otherwise not
   * drain their queues. The maximum key length bounds this growth.
   */
  public static boolean onlyRenames(QuotaGrowth growth) {
    return growth.getKeys() <= 0 && growth.getContentBytes() <= 0;
  }
}
