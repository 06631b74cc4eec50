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
 * Replicates the changes of one shard during a live Redis migration, and tracks whether the shard
 * is <em>verified</em>: all its keys have been compared, and no change can have been missed since.
 * At cutover, a verified shard needs only its changed keys compared. Keys that exist only in the
 * target are called extras, and pruning deletes them.
 */
final class ChangeReplicator implements AutoCloseable {
  private static final int MAX_FAILED_VERIFICATIONS = 3;

  private enum State {
    UNVERIFIED,
    VERIFYING,
    VERIFIED
  }

  final ShardCopy copy;
  final DirtyKeys dirty;

  private final ChangeFeed feed;
  private final TargetChanges targetChanges;
  private final boolean prunes;
  private final MigrationHost host;
  private final BiConsumer<DatabaseKey, String> omitted;
  private final Set<DatabaseKey> streamsWithGroups = new LinkedHashSet<>();
  private final Set<Integer> usedDatabases = new HashSet<>();
  private List<Integer> sourceDatabases = List.of();

  /**
   * The keys that differed after a change in the target. Each is blamed on another writer, unless
   * the source's next batch of changes includes it.
   */
  private final Set<DatabaseKey> suspects = new LinkedHashSet<>();

  /**
   * The number of keys that legitimately exist only in the target, once a comparison with no
   * earlier missed changes has counted them.
   */
  private OptionalLong ownKeys = OptionalLong.empty();

  private boolean hasEverLostChanges;
  private boolean hasSkippedChanges;
  private long streamBytes;
  private long maxBytes;
  private Findings found;
  private State state = State.UNVERIFIED;
  private @Nullable String whyUnverifiable;
  private boolean hasLostChanges;
  private int failedVerifications;
  private long changes;
  private long deletedEarlier;

  ChangeReplicator(
      ShardCopy copy,
      ChangeFeed feed,
      boolean prunes,
      MigrationHost host,
      BiConsumer<DatabaseKey, String> omitted) {
    this.copy = copy;
    this.feed = feed;
    this.prunes = prunes;
    this.host = host;
    this.omitted = omitted;
    this.dirty = new DirtyKeys(copy, host::nanoTime);
    this.targetChanges = new TargetChanges(copy.target, copy.scope);
    this.found = new Findings(omitted);
  }

  /**
   * Subscribes to the source's changes.
   *
   * @param maxBytes the memory limit for the names of changed keys
   */
  void subscribe(long maxBytes) {
    this.maxBytes = maxBytes;
    feed.subscribe(maxBytes);
    copy.lists.setLimit(maxBytes / 2);
    if (!prunes && !feed.equals(ChangeFeed.NONE)) {
      copy.copiedNames.start(maxBytes / 2);
    }
  }

  ChangeFeed feed() {
    return feed;
  }

  Findings found() {
    return found;
  }

  long changes() {
    return changes;
  }

  long deletedKeys() {
    return deletedEarlier + found.deleted;
  }

  /**
   * Returns why this shard cannot be verified while the application writes, as a clause for a
   * message.
   */
  Optional<String> whyUnverifiable() {
    return Optional.ofNullable(whyUnverifiable).or(feed::blindSpot);
  }

  void forgoVerification(String why) {
    whyUnverifiable = why;
    feed.ignoreStatistics();
    stopTracking();
  }

  /**
   * Stops client tracking on the target. Writes to an unverified shard bypass the Redis connection,
   * so tracking would attribute them to another client.
   */
  private void stopTracking() {
    targetChanges.close();
    copy.lists.clear();
  }

  boolean isVerified() {
    return state == State.VERIFIED
        && whyUnverifiable().isEmpty()
        && found.omittedKeys() == found.omissions.size();
  }

  /**
   * Returns whether all keys should be compared. Missed changes trigger a comparison even if
   * verification is impossible, because that shortens the final comparison.
   */
  boolean needsComparison() {
    return hasLostChanges || (state != State.VERIFIED && whyUnverifiable().isEmpty());
  }

