package dev.flotilla.transfer.live;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.resp.RespKey;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Replicates the changes of one shard from the source to the target of a live Redis migration, and
 * tracks whether the shard is <em>verified</em>: all its keys have been compared, and no change can
 * have been missed since. At cutover, a verified shard needs only its changed keys compared. Keys
 * that exist only in the target are called extras, and pruning deletes them.
 */
final class ChangeReplicator implements AutoCloseable {
  private static final int MAX_FAILED_VERIFICATIONS = 3;

  private enum State {
    UNVERIFIED,
    VERIFYING,
    VERIFIED
  }

  final ShardCopy copy;

  final DirtyKeys dirtyKeys;

  private final ChangeFeed feed;

  /** Reports the keys that other clients write in the target, by name without their database. */
  private final TargetChanges targetChanges;

  private final boolean prunes;

  private final MigrationHost host;

  /** Receives each omission: a key that could not be copied exactly, with the reason. */
  private final BiConsumer<DatabaseKey, String> omissionListener;

  private final Set<DatabaseKey> streamsWithGroups = new LinkedHashSet<>();
  private final Set<Integer> usedDatabases = new HashSet<>();
  private List<Integer> sourceDatabases = List.of();

  /**
   * The keys that differed from the source after the target reported a write to them. Each counts
   * as another client's write, unless the source's next batch of changes explains it.
   */
  private final Set<DatabaseKey> suspectedTargetWrites = new LinkedHashSet<>();

  /**
   * The number of extras that a comparison counted while no change had ever been missed. More
   * extras than this suggest missed deletions.
   */
  private OptionalLong expectedTargetOnlyCount = OptionalLong.empty();

  private boolean hasEverLostChanges;
  private boolean hasSkippedChanges;

  /** The heap size of the names in {@code streamsWithGroups}, the streams with consumer groups. */
  private long streamBytes;

  private long maxBytes;
  private Findings findings;
  private State state = State.UNVERIFIED;
  private @Nullable String unverifiableReason;

  /** Whether changes were missed since the last full comparison began. */
  private boolean hasLostChanges;

  private int failedVerifications;
  private long changes;

  /** The number of keys deleted from the target before the current findings were started. */
  private long deletedEarlier;

  ChangeReplicator(
      ShardCopy copy,
      ChangeFeed feed,
      boolean prunes,
      MigrationHost host,
      BiConsumer<DatabaseKey, String> omissionListener) {
    this.copy = copy;
    this.feed = feed;
    this.prunes = prunes;
    this.host = host;
    this.omissionListener = omissionListener;
    this.dirtyKeys = new DirtyKeys(copy, host::nanoTime);
    this.targetChanges = new TargetChanges(copy.target, copy.scope);
    this.findings = new Findings(omissionListener);
  }

  /** Subscribes to the source's changes, with a memory limit for the names of changed keys. */
  void subscribe(long maxBytes) {
    this.maxBytes = maxBytes;
    feed.subscribe(maxBytes);
    copy.listHashCache.setLimit(maxBytes / 2);
    if (!prunes && !feed.equals(ChangeFeed.NONE)) {
      copy.copiedKeyNames.allocate(maxBytes / 2);
    }
  }

  ChangeFeed feed() {
    return feed;
  }

  Findings findings() {
    return findings;
  }

  long changes() {
    return changes;
  }

  long deletedKeys() {
    return deletedEarlier + findings.deleted;
  }

  /** Returns why this shard cannot be verified while the application writes, as a clause. */
  Optional<String> unverifiableReason() {
    return Optional.ofNullable(unverifiableReason).or(feed::unreliableReason);
  }

  /**
   * Leaves all keys to be compared at cutover. The feed then need not check the source's command
   * statistics for changes that send no notification, such as FLUSHDB.
   */
  void disableVerification(String reason) {
    unverifiableReason = reason;
    feed.ignoreStatistics();
    stopTracking();
  }

  /**
   * Stops CLIENT TRACKING on the target, which detects other clients' writes. While the shard is
   * unverified, the migration may write over Flotilla's native protocol instead of the tracked
   * connection, and tracking would mistake those writes for another client's. Also drops the cached
   * element hashes of the target's lists, because a list could now change unnoticed.
   */
  private void stopTracking() {
    targetChanges.close();
    copy.listHashCache.clear();
  }

  boolean isVerified() {
    return state == State.VERIFIED
        && unverifiableReason().isEmpty()
        // Every omitted key must be rechecked at cutover, but the findings store only some names.
        && findings.omittedKeys() == findings.omissions.size();
  }

  /**
   * Returns whether all keys should be compared. Missed changes trigger a comparison even if
   * verification is impossible, so that fewer differences remain to be copied at cutover.
   */
  boolean needsComparison() {
    return hasLostChanges || (state != State.VERIFIED && unverifiableReason().isEmpty());
  }

