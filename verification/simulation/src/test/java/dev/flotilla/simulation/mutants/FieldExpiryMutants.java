package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of hash field expiry. */
final class FieldExpiryMutants {
  private FieldExpiryMutants() {}

  static List<Mutant> all() {
    return List.of(
        of("field-expiry-not-stored", "a read hides due fields without a commit")
            .edit("LazyFieldExpiry", "context.expireFields(key, hash::save);", ""),
        of("field-expiry-unchecked", "the commit of an expiry overwrites later changes")
            .edit(
                "JobTrace",
                "if (isWanted ||",
                "key.needsValidation &= !trace.hasExpiredFields; if (isWanted ||"),
        of("expired-fields-counted", "HLEN counts fields that have expired")
            .edit("ExpiringFields", "Math.max(0, byName.size() - expiredCount)", "byName.size()"),
        of("expired-fields-read", "reads ignore the watermark")
            .edit("ExpiringFields", "field != null && isLive(field) ? field : null", "field"),
        of("empty-hash-stays", "a key outlives its last field")
            .edit("ExpiringFields", "hasPersistentFields ? 0", "true ? 0"),
        of("persistent-fields-expire", "a key ends with its last deadline")
            .edit("ExpiringFields", "hasPersistentFields ? 0", "false ? 0"),
        of("last-deadline-becomes-ttl", "a write takes the last deadline for the expiry of the key")
            .edit(
                "Item",
                "FieldExpiry.keyExpiryOf(type, value, effectiveExpiryMillis)",
                "effectiveExpiryMillis"),
        of("deadline-below-watermark", "a slower clock sets deadlines that have expired")
            .edit("LazyFieldExpiry", "fields == null ? 0 : fields.watermark()", "0"),
        of("backlog-not-indexed", "fields that a read has expired are never removed")
            .edit(
                "DueKeyIndex",
                "fields.dueAt() == 0",
                "fields.dueAt() == 0 || fields.expiredFields() > 0"));
  }

  private static Mutant of(String name, String what) {
    return Mutant.of(name, "fields that expire", what).in(Focus.EXPIRING_FIELDS).within(40);
  }
}
