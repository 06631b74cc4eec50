package dev.flotilla.control.operations;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.QuotaLimits;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.QuotaList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Validates and prepares changes to the quotas, as far as the feature level allows. */
final class QuotaChanges {
  /** The prefix under which Redis keys are stored, followed by the database number. */
  private static final String REDIS = "redis/";

  private static final Pattern ENDS_IN_DATABASE_NUMBER = Pattern.compile(REDIS + "[0-9]+");
  private static final Pattern IN_DATABASE = Pattern.compile(REDIS + "[0-9]+/.*", Pattern.DOTALL);

  private final ClusterState state;
  private final SortedMap<ByteString, Quota> quotas = new TreeMap<>(RangeOrder.BYTES);

  QuotaChanges(ClusterState state) {
    this.state = state;
    state.quotas().forEach(quota -> quotas.put(quota.getPrefix(), quota));
  }

  PreparedChange set(Quota quota) {
    String name = validateAndQuote(quota.getPrefix());
    check(quota, quota.getPrefix().toStringUtf8());
    for (ByteString other : quotas.keySet()) {
      if (!other.equals(quota.getPrefix())
          && (other.startsWith(quota.getPrefix()) || quota.getPrefix().startsWith(other))) {
        throw RefusedChange.conflict(
            "No quota may lie within another, and there is one on "
                + validateAndQuote(other)
                + ".");
      }
    }
    // The "retired" counters are the evictions and rejections in groups that have since been
    // removed, and are carried over. An allowance from a recount is not.
    Quota old = quotas.getOrDefault(quota.getPrefix(), Quota.getDefaultInstance());
    Quota stored =
        quota.toBuilder()
            .setExactSizes(true)
            .setRetiredEvictedKeys(old.getRetiredEvictedKeys())
            .setRetiredRefusedWrites(old.getRetiredRefusedWrites())
            .build();
    quotas.put(quota.getPrefix(), stored);
    if (quotas.size() > QuotaLimits.MAX_QUOTAS) {
      throw RefusedChange.conflict("A cluster has at most " + QuotaLimits.MAX_QUOTAS + " quotas.");
    }
    return prepare(
        !stored.equals(old),
        "The keys under %s may have %d bytes. Beyond that, %s."
            .formatted(name, quota.getBytes(), describePolicy(quota)));
  }

  private static String describePolicy(Quota quota) {
    if (quota.getOnlyVolatile()) {
      return "those with a TTL that were unused for longest are deleted";
    }
    return quota.getEvicts()
        ? "those that were unused for longest are deleted"
        : "writes that add bytes are refused";
  }

  private static void check(Quota quota, String prefix) {
    if (quota.getBytes() < 1) {
      throw RefusedChange.invalid("A quota has at least one byte.");
    }
    if (ENDS_IN_DATABASE_NUMBER.matcher(prefix).matches()) {
      throw RefusedChange.invalid(
          "'%s' ends inside the number of a Redis database. For that database, write %s/."
              .formatted(prefix, prefix));
    }
    if (prefix.endsWith("*")) {
      throw RefusedChange.invalid(
          "A prefix is no pattern, so this quota would limit nothing. Leave out the *.");
    }
    if (quota.getEvicts() && prefix.isEmpty()) {
      throw RefusedChange.invalid("A quota on all keys may not evict. Name the cache's prefix.");
    }
    if (quota.getEvicts()
        && (REDIS.startsWith(prefix) || prefix.startsWith(REDIS))
        && !IN_DATABASE.matcher(prefix).matches()) {
      throw RefusedChange.invalid(
          "A quota on '%s' would evict the Redis port's own keys, such as its scripts. Name a database, as in redis/1/."
              .formatted(prefix));
    }
  }

  PreparedChange remove(ByteString prefix) {
    String name = validateAndQuote(prefix);
    if (quotas.remove(prefix) == null) {
      throw RefusedChange.notFound("There is no quota on " + name + ".");
    }
    return prepare(/* changes= */ true, "The keys under " + name + " have no quota any more.");
  }

  /** Validates the prefix, and returns it quoted for use in messages. */
  private static String validateAndQuote(ByteString prefix) {
    if (!QuotaLimits.isValidPrefix(prefix)) {
      throw RefusedChange.invalid(
          "A quota's prefix is UTF-8 without control characters, and has at most %d bytes."
              .formatted(QuotaLimits.MAX_PREFIX_BYTES));
    }
    return "'" + prefix.toStringUtf8() + "'";
  }

  private PreparedChange prepare(boolean changes, String summary) {
    StateChange change = new StateChange(state);
    if (changes) {
      change.put(StateKeys.QUOTAS, QuotaList.newBuilder().addAllQuotas(quotas.values()).build());
    }
    // The change migrates no slots, bytes or replicas.
    return new PreparedChange(change, summary, 0, 0, List.of());
  }
}
