package dev.flotilla.kv.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.KeyHash;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.proto.kv.v1.FindVictims;
import dev.flotilla.proto.kv.v1.QuotaResult;
import dev.flotilla.proto.kv.v1.Victim;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A single search for keys to evict from a storage quota, using approximate LRU. A fixed-size table
 * holds the last access times of recently used keys, and a sample of it gives the age above which a
 * key is among the oldest eighth. The search then advances a circular cursor through the quota's
 * key names, as in the CLOCK algorithm, and reads only the records of keys of that age. Simply
 * evicting the oldest of the next few names would not work, because keys with a common prefix are
 * adjacent and may all be hot.
 *
 * <p>If only keys with a TTL may be evicted, the table contains only such keys. A key that is
 * missing from the table may then be persistent, which only its record reveals.
 */
final class VictimSearch {
  static final int MAX_KEYS = 4_096;

  private static final double OLDEST_SHARE = 1.0 / 8;

  /** Among keys without a known access time, the search reads at most four per victim. */
  private static final double MIN_SELECTED_SHARE = 1.0 / 4;

  /**
   * If a smaller fraction of the evictable keys has no known access time, finding them is not worth
   * reading all persistent keys.
   */
  private static final double NEGLIGIBLE_SHARE = 1.0 / 64;

  private static final int SAMPLES = 512;
  private static final int SCANNED_NAMES_PER_VICTIM = 16;
  private static final int MAX_NAME_BYTES = 256 << 10;
  private static final int MAX_READ_BYTES = 8 << 20;

  /**
   * A key that may be evicted. {@code writesSince} counts the writes to its slot since it last
   * changed, and orders keys without a known access time.
   */
  private record Candidate(Victim victim, long bytes, long age, long writesSince) {}

  private static final Comparator<Candidate> OLDEST_FIRST =
      Comparator.comparingLong(Candidate::age).thenComparingLong(Candidate::writesSince).reversed();

  private final KvEngine engine;

  private final QuotaGroup group;

  private final RecordStore records;
  private final AccessTimeTable accessTimes;
  private final QuotaState quota;

  /** The number and size of the quota's keys that may be evicted. */
  private final UsageCounter evictable;

  private final FindVictims request;

  /** The number of bytes that evicting the victims should free. */
  private final long excessBytes;

  private final List<ByteString> names = new ArrayList<>();

  /** The fraction of the quota's keys that are considered old enough to evict. */
  private final double oldShare;

  private long minAge;

  /** The maximum age of a candidate. {@code UNKNOWN} exceeds all other ages. */
  private long maxAge = AccessTimeTable.UNKNOWN;

  /** The fraction of the candidates that are selected as victims. */
  private double selectedShare = 1;

  private long namesLeft;
  private long nameBytes;

  VictimSearch(
      KvEngine engine,
      QuotaGroup group,
      RecordStore records,
      AccessTimeTable accessTimes,
      QuotaState quota,
      FindVictims request,
      long excessBytes) {
    this.engine = engine;
    this.group = group;
    this.records = records;
    this.accessTimes = accessTimes;
    this.quota = quota;
    this.request = request;
    this.excessBytes = excessBytes;
    evictable = quota.evictableCounter();
    double needed = Math.max(OLDEST_SHARE, (double) excessBytes / evictable.bytes);
    // Double the fraction after each failed search, as the oldest keys may be locked or moving.
    oldShare = Math.min(1, Math.scalb(needed, quota.failedSearches));
  }

