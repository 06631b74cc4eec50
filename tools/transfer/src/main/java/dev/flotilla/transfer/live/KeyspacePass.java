package dev.flotilla.transfer.live;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.live.Findings.Omission;
import dev.flotilla.transfer.resp.RedisReplies;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** One scan over all keys of a shard in a live migration, which copies or compares them. */
final class KeyspacePass {
  /** Callbacks that let the caller interleave other work with a pass. */
  interface Observer {
    /** Called after each batch of source or target keys. Returns whether to continue. */
    boolean onBatch(int sourceKeys, int targetKeys) throws InterruptedException;

    /**
     * Returns true if the observer will repair the differing keys, or else the pass does so now.
     */
    default boolean deferRepair(int database, List<ByteString> differing) {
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

  private final Findings findings;

  private final boolean deletesTargetOnlyKeys;

  KeyspacePass(ShardCopy copy, Findings findings, boolean deletesTargetOnlyKeys) {
    this.copy = copy;
    this.findings = findings;
    this.deletesTargetOnlyKeys = deletesTargetOnlyKeys;
  }

  void copyAll(Observer observer) throws InterruptedException {
    SourceState before = copy.beginScan();
    for (int database : copy.withRetries(() -> copy.source.databases(before))) {
      copy.scan(
          copy.source.server,
          database,
          keys -> {
            // write() returns why keys could not be copied. An untracked write may use Flotilla's
            // own protocol instead of the target's Redis port.
            recordBatch(
                database,
                keys,
                omissions(copy.write(database, keys, /* isTracked= */ false)),
                before);
            return observer.onBatch(keys.size(), 0);
          });
    }
  }

  /**
   * Compares all keys of both sides, and returns false if the observer stopped the pass. {@code
   * before} is the result of {@link ShardCopy#beginScan}.
   */
  boolean compareAll(SourceState before, Observer observer) throws InterruptedException {
    List<Integer> sourceDatabases = copy.withRetries(() -> copy.source.databases(before));
    for (int database : sourceDatabases) {
      long seen =
          copy.scan(
              copy.source.server,
              database,
              keys -> {
                List<ByteString> differing = copy.findDiffering(database, keys);
                recordBatch(
                    database,
                    keys,
                    differing.isEmpty() || observer.deferRepair(database, differing)
                        ? Map.of()
                        : repair(database, differing),
                    before);
                return observer.onBatch(keys.size(), 0);
              });
      // scan() returns the number of keys, or -1 if the observer stopped it.
      if (seen < 0) {
        return false;
      }
      // checkScan() reports a problem if the scan returned fewer keys than the source says it has.
      // Concurrent changes may explain that, so check again with an allowance for them.
      if (copy.withRetries(() -> copy.source.checkScan(database, seen, before)).isPresent()) {
        long possible = seen + observer.changes();
        copy.withRetries(() -> copy.source.checkScan(database, possible, before))
            .ifPresent(findings.sourceProblems::add);
      }
      findings.mayEvict |=
          seen > 0
              && database < copy.target.databases()
              && copy.withRetries(() -> copy.target.mayEvict(database));
    }
    // Scan the databases that the migration covers and the target supports.
    for (int database : copy.scope.databasesBelow(copy.target.databases())) {
      ShardCopy.BatchVisitor targetVisitor =
          keys -> {
            // The source may refuse to select a database that it does not use.
            handleTargetOnlyKeys(
                database,
                sourceDatabases.contains(database) ? absentInSource(database, keys) : keys);
            return observer.onBatch(0, keys.size());
          };
      if (copy.scan(copy.target.server(), database, targetVisitor) < 0) {
        return false;
      }
    }
    return true;
  }

  /** Returns the source's state, and records any sign that it is stale or incomplete. */
  SourceState inspectSource() throws InterruptedException {
    SourceState now = copy.state();
    copy.withRetries(() -> copy.source.checkState(now)).ifPresent(findings.sourceProblems::add);
    return now;
  }

  private void recordBatch(
      int database, List<ByteString> keys, Map<ByteString, Omission> problems, SourceState state)
      throws InterruptedException {
    // A hash whose fields' expiry times cannot be copied is reported too.
    Map<ByteString, Omission> all = omissions(copy.hashesLosingFieldExpiry(database, keys, state));
    all.putAll(problems);
    all.forEach((key, reason) -> findings.recordUncopied(new DatabaseKey(database, key), reason));
    findings.keys += keys.size();
  }

  /** Copies the keys again, and returns the reason for each key that still differs. */
  private Map<ByteString, Omission> repair(int database, List<ByteString> keys)
      throws InterruptedException {
    Map<ByteString, Omission> problems =
        omissions(copy.write(database, keys, /* isTracked= */ false));
    List<ByteString> written = keys.stream().filter(key -> !problems.containsKey(key)).toList();
    // The source counts as replaced if it has restarted or failed over since the scan began.
    if (!written.isEmpty() && !copy.isSourceReplaced()) {
      List<ByteString> stillDiffering = copy.findDiffering(database, written);
      stillDiffering.forEach(key -> problems.put(key, Omission.KEEPS_DIFFERING));
      findings.repaired += written.size() - stillDiffering.size();
    }
    return problems;
  }

  private static Map<ByteString, Omission> omissions(Map<ByteString, String> reasons) {
    Map<ByteString, Omission> omissions = new LinkedHashMap<>();
    reasons.forEach((key, reason) -> omissions.put(key, new Omission(reason)));
    return omissions;
  }

  List<ByteString> absentInSource(int database, List<ByteString> keys) throws InterruptedException {
    List<Reply> types = copy.withRetries(() -> copy.sourceTypes(database, keys));
    List<ByteString> absent = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      String type = RedisReplies.text(types.get(i));
      if (type.equals("none")) {
        absent.add(keys.get(i));
      } else if (deletesTargetOnlyKeys
          && types.get(i) instanceof Reply.Failure
          && findings.sourceProblems.isEmpty()) {
        findings.sourceProblems.add(
            "The source does not tell whether it has %s (%s). Use a user who may read all keys, or --prefix."
                .formatted(SourceKey.describe(database, keys.get(i)), type));
      }
    }
    return absent;
  }

  /**
   * Deletes the target's keys that the source lacks if that is enabled and safe. Otherwise records
   * them, and whether the migration has seen them in the source earlier.
   */
  void handleTargetOnlyKeys(int database, List<ByteString> keys) throws InterruptedException {
    if (keys.isEmpty()) {
      return;
    }

    // After a restart or failover of the source, the target may have the only copy of a key.
    if (deletesTargetOnlyKeys
        && copy.hasSameDataset(inspectSource())
        && findings.sourceProblems.isEmpty()) {
      // Deletions are taken as a sign that a client is still writing to the source. So do not count
      // keys that are about to expire, whose originals may simply have expired slightly earlier.
      int longLived = copy.longLivedInTarget(database, keys).size();
      long deleted =
          copy
              .withRetries(
                  () -> copy.target.server().inDatabase(database).callForEachKey("DEL", keys))
              .stream()
              .mapToLong(RedisReplies::integer)
              .sum();
      findings.deleted += Math.min(longLived, deleted);
      return;
    }
    copy.longLivedInTarget(database, keys)
        .forEach(key ->
            findings.addTargetOnlyKey(
                new DatabaseKey(database, key), copy.copiedKeyNames.contains(database, key)));
  }
}