  /**
   * Collects the changes of the source and of the target, with {@code upToNow} all that were made
   * before this call. Returns whether a client has written to the source.
   */
  boolean collectChanges(boolean upToNow) throws InterruptedException {
    if (!upToNow) {
      // Check whether the source has a new master, because a replaced one may keep responding.
      copy.failovers.pollIfDue();
    }
    ChangeBatch batch =
        copy.withRetries(() -> {
          if (upToNow) {
            // A Flotilla source may acknowledge a write before the feed can see it.
            copy.source.awaitAcknowledgedWrites();
          }
          return feed.take(upToNow);
        });
    batch.keys.forEach(dirtyKeys::add);
    reportTargetWrites(batch);
    changes += batch.keys.size();
    if (batch.lossReason != null) {
      onChangesLost(batch.lossReason);
      // Copying a dirty key that the source lacks would delete it from the target. After a restart
      // or failover, the source may have lost such keys, so forget them to keep their copies.
      if (!copy.hasSameDataset(copy.state())) {
        dirtyKeys.clear();
      }
    }
    if (unverifiableReason().isPresent()) {
      stopTracking();
      // The reason may pass, but the writes to the target until then remain unknown.
      state = State.UNVERIFIED;
    }
    ChangeBatch targetBatch = copy.withRetries(() -> targetChanges.take(upToNow));
    if (targetBatch.lossReason != null) {
      onChangesLost(targetBatch.lossReason);
    } else if (!targetBatch.keys.isEmpty()) {
      recheckInAllDatabases(targetBatch.keys.keySet().stream().map(DatabaseKey::name).toList());
    }
    return batch.hasWrites;
  }

  private void reportTargetWrites(ChangeBatch sourceChanges) {
    suspectedTargetWrites.removeAll(sourceChanges.keys.keySet());
    if (!suspectedTargetWrites.isEmpty() && sourceChanges.lossReason == null) {
      if (findings.repaired == 0) {
        host.printProblem(
            "warning: %s was changed or evicted in %s, and is copied again. Let no program write there yet."
                .formatted(
                    MigrationReport.describe(suspectedTargetWrites.iterator().next()),
                    copy.target.name()));
      }
      findings.repaired += suspectedTargetWrites.size();
    }
    suspectedTargetWrites.clear();
  }

  /** Returns whether some of the keys that only the target has may be missed deletions. */
  boolean hasMissedDeletions(Findings last) {
    if (hasSeenAllChanges()) {
      return false;
    }
    return last.targetOnlyKeys.stream()
            .anyMatch(key -> copy.copiedKeyNames.contains(key.database(), key.name()))
        || (hasEverLostChanges
            && last.targetOnlyCount()
                > expectedTargetOnlyCount.orElse(
                    copy.copiedKeyNames.isComplete() ? Long.MAX_VALUE : 0));
  }

  boolean hasSeenAllChanges() {
    return !hasEverLostChanges && !hasSkippedChanges && unverifiableReason().isEmpty();
  }

  /** Discards the feed's changes, which may include deletions, before a full comparison. */
  void skipChanges() throws InterruptedException {
    hasSkippedChanges = true;
    feed.ignoreStatistics();
    feed.skipToNow();
  }

  private void onChangesLost(String cause) {
    if (!hasLostChanges) {
      host.printProblem(cause + ", so all keys are compared.");
    }
    hasLostChanges = true;
    hasEverLostChanges = true;
    stopTracking();
    state = State.UNVERIFIED;
  }

  /** Copies the dirty keys again, with {@code ignoresBackoff} even the delayed large ones. */
  void repairDirtyKeys(boolean ignoresBackoff) throws InterruptedException {
    dirtyKeys.repair(
        findings,
        unverifiableReason().isEmpty() && (state == State.VERIFYING || state == State.VERIFIED),
        ignoresBackoff);
  }

  /**
   * Compares all keys in one scan, a {@link KeyspacePass}, while the application writes. Missed
   * changes abort the verification.
   */
  void compareAll(KeyspacePass.Observer observer) throws InterruptedException {
    if (unverifiableReason().isEmpty()
        && !copy.withRetries(() -> targetChanges.subscribe(maxBytes / 2))) {
      disableVerification(
          copy.target.name()
              + " refuses CLIENT TRACKING, which would show other programs' writes to it");
    }
    copy.listHashCache.clear();
    deletedEarlier += findings.deleted;
    findings = new Findings(omissionListener);
    state = State.VERIFYING;
    hasLostChanges = false;
    streamsWithGroups.clear();
    streamBytes = 0;
    suspectedTargetWrites.clear();
    sourceDatabases = copy.withRetries(() -> copy.source.databases(copy.source.state()));
    copy.onRead(this::onKeyRead);
    // A source that is a replica may be stale, unless it still receives data from its master.
    copy.withRetries(() -> copy.source.awaitMaster(host)).ifPresent(findings.sourceProblems::add);
    KeyspacePass pass = new KeyspacePass(copy, findings, prunes);
    boolean isComplete = pass.compareAll(copy.beginScan(), new Verification(observer));
    pass.inspectSource();
    if (isComplete && state == State.VERIFYING && findings.sourceProblems.isEmpty()) {
      state = State.VERIFIED;
      failedVerifications = 0;
      if (!hasEverLostChanges) {
        expectedTargetOnlyCount = OptionalLong.of(findings.targetOnlyCount());
      }
      return;
    }
    state = State.UNVERIFIED;
    if (unverifiableReason().isEmpty() && !findings.sourceProblems.isEmpty() && !hasLostChanges) {
      findings.sourceProblems.forEach(problem -> host.printProblem("warning: " + problem));
      disableVerification("the comparison may have missed keys of the source");
    } else if (unverifiableReason().isEmpty()
        && ++failedVerifications == MAX_FAILED_VERIFICATIONS) {
      disableVerification("changes were missed during each comparison");
    }
  }