  void run(long nowMillis, Consumer<List<ByteString>> prefetch, QuotaResult.Builder result) {
    chooseAgeThreshold();
    long neededKeys =
        Math.ceilDiv(excessBytes, Math.max(1, evictable.bytes / Math.max(1, evictable.keys)));
    int maxKeys = Math.clamp(request.getMaxKeys(), 1, MAX_KEYS);
    int wanted = (int) Math.min(maxKeys, Math.ceil(neededKeys / selectedShare));
    namesLeft = (long) SCANNED_NAMES_PER_VICTIM * maxKeys;
    boolean hasPersistentKeys = evictable.keys < quota.enforcedCounter().keys;
    boolean sawAll = collectNames(hasPersistentKeys ? maxKeys : wanted);
    prefetch.accept(names);
    List<Candidate> candidates = readCandidates(nowMillis, wanted);
    if (candidates.isEmpty()) {
      quota.keysWithoutVictim += (long) SCANNED_NAMES_PER_VICTIM * maxKeys - namesLeft;
      sawAll |= hasPersistentKeys && quota.keysWithoutVictim >= quota.enforcedCounter().keys;
      // Report whether another search may find victims.
      result.setMore(oldShare < 1 || !sawAll);
      // A failed search makes the next one accept more recently used keys. If there are persistent
      // keys, this search may have met only those, so count a failure only once all keys have been
      // examined. Otherwise short searches add up, so that they can pass many adjacent hot keys.
      long enoughKeys = Math.min(evictable.keys, SCANNED_NAMES_PER_VICTIM * MAX_KEYS);
      if (sawAll || (!hasPersistentKeys && quota.keysWithoutVictim >= enoughKeys)) {
        quota.failedSearches += oldShare < 1 ? 1 : 0;
        quota.keysWithoutVictim = 0;
      }
      return;
    }
    quota.keysWithoutVictim = 0;
    quota.failedSearches = 0;
    candidates.sort(OLDEST_FIRST);
    long bytesToFree = excessBytes;
    for (Candidate next :
        candidates.subList(0, (int) Math.ceil(candidates.size() * selectedShare))) {
      // Stop before a key that would free far too much, unless the request allows overshooting.
      if (bytesToFree <= 0 || (next.bytes > 2 * bytesToFree && !request.getRoundsUp())) {
        return;
      }
      result.addVictims(next.victim);
      bytesToFree -= next.bytes;
    }
  }

  private void chooseAgeThreshold() {
    double unknownShare =
        1 - Math.min(1, (double) accessTimes.size(quota.id) / Math.max(1, evictable.keys));
    if (oldShare >= 1) {
      minAge = 0;
    } else if (unknownShare >= oldShare) {
      minAge = AccessTimeTable.UNKNOWN;
      selectedShare = Math.max(MIN_SELECTED_SHARE, oldShare / unknownShare);
    } else {
      long[] ages = accessTimes.sampleAges(quota.id, SAMPLES);
      minAge = ages[(int) (ages.length * (1 - oldShare) / (1 - unknownShare)) % ages.length];
      if (quota.rule.getOnlyVolatile() && unknownShare < NEGLIGIBLE_SHARE) {
        maxAge = AccessTimeTable.UNKNOWN - 1;
      }
    }
  }

  /** Collects old keys' names, circularly from the cursor. Returns whether it examined all keys. */
  private boolean collectNames(int wanted) {
    byte[] cursor = KeyCodec.orderedIndexKey(quota.searchFrom);
    return collectNames(cursor, quota.indexEnd(), wanted)
        && collectNames(KeyCodec.orderedIndexKey(quota.prefix), cursor, wanted);
  }

  private boolean collectNames(byte[] from, byte @Nullable [] to, int wanted) {
    boolean[] complete = {true};
    engine.scan(
        from,
        to,
        (key, _) -> {
          ByteString name = KeyCodec.userKeyOfIndexKey(key);
          if (names.size() >= wanted || nameBytes >= MAX_NAME_BYTES || namesLeft-- <= 0) {
            quota.searchFrom = name;
            complete[0] = false;
          } else if (isOld(name) && isServedAndUnlocked(name)) {
            names.add(name);
            nameBytes += name.size();
          }
          return complete[0];
        });
    return complete[0];
  }

  private boolean isOld(ByteString name) {
    long age = accessTimes.ageOf(KeyHash.of(name));
    return age >= minAge && age <= maxAge;
  }

  private boolean isServedAndUnlocked(ByteString name) {
    int slot = Slots.of(name);
    return group.serves(slot) && records.locks().findLock(slot, name) == null;
  }

  private List<Candidate> readCandidates(long nowMillis, int wanted) {
    List<Candidate> candidates = new ArrayList<>(names.size());
    long readBytes = 0;
    for (ByteString name : names) {
      if (readBytes >= MAX_READ_BYTES || candidates.size() >= wanted) {
        quota.searchFrom = name;
        break;
      }
      byte[] key = KeyCodec.dataKey(name);
      DataRecord record = Objects.requireNonNull(records.stored(key));
      readBytes += record.isCollection() ? record.valueBytes() : record.loadedBytes().length;
      if (record.isLive(nowMillis)
          && !records.flushes().isFlushed(key, record)
          && evictable.includes(record)) {
        candidates.add(
            new Candidate(
                Victim.newBuilder().setKey(name).setChangeRevision(record.changeRevision()).build(),
                evictable.bytesOf(key, record),
                accessTimes.ageOf(KeyHash.of(name)),
                group.revision(KeyCodec.slotOf(key)) - record.changeRevision()));
      }
    }
    return candidates;
  }
}
