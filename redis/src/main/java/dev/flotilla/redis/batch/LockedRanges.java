package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Chooses the patterns of a job's range lock. An attempt takes its one lock before any other, so a
 * job that lists further keys starts again with more patterns.
 */
final class LockedRanges {
  private LockedRanges() {}

  /**
   * Adds patterns to the job's.
   *
   * @param widens whether to lock their common prefix in each database, as for too many patterns.
   *     That ends the restarts of a script whose listings depend on each other
   */
  static void add(Job job, Collection<KeyPattern> listed, boolean widens) {
    List<KeyPattern> all = new ArrayList<>(job.lockedRanges);
    all.addAll(listed);
    job.lockedRanges = widens || all.size() > KeyPatterns.MAX_COUNT ? widen(all) : List.copyOf(all);
  }

  private static List<KeyPattern> widen(List<KeyPattern> patterns) {
    Map<Integer, ByteString> byDatabase = new TreeMap<>();
    for (KeyPattern pattern : patterns) {
      ByteString prefix = pattern.getPrefix();
      byDatabase.merge(RedisKeys.databaseOf(prefix), prefix, LockedRanges::commonPrefix);
    }
    return byDatabase.values().stream()
        .map(prefix -> KeyPatterns.of(prefix, ByteString.EMPTY))
        .toList();
  }

  private static ByteString commonPrefix(ByteString one, ByteString other) {
    int length = Arrays.mismatch(one.toByteArray(), other.toByteArray());
    return length < 0 ? one : one.substring(0, length);
  }
}
