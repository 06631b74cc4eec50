package dev.flotilla.transfer.live;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.resp.RedisReplies;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** One scan over all keys of a shard in a live Redis migration, which copies or compares them. */
final class KeyspacePass {
  /** Callbacks that let the caller interleave other work with a pass. */
  interface Observer {
    /** Called after each batch of source or target keys. Returns whether to continue. */
    boolean advanced(int sourceKeys, int targetKeys) throws InterruptedException;

    /**
     * Returns true if the observer will repair the differing keys. Otherwise the pass copies them
     * again immediately.
     */
    default boolean takesOver(int database, List<ByteString> differing) {
      return false;
    }

    /**
     * Returns the number of source changes during the pass so far. SCAN may miss keys that are
     * created or deleted while it runs.
     */
    default long changes() throws InterruptedException {
      return 0;
    }
  }

  private final ShardCopy copy;
  private final Findings found;
  private final boolean prunes;

  KeyspacePass(ShardCopy copy, Findings found, boolean prunes) {
    this.copy = copy;
    this.found = found;
    this.prunes = prunes;
  }

  void copyAll(Observer observer) throws InterruptedException {
    SourceState before = copy.beginScan();
    for (int database : copy.retrying(() -> copy.source.databases(before))) {
      copy.scan(
          copy.source.server,
          database,
          keys -> {
            count(database, keys, copy.write(database, keys, false), before);
            return observer.advanced(keys.size(), 0);
          });
    }
  }

  /**
   * Compares all keys of both sides. Returns false if the observer stopped the pass.
   *
   * @param before the result of {@link ShardCopy#beginScan}
   */
  boolean compareAll(SourceState before, Observer observer) throws InterruptedException {
    List<Integer> used = copy.retrying(() -> copy.source.databases(before));
    for (int database : used) {
      long seen =
          copy.scan(
              copy.source.server,
              database,
              keys -> {
                List<ByteString> differing = copy.differing(database, keys);
                count(
                    database,
                    keys,
                    differing.isEmpty() || observer.takesOver(database, differing)
                        ? Map.of()
                        : repair(database, differing),
                    before);
                return observer.advanced(keys.size(), 0);
              });
      if (seen < 0) {
        return false;
      }
      if (copy.retrying(() -> copy.source.doubtOfScan(database, seen, before)).isPresent()) {
        long possible = seen + observer.changes();
        copy.retrying(() -> copy.source.doubtOfScan(database, possible, before))
            .ifPresent(found.doubts::add);
      }
      found.mayEvict |=
          seen > 0
              && database < copy.target.databases()
              && copy.retrying(() -> copy.target.mayEvict(database));
    }
    for (int database : copy.scope.databasesBelow(copy.target.databases())) {
      ShardCopy.BatchVisitor extras =
          keys -> {
            // The source may refuse to select a database that it does not use.
            handleExtras(database, used.contains(database) ? absentInSource(database, keys) : keys);
            return observer.advanced(0, keys.size());
          };
      if (copy.scan(copy.target.server(), database, extras) < 0) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns the source's current state, and records any sign that the source is stale or
   * incomplete.
   */
  SourceState inspect() throws InterruptedException {
    SourceState now = copy.state();
    copy.retrying(() -> copy.source.doubt(now)).ifPresent(found.doubts::add);
    return now;
  }

  private void count(
      int database, List<ByteString> keys, Map<ByteString, String> problems, SourceState state)
      throws InterruptedException {
    Map<ByteString, String> all = new LinkedHashMap<>(copy.expiringFields(database, keys, state));
    all.putAll(problems);
    all.forEach((key, reason) -> found.omit(new DatabaseKey(database, key), reason));
    found.keys += keys.size();
  }

  /** Copies the keys again, and returns the reason for each key that still differs. */
  private Map<ByteString, String> repair(int database, List<ByteString> keys)
      throws InterruptedException {
    Map<ByteString, String> problems = new LinkedHashMap<>(copy.write(database, keys, false));
    List<ByteString> written = keys.stream().filter(key -> !problems.containsKey(key)).toList();
    if (!written.isEmpty() && !copy.isReplaced()) {
      List<ByteString> still = copy.differing(database, written);
      still.forEach(key -> problems.put(key, Findings.KEEPS_DIFFERING));
      found.repaired += written.size() - still.size();
    }
    return problems;
  }

  List<ByteString> absentInSource(int database, List<ByteString> keys) throws InterruptedException {
    List<Reply> types = copy.retrying(() -> copy.sourceTypes(database, keys));
    List<ByteString> absent = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      String type = RedisReplies.text(types.get(i));
      if (type.equals("none")) {
        absent.add(keys.get(i));
      } else if (prunes && types.get(i) instanceof Reply.Failure && found.doubts.isEmpty()) {
        found.doubts.add(
            "The source does not tell whether it has %s (%s). Use a user who may read all keys, or --prefix."
                .formatted(SourceKey.describe(database, keys.get(i)), type));
      }
    }
    return absent;
  }

  /**
   * Deletes the target's keys that the source lacks if pruning is enabled and safe, and otherwise
   * records them.
   */
  void handleExtras(int database, List<ByteString> keys) throws InterruptedException {
    if (keys.isEmpty()) {
      return;
    }

    // After a restart of the source, the target may have the only copy of a key.
    if (prunes && copy.hasKeptItsData(inspect()) && found.doubts.isEmpty()) {
      // A copy that expires slightly after its original must not count as a deletion, which would
      // suggest an active writer.
      int lasting = copy.lastingInTarget(database, keys).size();
      long deleted =
          copy.retrying(() -> copy.target.server().in(database).each("DEL", keys)).stream()
              .mapToLong(RedisReplies::integer)
              .sum();
      found.deleted += Math.min(lasting, deleted);
      return;
    }
    copy.lastingInTarget(database, keys)
        .forEach(key ->
            found.addExtra(
                new DatabaseKey(database, key), copy.copiedNames.contains(database, key)));
  }
}
