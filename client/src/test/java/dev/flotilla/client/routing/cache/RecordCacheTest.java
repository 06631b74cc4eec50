package dev.flotilla.client.routing.cache;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.RecordCache.State;
import dev.flotilla.common.slot.KeyHash;
import dev.flotilla.proto.kv.v1.ValueType;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.Test;

class RecordCacheTest {
  private static final int GROUP = 7;
  private static final long SHARE = 1 << 20;

  private record Stored(ByteString key, long stamp, State standing, CachedRecord record) {}

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("key-" + number);
  }

  private static ByteString bytes(int size, SplittableRandom random) {
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private static CachedRecord record(ByteString value, long number) {
    ValueType type = ValueType.forNumber((int) (number % 3));
    return new CachedRecord(type, value, number, number + 1, number + 2, number % 2 == 0);
  }

  private static void put(RecordCache cache, ByteString key, ByteString value) {
    cache.put(KeyHash.of(key), key, GROUP, 1, State.FILLED, record(value, 1));
  }

  private static long find(RecordCache cache, ByteString key) {
    return cache.find(KeyHash.of(key), key, GROUP, 0);
  }

  /**
   * Runs random operations against a model and returns the hit count. The cache may evict any
   * record, but may return only the latest record stored under a hash.
   */
  private static int hitsBesideModel(long seed, int keys, int maxValue, IntToLongFunction hashes) {
    SplittableRandom random = new SplittableRandom(seed);
    RecordCache cache = new RecordCache(SHARE / 2);
    Map<Long, Stored> model = new HashMap<>();
    int hits = 0;
    for (int step = 1; step <= 20_000; step++) {
      int number = random.nextInt(keys);
      ByteString key = key(number);
      long hash = hashes.applyAsLong(number);
      int kind = random.nextInt(10);
      if (kind < 4) {
        CachedRecord record =
            kind == 0 ? CachedRecord.ABSENT : record(bytes(random.nextInt(maxValue), random), step);
        State standing = random.nextBoolean() ? State.FILLED : State.SPECULATIVE;
        cache.put(hash, key, GROUP, step, standing, record);
        model.put(hash, new Stored(key, step, standing, record));
      } else if (kind == 4) {
        if (cache.find(hash) != RecordCache.NONE) {
          cache.drop(cache.find(hash));
        }
        model.remove(hash);
      }
      long address = cache.find(hash, key, GROUP, 0);
      if (address != RecordCache.NONE) {
        hits += kind > 4 ? 1 : 0;
        long stamp = cache.fillNumber(address);
        Stored found = new Stored(key, stamp, cache.state(address), cache.read(address, hash, key));
        if (!found.equals(model.get(hash))) {
          assertThat(found).as("seed %d, step %d", seed, step).isEqualTo(model.get(hash));
        }
      } else if (kind < 4) {
        throw new AssertionError("seed " + seed + " has lost the record of step " + step);
      }
    }
    assertThat(cache.bytes()).isLessThanOrEqualTo(SHARE / 2);
    return hits;
  }

  @Test
  void aHitAlwaysReturnsTheLatestRecordOfAKey() {
    assertThat(hitsBesideModel(1, 100, 200, it -> KeyHash.of(key(it)))).isGreaterThan(7_000);
    assertThat(hitsBesideModel(2, 3_000, 600, it -> KeyHash.of(key(it)))).isGreaterThan(1_000);
    assertThat(hitsBesideModel(3, 200, 8_000, it -> KeyHash.of(key(it)))).isGreaterThan(1_000);
  }

  @Test
  void keysWithOneHashOrOneBucketOnlyPushEachOtherOut() {
    assertThat(hitsBesideModel(4, 60, 600, number -> number % 20)).isPositive();
    assertThat(hitsBesideModel(5, 60, 600, number -> (long) number << 32)).isPositive();
    assertThat(hitsBesideModel(6, 2_000, 600, number -> number % 300 - 150)).isPositive();
  }

  @Test
  void theCacheStaysWithinItsMemoryLimitForAllKeyAndValueSizes() {
    SplittableRandom random = new SplittableRandom(7);
    int[][] sizes = {{8, 0}, {8, 128}, {RecordCache.MAX_KEY_BYTES, RecordCache.MAX_VALUE_BYTES}};
    for (int[] size : sizes) {
      RecordCache cache = new RecordCache(SHARE);
      ByteString value = bytes(size[1], random);
      for (long written = 0; written < 4 * SHARE; written += 48 + size[0] + size[1]) {
        put(cache, bytes(size[0], random), value);
      }
      assertThat(cache.bytes()).isBetween(SHARE / 2, SHARE);
    }
  }

  @Test
  void aLowerLimitEvictsTheOldestRecordsAndAHigherOneLetsItGrowAgain() {
    RecordCache cache = new RecordCache(SHARE);
    ByteString value = ByteString.copyFrom(new byte[1_000]);
    for (int round = 0; round < 3; round++) {
      int last = 2_000 * round + 1_999;
      cache.setLimit(SHARE);
      for (int i = 2_000 * round; i <= last; i++) {
        put(cache, key(i), value);
      }
      assertThat(cache.bytes()).isGreaterThan(SHARE * 3 / 4);
      assertThat(find(cache, key(last - 600))).isNotEqualTo(RecordCache.NONE);

      cache.setLimit(SHARE / 2);
      assertThat(cache.bytes()).isLessThanOrEqualTo(SHARE / 2);
      assertThat(find(cache, key(last - 600))).isEqualTo(RecordCache.NONE);
      assertThat(find(cache, key(last - 100))).isNotEqualTo(RecordCache.NONE);
    }
  }

  @Test
  void anEmptyCacheUsesAlmostNoMemory() {
    assertThat(new RecordCache(1L << 34).bytes()).isLessThan(8 << 10);
  }

  @Test
  void aValueThatIsTooLargeDropsTheOldOne() {
    RecordCache cache = new RecordCache(SHARE);
    put(cache, key(1), key(2));
    put(cache, key(1), ByteString.copyFrom(new byte[RecordCache.MAX_VALUE_BYTES + 1]));
    assertThat(find(cache, key(1))).isEqualTo(RecordCache.NONE);
  }

  @Test
  void aRecordIsFoundOnlyForItsGroupAndUntilItIsOutdated() {
    RecordCache cache = new RecordCache(SHARE);
    cache.put(5, key(1), GROUP, 10, State.FILLED, CachedRecord.ABSENT);
    assertThat(cache.find(5, key(1), GROUP, 10)).isNotEqualTo(RecordCache.NONE);
    assertThat(cache.find(5, key(1), GROUP, 11)).isEqualTo(RecordCache.NONE);
    assertThat(cache.find(5, key(1), GROUP + 1, 10)).isEqualTo(RecordCache.NONE);
  }

  @Test
  void aRecordThatIsReadOutlastsThoseThatAreNot() {
    RecordCache cache = new RecordCache(SHARE);
    ByteString value = ByteString.copyFrom(new byte[1_000]);
    put(cache, key(0), value);
    for (int i = 1; i < 5_000; i++) {
      put(cache, key(i), value);
      assertThat(cache.read(find(cache, key(0)), KeyHash.of(key(0)), key(0)).isPresent()).isTrue();
    }
    assertThat(find(cache, key(1))).isEqualTo(RecordCache.NONE);
  }
}
