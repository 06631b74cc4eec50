package dev.flotilla.kv.count;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.move.MovableState;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyLock;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.proto.kv.v1.CountKeyspace;
import dev.flotilla.proto.kv.v1.DatabaseCount;
import dev.flotilla.proto.kv.v1.KeyspaceCount;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Answers {@link CountKeyspace}, the query behind Redis's DBSIZE and INFO, from a replica's
 * counters. The count excludes slots that are in a move. The count of a single database also
 * excludes due keys, which have expired but are still stored.
 */
public final class CountQueries {
  /** Limits how many entries of the expiry index one query reads. */
  private static final int MAX_DUE_RECORDS = 10_000;

  private final MovableState state;

  private final RecordStore records;
  private final DatabaseCounters counters;

  public CountQueries(MovableState state, RecordStore records, DatabaseCounters counters) {
    this.state = state;
    this.records = records;
    this.counters = counters;
  }

  public QueryResult answer(CountKeyspace query, long nowMillis, QueryResult.Builder result) {
    if (Integer.compareUnsigned(query.getDatabase(), Databases.COUNT) >= 0) {
      return result
          .setStatus(Status.STATUS_INVALID)
          .setMessage("there is no such database")
          .build();
    }
    long countedMillis =
        query.hasDatabase()
            ? records.ranges().timeOf(Databases.prefix(query.getDatabase()), nowMillis)
            : nowMillis;
    return result
        // The frozen flag tells the balancer that the groups' sum would miss slots in handover.
        .setFrozen(state.slotMigrations().hasSlotsInHandover())
        .setCount(count(query, countedMillis))
        .build();
  }

  private KeyspaceCount.Builder count(CountKeyspace query, long nowMillis) {
    KeyspaceCount.Builder count = KeyspaceCount.newBuilder().setAppliedMillis(state.clockMillis());
    DatabaseTotals totals = counters.countServed();
    if (totals == null) {
      return count.setState(KeyspaceCount.State.STATE_SCANNING);
    }
    if (query.hasDatabase()) {
      if (canUseDueCounter()) {
        if (!counters.dueKeyCounter().advance(records.expiry(), nowMillis)) {
          return count.setState(KeyspaceCount.State.STATE_COUNTING_EXPIRED);
        }
        totals.addAll(-1, counters.dueKeyCounter().totals());
      } else if (!subtractExpired(totals, nowMillis)) {
        return count.setState(KeyspaceCount.State.STATE_EXPIRY_BACKLOG);
      }
      oldestLockMillis(query.getDatabase(), nowMillis).ifPresent(count::setOldestLockMillis);
    }
    for (int database = 0; database < Databases.COUNT; database++) {
      DatabaseCount databaseCount = totals.toProto(database, nowMillis);
      if (databaseCount.getKeys() != 0
          && (!query.hasDatabase() || database == query.getDatabase())) {
        count.addDatabases(databaseCount);
      }
    }
    // Unlike the due keys, expiredKeys is the running total of expired and removed keys.
    return count.setState(KeyspaceCount.State.STATE_COUNTED).setExpiredKeys(counters.expiredKeys());
  }

  /**
   * Returns whether the counter of due keys is accurate. Moves and intents suspend the expiry of
   * some keys, and flushes hide some, which the counter does not track.
   */
  private boolean canUseDueCounter() {
    return !state.slotMigrations().hasMovingSlots()
        && !state.deferredExpiry().hasEntriesToReinsert()
        && !records.flushes().hasTombstones()
        && records.intents().count() == 0;
  }

  /** Subtracts the expired keys that are still stored. Returns false if it cannot find them all. */
  private boolean subtractExpired(DatabaseTotals totals, long nowMillis) {
    // Keys in a moving slot must not expire, so their due entries are taken out of the index, and
    // reinserted after the move.
    if (state.deferredExpiry().hasEntriesToReinsert()) {
      return false;
    }
    int[] found = {0};
    records
        .expiry()
        .forEachDue(
            nowMillis,
            MAX_DUE_RECORDS + 1,
            entries -> {
              found[0] += entries.size();
              if (found[0] <= MAX_DUE_RECORDS) {
                subtract(totals, entries);
              }
            });
    return found[0] <= MAX_DUE_RECORDS;
  }

  private void subtract(DatabaseTotals totals, List<ExpiryIndex.DueEntry> entries) {
    for (ExpiryIndex.DueEntry due : entries) {
      byte[] key = due.recordKey();
      int database = DueKeyCounter.databaseOf(key);
      if (database != Databases.NONE
          && (!records.flushes().mayBeFlushed(key) || records.data(key) != null)
          && !state.slotMigrations().isMoving(KeyCodec.slotOf(key))
          && !records.intents().suspendsExpiry(KeyCodec.slotOf(key), KeyCodec.userKey(key))) {
        totals.add(-1, database, due.atMillis());
      }
    }
  }

  /**
   * Returns when the oldest lock that may affect the database's count was taken. A transaction may
   * be acknowledged before its writes are applied and its locks released, so the count could miss
   * an acknowledged write. The querying balancer therefore repeats its query until the locks that
   * predate its first query are gone.
   *
   * <p>A locked key that is past its expiry time is neither present nor absent until it is
   * unlocked. Its lock is reported with time 0, so that the balancer always waits for it.
   */
  private OptionalLong oldestLockMillis(int database, long nowMillis) {
    ByteString prefix = Databases.prefix(database);
    LongStream intentTimes =
        records.intents().writtenAtMillis(database, slot -> !state.slotMigrations().isMoving(slot));
    LongStream lockTimes =
        records.locks().locksFrom(prefix).stream()
            .takeWhile(lock -> lock.key().startsWith(prefix))
            .filter(lock -> lock.writes() || lock.isPastExpiry(nowMillis))
            .filter(lock -> !state.slotMigrations().isMoving(lock.lock().getSlot()))
            .mapToLong(lock -> lock.isPastExpiry(nowMillis) ? 0 : preparedAtMillis(lock));
    LongStream flushTimes =
        Stream.ofNullable(records.flushes().oldestLock(Databases.bit(database)))
            .mapToLong(lock -> lock.getValue().preparedAtMillis());
    return LongStream.concat(LongStream.concat(lockTimes, intentTimes), flushTimes).min();
  }

  private long preparedAtMillis(KeyLock lock) {
    return records.locks().takenAtMillis(lock).orElseThrow();
  }
}
