package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.view.KeyPermissions;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/**
 * Chooses the patterns of a job's range lock. An attempt takes its one lock before any other, so a
 * job that lists further keys starts again with more patterns.
 */
final class LockedRanges {
  private LockedRanges() {}

  /**
   * Adds patterns to the job's.
   *
   * @param widens whether to lock their common prefixes, as for too many patterns, within each
   *     database and the user's permissions. That ends the restarts of a script whose listings
   *     depend on each other
   */
  static void add(Job job, Collection<KeyPattern> listed, boolean widens) {
    List<KeyPattern> all = new ArrayList<>(job.lockedRanges);
    all.addAll(listed);
    job.lockedRanges =
        widens || all.size() > KeyPatterns.MAX_COUNT
            ? widen(all, job.commands.getFirst().permissions())
            : List.copyOf(all);
  }

  private static List<KeyPattern> widen(List<KeyPattern> patterns, KeyPermissions permissions) {
    List<ByteString> widened = new ArrayList<>();
    for (ByteString next :
        patterns.stream().map(KeyPattern::getPrefix).sorted(RangeOrder.BYTES).toList()) {
      boolean merges = !widened.isEmpty() && mayMerge(widened.getLast(), next, permissions);
      widened.add(merges ? commonPrefix(widened.removeLast(), next) : next);
    }
    return widened.stream().map(prefix -> KeyPatterns.of(prefix, ByteString.EMPTY)).toList();
  }

  /** A user must not be able to delay the writers of other users' keys. */
  private static boolean mayMerge(ByteString one, ByteString other, KeyPermissions permissions) {
    KeyInterval merged = KeyInterval.ofPrefix(commonPrefix(one, other));
    return RedisKeys.databaseOf(one) == RedisKeys.databaseOf(other)
        && (permissions.mayRead(merged) || permissions.mayWrite(merged));
  }

  private static ByteString commonPrefix(ByteString one, ByteString other) {
    int length = Arrays.mismatch(one.toByteArray(), other.toByteArray());
    return length < 0 ? one : one.substring(0, length);
  }
}