  private void onKeyRead(int database, RespKey read) {
    usedDatabases.add(database);
    if (unverifiableReason != null || (!read.hasConsumerGroups() && streamsWithGroups.isEmpty())) {
      return;
    }
    DatabaseKey key = new DatabaseKey(database, read.name());
    if (read.hasConsumerGroups() ? streamsWithGroups.add(key) : streamsWithGroups.remove(key)) {
      streamBytes += read.hasConsumerGroups() ? key.heapBytes() : -key.heapBytes();
    }
    if (streamBytes > maxBytes / 2) {
      disableVerification("too many streams have consumer groups");
    }
  }

  /**
   * Marks the streams with consumer groups as dirty, because groups can change without a
   * notification. The streams' existing entries are declared unchanged.
   */
  void markConsumerGroupStreamsDirty() {
    streamsWithGroups.forEach(key -> dirtyKeys.add(key, /* keepsOldEntries= */ true));
  }

  boolean mayMissConsumerGroupChanges() {
    return !feed.reportsConsumerGroups() && !streamsWithGroups.isEmpty();
  }

  /** Rechecks the differences that were found while the application was writing. */
  void recheckFindings() throws InterruptedException {
    findings.omissions.keySet().forEach(key -> dirtyKeys.add(key, /* keepsOldEntries= */ false));
    Map<Integer, List<ByteString>> extras = DatabaseKey.byDatabase(findings.targetOnlyKeys);
    findings.targetOnlyKeys.clear();
    for (Map.Entry<Integer, List<ByteString>> database : extras.entrySet()) {
      recheck(database.getKey(), database.getValue());
    }
  }

  private void recheckInAllDatabases(List<ByteString> names) throws InterruptedException {
    for (int database : copy.scope.databasesBelow(copy.target.databases())) {
      if (usedDatabases.contains(database)
          || !copy.withRetries(() -> copy.target.server().inDatabase(database).tryCall("DBSIZE"))
              .equals(Reply.ZERO)) {
        recheck(database, names);
      }
    }
  }

  /**
   * Compares the given keys again. The source has not reported their deletion, so they are deleted
   * from the target only if pruning is enabled.
   */
  private void recheck(int database, List<ByteString> names) throws InterruptedException {
    KeyspacePass pass = new KeyspacePass(copy, findings, prunes);
    names.forEach(name -> copy.listHashCache.remove(new DatabaseKey(database, name)));
    boolean sourceHasDatabase = sourceDatabases.contains(database);
    copy.inBatches(
        names,
        batch -> {
          List<ByteString> differing =
              sourceHasDatabase ? copy.findDiffering(database, batch) : batch;
          List<ByteString> absent =
              sourceHasDatabase ? pass.absentInSource(database, differing) : differing;
          pass.handleTargetOnlyKeys(database, absent);
          Set<ByteString> extras = Set.copyOf(absent);
          for (ByteString name : differing) {
            DatabaseKey key = new DatabaseKey(database, name);
            if (!extras.contains(name)) {
              if (!dirtyKeys.contains(key)) {
                suspectedTargetWrites.add(key);
              }
              dirtyKeys.add(key, /* keepsOldEntries= */ false);
            }
          }
          return true;
        });
  }

  @Override
  public void close() {
    feed.close();
    targetChanges.close();
    copy.close();
  }

  private final class Verification implements KeyspacePass.Observer {
    private final KeyspacePass.Observer observer;
    private final long changesBefore = changes;

    Verification(KeyspacePass.Observer observer) {
      this.observer = observer;
    }

    @Override
    public boolean onBatch(int sourceKeys, int targetKeys) throws InterruptedException {
      if (dirtyKeys.size() > Findings.MAX_TRACKED_KEYS) {
        collectChanges(/* upToNow= */ false); // drops the dirty keys of a replaced master
        repairDirtyKeys(/* ignoresBackoff= */ false);
      }
      return observer.onBatch(sourceKeys, targetKeys)
          && (state == State.VERIFYING || unverifiableReason().isPresent());
    }

    @Override
    public boolean deferRepair(int database, List<ByteString> differing) {
      differing.forEach(
          name -> dirtyKeys.add(new DatabaseKey(database, name), /* keepsOldEntries= */ false));
      return true;
    }

    @Override
    public long changes() throws InterruptedException {
      collectChanges(/* upToNow= */ true);
      return changes - changesBefore;
    }
  }
}
