package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.quota.QuotaAudit;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.DecisionRecord;
import dev.flotilla.kv.record.GarbageRecord;
import dev.flotilla.kv.record.IntentHeader;
import dev.flotilla.kv.record.IntentRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyLock;
import dev.flotilla.kv.record.LockRecord;
import dev.flotilla.kv.record.PartRecord;
import dev.flotilla.kv.record.PreparedRecord;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.record.RecordValue;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.StateDigest;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The state hash and counts of a key-value group, recomputed from all records. Tests and the
 * simulator verify that they equal the incrementally maintained values at every log position. The
 * hash of a set of records is the sum of their hashes, each of which is {@code
 * StateDigest.change(key, null, value)}.
 *
 * <p>The audit also checks that each set of parts has exactly one owner: a key, a large
 * transaction's write intent, or a garbage record that schedules their deletion.
 *
 * @param actualIndexHash the hash of the actual entries of all indexes and of the lock table
 * @param expectedIndexHash the hash of the entries that the records require. This hash also differs
 *     from {@code actualIndexHash} if parts do not have exactly one owner, or if a record's
 *     summary, a quota counter, the record of pending tombstones or a Redis database's key count is
 *     wrong
 */
public record StateAudit(
    long stateHash, long keys, long keyBytes, long actualIndexHash, long expectedIndexHash) {
  private static final byte[] EMPTY = new byte[0];

  public boolean indexesMatch() {
    return actualIndexHash == expectedIndexHash;
  }

  static StateAudit of(KvEngine engine, KvState state) {
    Sums sums = new Sums();
    sums.clockMillis = state.clockMillis();
    for (ExpiryIndex.DueEntry due :
        state.deferredExpiry().read(0, Slots.COUNT, Integer.MAX_VALUE)) {
      sums.deferred.add(ByteBuffer.wrap(RecordKeys.expiry(due.atMillis(), due.recordKey())));
    }
    for (KeyLock lock : state.locks().locksFrom(ByteString.EMPTY)) {
      if (lock.isPastExpiry(state.clockMillis())) {
        sums.deferred.add(
            ByteBuffer.wrap(
                RecordKeys.expiry(lock.expiresAtMillis(), KeyCodec.dataKey(lock.key()))));
      }
      sums.actualIndexHash += hashOf(lock.key(), lock.lock().getNumber());
    }
    state
        .locks()
        .decisions()
        .forEach((key, decision) ->
            sums.actualIndexHash += StateDigest.change(key, null, decision.bytes()));
    engine.scan(EMPTY, sums::visit);
    sums.actualIndexHash += state.fieldExpiryIndex().digest();
    // Each check adds its number of mismatches, which makes the hashes differ.
    sums.expectedIndexHash += state.databaseCounters().audit().size();
    sums.expectedIndexHash += state.locks().flushes().isSaved() ? 0 : 1;
    sums.expectedIndexHash += state.summaries().countMismatches();
    sums.expectedIndexHash += QuotaAudit.findMismatches(engine, state.quotas(), state).size();
    sums.owners.forEach((parts, owners) -> {
      // Migrating slots are exempt, because their records are copied and deleted one by one.
      if (owners != 1 && !state.slotMigrations().isMoving(KeyCodec.slotOf(parts))) {
        sums.expectedIndexHash += StateDigest.change(parts, null, EMPTY);
      }
    });
    sums.missingIntents.forEach((header, missing) ->
        sums.expectedIndexHash +=
            state.slotMigrations().isMoving(KeyCodec.slotOf(header)) ? 0 : Math.abs(missing));
    return new StateAudit(
        state.stateHash(sums.digest),
        sums.keys,
        sums.keyBytes,
        sums.actualIndexHash,
        sums.expectedIndexHash);
  }

  /** Hashes a locked key with its lock number, the slot's revision when the lock was taken. */
  private static long hashOf(ByteString lockedKey, long number) {
    return StateDigest.change(lockedKey.toByteArray(), null, RecordFormat.slotRecord(number));
  }

  private static final class Sums {
    /**
     * The expiry index entries of keys that are due, but must not expire until their slot's
     * migration or their lock ends. Both hashes exclude these entries.
     */
    private final Set<ByteBuffer> deferred = new TreeSet<>();

    /** The number of owners of each set of parts, by the key of its would-be garbage record. */
    private final Map<byte[], Integer> owners = new TreeMap<>(Arrays::compareUnsigned);

    /** The number of intents that each intent header declares, minus those found, by its key. */
    private final Map<byte[], Integer> missingIntents = new TreeMap<>(Arrays::compareUnsigned);

    /** The entries that the expiry index should have for expired keys. */
    private final Set<ByteBuffer> due = new TreeSet<>();

    private long clockMillis;
    private long digest;
    private long keys;
    private long keyBytes;
    private long actualIndexHash;
    private long expectedIndexHash;

    boolean visit(byte[] key, byte[] value) {
      int slot = KeyCodec.slotOf(key);
      // Key prefixes above the slots hold the indexes and, last, the group's metadata.
      if (slot == RecordKeys.GROUP_METADATA) {
        return false;
      }
      if (slot == KeyCodec.DEFERRED_EXPIRY || deferred.contains(ByteBuffer.wrap(key))) {
        return true;
      }
      if (slot == RecordKeys.EXPIRY
          || slot == KeyCodec.ORDERED_INDEX
          || slot == KeyCodec.TXN_INDEX
          || slot == KeyCodec.PENDING_KEYS) {
        actualIndexHash += StateDigest.change(key, null, value);
        return true;
      }
      digest += StateDigest.change(key, null, value);
      if (slot == KeyCodec.PREPARED) {
        PreparedRecord.parse(value).bySlot().values().forEach(this::expectLocks);
        return true;
      }
      RecordKind kind = RecordKind.of(key);
      RecordValue stored = kind.parse(value);
      keys += kind.countedKeys();
      keyBytes += kind.countedBytes(key, stored);
      kind.forEachIndexKey(key, stored, this::expect);
      if (stored instanceof DataRecord record && !record.isLive(clockMillis)) {
        due.add(ByteBuffer.wrap(RecordKeys.expiry(record.expiresAtMillis(), key)));
      }
      if (stored instanceof LockRecord locks) {
        expectLocks(locks);
      } else if (stored instanceof IntentRecord intent) {
        visitIntent(slot, key, intent);
      } else if (stored instanceof IntentHeader header) {
        missingIntents.merge(key, header.intents(), Integer::sum);
      } else if (stored instanceof DecisionRecord) {
        expectedIndexHash += StateDigest.change(key, null, value);
      } else if (stored instanceof DataRecord data && data.parts() != null) {
        owners.merge(KeyCodec.garbage(slot, data.parts()), 1, Integer::sum);
      } else if (stored instanceof GarbageRecord) {
        owners.merge(key, 1, Integer::sum);
      } else if (stored instanceof PartRecord) {
        owners.putIfAbsent(KeyCodec.garbage(slot, KeyCodec.partsIdOf(key)), 0);
      }
      return true;
    }

    private void expectLocks(LockRecord locks) {
      locks.entries().forEach(entry -> expectedIndexHash += hashOf(entry.key(), locks.number()));
    }

    private void visitIntent(int slot, byte[] key, IntentRecord intent) {
      missingIntents.merge(KeyCodec.intentHeader(slot, KeyCodec.attemptOf(key)), -1, Integer::sum);
      if (intent.stagedParts() != null) {
        owners.merge(KeyCodec.garbage(slot, intent.stagedParts()), 1, Integer::sum);
      }
      byte[] expiry =
          RecordKeys.expiry(
              intent.entry().expiresAtMillis(), KeyCodec.dataKey(slot, KeyCodec.keyOfIntent(key)));
      if (due.contains(ByteBuffer.wrap(expiry)) && deferred.add(ByteBuffer.wrap(expiry))) {
        // The key is due, but the intent's lock defers its expiry, so both hashes must exclude its
        // expiry index entry. The scan has already added that entry when it visited the key's data
        // record.
        expectedIndexHash -= StateDigest.change(expiry, null, EMPTY);
      }
    }

    private void expect(byte[] indexKey) {
      if (!deferred.contains(ByteBuffer.wrap(indexKey))) {
        expectedIndexHash += StateDigest.change(indexKey, null, EMPTY);
      }
    }
  }
}