  /**
   * Collects the changes of the source and of the target. Returns whether a client has written to
   * the source.
   */
  boolean collect(boolean upToNow) throws InterruptedException {
    if (!upToNow) {
      copy.failovers.pollIfDue();
    }
    ChangeBatch batch =
        copy.retrying(() -> {
          if (upToNow) {
            copy.source.awaitAcknowledgedWrites();
          }
          return feed.take(upToNow);
        });
    batch.keys.forEach(dirty::add);
    reportSuspects(batch);
    changes += batch.keys.size();
    if (batch.loss != null) {
      lose(batch.loss);
      // A pending key that a restarted source lacks was lost, not deleted, so its copy must be
      // kept.
      if (!copy.hasKeptItsData(copy.state())) {
        dirty.clear();
      }
    }
    if (whyUnverifiable().isPresent()) {
      stopTracking();
    }
    ChangeBatch foreign = copy.retrying(() -> targetChanges.take(upToNow));
    if (foreign.loss != null) {
      lose(foreign.loss);
    } else if (!foreign.keys.isEmpty()) {
      recheckInAllDatabases(foreign.keys.keySet().stream().map(DatabaseKey::name).toList());
    }
    return batch.hasWrites;
  }

  private void reportSuspects(ChangeBatch sourceChanges) {
    suspects.removeAll(sourceChanges.keys.keySet());
    if (!suspects.isEmpty() && sourceChanges.loss == null) {
      if (found.repaired == 0) {
        host.problem(
            "warning: %s was changed or evicted in %s, and is copied again. Let no program write there yet."
                .formatted(
                    MigrationReport.describe(suspects.iterator().next()), copy.target.name()));
      }
      found.repaired += suspects.size();
    }
    suspects.clear();
  }

  /**
   * Returns whether some of the keys that only the target has may be deletions that were missed.
   */
  boolean hasMissedDeletions(Findings last) {
    if (hasSeenAllChanges()) {
      return false;
    }
    return last.extras.stream()
            .anyMatch(key -> copy.copiedNames.contains(key.database(), key.name()))
        || (hasEverLostChanges
            && last.extraKeys()
                > ownKeys.orElse(copy.copiedNames.isComplete() ? Long.MAX_VALUE : 0));
  }

  boolean hasSeenAllChanges() {
    return !hasEverLostChanges && !hasSkippedChanges && whyUnverifiable().isEmpty();
  }

  /** Discards the pending changes before a full comparison. Deletions may be among them. */
  void skipChanges() throws InterruptedException {
    hasSkippedChanges = true;
    feed.ignoreStatistics();
    feed.skipToNow();
  }

  private void lose(String cause) {
    if (!hasLostChanges) {
      host.problem(cause + ", so all keys are compared.");
    }
    hasLostChanges = true;
    hasEverLostChanges = true;
    stopTracking();
    state = State.UNVERIFIED;
  }

  void repair(boolean includesDeferred) throws InterruptedException {
    dirty.repair(
        found,
        whyUnverifiable().isEmpty() && (state == State.VERIFYING || state == State.VERIFIED),
        includesDeferred);
  }

  /** Compares all keys while the application writes. Missed changes abort the verification. */
  void compareAll(KeyspacePass.Observer between) throws InterruptedException {
    if (whyUnverifiable().isEmpty()
        && !copy.retrying(() -> targetChanges.subscribe(maxBytes / 2))) {
      forgoVerification(
          copy.target.name()
              + " refuses CLIENT TRACKING, which would show other programs' writes to it");
    }
    copy.lists.clear();
    deletedEarlier += found.deleted;
    found = new Findings(omitted);
    state = State.VERIFYING;
    hasLostChanges = false;
    streamsWithGroups.clear();
    streamBytes = 0;
    suspects.clear();
    sourceDatabases = copy.retrying(() -> copy.source.databases(copy.source.state()));
    copy.onRead(this::remember);
    copy.retrying(() -> copy.source.awaitMaster(host)).ifPresent(found.doubts::add);
    KeyspacePass pass = new KeyspacePass(copy, found, prunes);
    boolean isComplete = pass.compareAll(copy.beginScan(), new Verification(between));
    pass.inspect();
    if (isComplete && state == State.VERIFYING && found.doubts.isEmpty()) {
      state = State.VERIFIED;
      failedVerifications = 0;
      if (!hasEverLostChanges) {
        ownKeys = OptionalLong.of(found.extraKeys());
      }
      return;
    }
    state = State.UNVERIFIED;
    if (whyUnverifiable().isEmpty() && !found.doubts.isEmpty() && !hasLostChanges) {
      found.doubts.forEach(doubt -> host.problem("warning: " + doubt));
      forgoVerification("the comparison may have missed keys of the source");
    } else if (whyUnverifiable().isEmpty() && ++failedVerifications == MAX_FAILED_VERIFICATIONS) {
      forgoVerification("changes were missed during each comparison");
    }
  }

