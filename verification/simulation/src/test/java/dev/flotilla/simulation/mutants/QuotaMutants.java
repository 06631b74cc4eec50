package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of quota accounting and eviction. */
final class QuotaMutants {
  private QuotaMutants() {}

  static List<Mutant> all() {
    return List.of(
        of("quota-forgotten-in-restart", "a replica that starts again counts from nothing")
            .edit("QuotaLedger", "onOwnedSlotsChanged(_ -> false, group::owns);", ""),
        of("quota-kept-through-snapshot", "a replica keeps its counts when it gets a snapshot")
            .edit(
                "QuotaLedger",
                "accessTimes.setActive(false);",
                "if (quotas.length > 0) { return; } accessTimes.setActive(false);"),
        of("quota-ignores-moves", "a count stays with the group that a slot has left")
            .edit("KvState", "quotas.onOwnedSlotsChanged(slotTable::owns, table::owns);", ""),
        of("quota-counts-before-the-walk", "a key that is written ahead of the walk counts twice")
            .edit("QuotaLedger", "if (counter.hasScanned(key)) {", "if (key.length > 0) {"),
        of("quota-lost-in-restore", "a restored cluster has no quotas")
            .in(Focus.CUT_QUOTAS)
            .edit("Rebuild", "keys.put(StateKeys.QUOTAS, quotas)", "quotas.size()"),
        of("quota-without-walk", "the keys that a restore has brought are never counted")
            .in(Focus.CUT_QUOTAS)
            .edit(
                "QuotaLedger",
                "new UsageCounter(measure, quota.prefixBytes);",
                "new UsageCounter(measure, revision > 1_000_000 ? null : quota.prefixBytes);"),
        of("eviction-passes-its-prefix", "the search goes on into the keys after the quota")
            .edit(
                "QuotaState",
                "return end == null ?",
                "return end == null || rule.getEvicts() && !isInitializingCounters() ?")
            .edit("QuotaSteps", "&& victim.getKey().startsWith(quota.prefix)", ""),
        of(
                "volatile-policy-evicts-any-key",
                "a key without a TTL is evicted under the volatile policy")
            .edit("VictimSearch", "&& evictable.includes(record)", ""),
        of("every-quota-evicts", "a quota that is to refuse evicts too")
            .edit("QuotaEnforcer", "quota.getEvicts() ? 0 : sum;", "0;")
            .edit("QuotaEnforcer", "if (quota.getEvicts()) {", "if (sum >= 0) {")
            .edit("QuotaEnforcer", ".setEvicts(quota.getEvicts())", ".setEvicts(true)"));
  }

  private static Mutant of(String name, String what) {
    return Mutant.of(name, "quotas", what).in(Focus.QUOTAS).within(20);
  }
}