  private void remember(int database, RespKey read) {
    usedDatabases.add(database);
    if (whyUnverifiable != null || (!read.hasGroups() && streamsWithGroups.isEmpty())) {
      return;
    }
    DatabaseKey key = new DatabaseKey(database, read.name());
    if (read.hasGroups() ? streamsWithGroups.add(key) : streamsWithGroups.remove(key)) {
      streamBytes += read.hasGroups() ? key.heapBytes() : -key.heapBytes();
    }
    if (streamBytes > maxBytes / 2) {
      forgoVerification("too many streams have consumer groups");
    }
  }

  /**
   * Marks the streams with consumer groups as dirty, because groups can change without a
   * notification.
   */
  void markStreamsWithGroups() {
    streamsWithGroups.forEach(key -> dirty.add(key, true));
  }

  boolean hasUnreportedConsumers() {
    return !feed.reportsConsumerGroups() && !streamsWithGroups.isEmpty();
  }

  /** Rechecks the differences that were found while the application was writing. */
  void recheckFindings() throws InterruptedException {
    found.omissions.keySet().forEach(key -> dirty.add(key, false));
    Map<Integer, List<ByteString>> extras = DatabaseKey.byDatabase(found.extras);
    found.extras.clear();
    for (Map.Entry<Integer, List<ByteString>> database : extras.entrySet()) {
      recheck(database.getKey(), database.getValue());
    }
  }

  private void recheckInAllDatabases(List<ByteString> names) throws InterruptedException {
    for (int database : copy.scope.databasesBelow(copy.target.databases())) {
      if (usedDatabases.contains(database)
          || !copy.retrying(() -> copy.target.server().in(database).ask("DBSIZE"))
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
    KeyspacePass pass = new KeyspacePass(copy, found, prunes);
    names.forEach(name -> copy.lists.remove(new DatabaseKey(database, name)));
    boolean sourceHasDatabase = sourceDatabases.contains(database);
    copy.inBatches(
        names,
        batch -> {
          List<ByteString> differing = sourceHasDatabase ? copy.differing(database, batch) : batch;
          List<ByteString> absent =
              sourceHasDatabase ? pass.absentInSource(database, differing) : differing;
          pass.handleExtras(database, absent);
          Set<ByteString> extras = Set.copyOf(absent);
          for (ByteString name : differing) {
            DatabaseKey key = new DatabaseKey(database, name);
            if (!extras.contains(name)) {
              if (!dirty.contains(key)) {
                suspects.add(key);
              }
              dirty.add(key, false);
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
    private final KeyspacePass.Observer between;
    private final long changesBefore = changes;

    Verification(KeyspacePass.Observer between) {
      this.between = between;
    }

    @Override
    public boolean advanced(int sourceKeys, int targetKeys) throws InterruptedException {
      if (dirty.size() > Findings.MAX_REMEMBERED) {
        repair(false);
      }
      return between.advanced(sourceKeys, targetKeys)
          && (state == State.VERIFYING || whyUnverifiable().isPresent());
    }

    @Override
    public boolean takesOver(int database, List<ByteString> differing) {
      differing.forEach(name -> dirty.add(new DatabaseKey(database, name), false));
      return true;
    }

    @Override
    public long changes() throws InterruptedException {
      collect(true);
      return changes - changesBefore;
    }
  }
}
