package dev.flotilla.kv.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import dev.flotilla.kv.engine.KvEngine.KvWrites;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class WriteBackCacheTest {
  private static final int CAPACITY = 8 << 10;

  private final WriteBackCache cache = new WriteBackCache(CAPACITY);

  @Test
  void remembersValuesAndAbsence() {
    cache.put(bytes("a"), bytes("1"));
    cache.put(bytes("empty"), bytes(""));
    cache.put(bytes("gone"), KvEngine.ABSENT);
    cache.putClean(bytes("read"), bytes("2"));
    cache.putClean(bytes("never there"), KvEngine.ABSENT);

    assertThat(cache.get(bytes("a"))).isEqualTo(bytes("1"));
    assertThat(cache.get(bytes("empty"))).hasSize(0).isNotSameAs(KvEngine.ABSENT);
    assertThat(cache.get(bytes("gone"))).isSameAs(KvEngine.ABSENT);
    assertThat(cache.get(bytes("read"))).isEqualTo(bytes("2"));
    assertThat(cache.get(bytes("never there"))).isSameAs(KvEngine.ABSENT);
    assertThat(cache.get(bytes("never seen"))).isNull();
  }

  @Test
  void aShortScanDoesNotCopyTheOtherRecordsOfItsPrefix() {
    WriteBackCache large = new WriteBackCache(16 << 20);
    for (int page = 1_000; page < 2_000; page++) {
      large.put(bytes("page-" + page), new byte[4 << 10]);
    }
    ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    long before = threads.getCurrentThreadAllocatedBytes();

    byte[] first = large.dirtyRecords(bytes("page-"), /* to= */ null).next().getKey();

    long allocated = threads.getCurrentThreadAllocatedBytes() - before;
    assertThat(first).isEqualTo(bytes("page-1000"));
    assertThat(allocated).as("of 4 MB in the range").isLessThan(1 << 20);
  }

  @Test
  void theLastWriteOfAKeyWins() {
    for (String value : new String[] {"1", "2", "longer", "", "3", "longer than any before"}) {
      cache.put(bytes("a"), bytes(value));
      assertThat(cache.get(bytes("a"))).isEqualTo(bytes(value));
    }
    cache.put(bytes("a"), KvEngine.ABSENT);
    assertThat(cache.get(bytes("a"))).isSameAs(KvEngine.ABSENT);
    cache.put(bytes("a"), bytes("4"));
    assertThat(cache.get(bytes("a"))).isEqualTo(bytes("4"));
    assertThat(played(cache.freeze())).containsExactly("a=4");
  }

  @Test
  void recentlyReadRecordsStayAndUnreadOnesAreEvicted() {
    cache.putClean(bytes("used"), bytes("1"));
    cache.putClean(bytes("unused"), bytes("2"));
    for (int i = 0; i < 10_000; i++) {
      cache.putClean(bytes("key-" + i), new byte[180]);
      if (i % 5 == 0) {
        assertThat(cache.get(bytes("used"))).as("after %d others", i).isEqualTo(bytes("1"));
      }
    }
    assertThat(cache.get(bytes("unused"))).isNull();
    assertThat(cache.get(bytes("key-9999"))).hasSize(180);
  }

  @Test
  void cleanRecordsFillMostOfTheCapacityButNeverExceedIt() {
    for (int i = 0; i < 1_000; i++) {
      cache.putClean(bytes("key-" + i), new byte[97]);
    }
    int kept = 0;
    for (int i = 999; i >= 0; i--) {
      kept += cache.get(bytes("key-" + i)) == null ? 0 : 1;
    }
    int fitting = CAPACITY / 128;
    assertThat(kept).isBetween(fitting * 3 / 4, fitting);
  }

  @Test
  void cleanRecordsNeverEvictADirtyRecord() {
    cache.put(bytes("a"), bytes("1"));
    int kept = 0;
    while (cache.putClean(bytes("key-" + kept), new byte[97])) {
      kept++;
    }
    assertThat(kept).isBetween(CAPACITY / 3 / 128, CAPACITY * 2 / 5 / 128);

    assertThat(played(cache.freeze())).containsExactly("a=1");
    assertThat(cache.putClean(bytes("another"), new byte[97])).isTrue();
    cache.release();
    assertThat(cache.get(bytes("a"))).isEqualTo(bytes("1"));
  }

  @Test
  void aFrozenSegmentHasEachKeyOnceInOrderWithItsLastValueAndKeepsIt() {
    cache.put(bytes("b"), bytes("1"));
    cache.put(bytes("a"), bytes("2"));
    cache.put(bytes("b"), bytes("longer than before, so in another place"));
    cache.put(bytes("ab"), bytes("3"));
    cache.put(bytes("a much longer key"), bytes("4"));
    cache.put(bytes(""), bytes("5"));
    cache.put(bytes("c"), KvEngine.ABSENT);
    cache.putClean(bytes("only read"), bytes("6"));
    DirtySegment segment = cache.freeze();

    List<String> expected =
        List.of(
            "=5",
            "a=2",
            "a much longer key=4",
            "ab=3",
            "b=longer than before, so in another place",
            "c deleted");
    assertThat(played(segment)).isEqualTo(expected);

    cache.put(bytes("a"), bytes("9"));
    cache.put(bytes("b"), KvEngine.ABSENT);
    assertThat(played(segment)).isEqualTo(expected);
    assertThat(cache.get(bytes("a"))).isEqualTo(bytes("9"));
    assertThat(cache.get(bytes("ab"))).isEqualTo(bytes("3"));

    cache.release();
    assertThat(played(cache.freeze())).containsExactly("a=9", "b deleted");
  }

  @Test
  void manyKeysThatBeginAlikeAreInOrder() {
    List<String> expected = new ArrayList<>();
    List<Integer> numbers = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      expected.add("the same beginning %02d=%d".formatted(i, i));
      numbers.add(i);
    }
    Collections.shuffle(numbers, new Random(3));
    for (int number : numbers) {
      cache.put(
          bytes("the same beginning %02d".formatted(number)), bytes(Integer.toString(number)));
    }
    assertThat(played(cache.freeze())).isEqualTo(expected);
  }

  @Test
  void frozenKeysAreSortedAsUnsignedBytes() {
    cache.put(new byte[] {(byte) 0x80, 0, 0, 0, 0, 1}, bytes(""));
    cache.put(new byte[] {0x7F, 0, 0, 0, 0, 1}, bytes(""));
    List<Byte> firsts = new ArrayList<>();
    cache
        .freeze()
        .replay((key, value) -> {
          assertThat(value).isNotSameAs(KvEngine.ABSENT);
          firsts.add(key[0]);
        });
    assertThat(firsts).containsExactly((byte) 0x7F, (byte) 0x80);
  }

  /**
   * Compares the cache with a map while its buffer wraps around many times, with scans and freezes
   * in between.
   */
  @Test
  void randomOperationsLoseNoDirtyRecordAndReturnNoWrongValue() {
    Random random = new Random(11);
    Map<String, byte @Nullable []> model = new TreeMap<>();
    Map<String, byte @Nullable []> unwritten = new TreeMap<>();
    Set<String> frozen = new HashSet<>();
    for (int step = 0; step < 60_000; step++) {
      String key = (char) ('a' + random.nextInt(4)) + "-" + random.nextInt(30);
      if (random.nextInt(3) == 0) {
        byte[] value = random.nextInt(5) == 0 ? KvEngine.ABSENT : new byte[random.nextInt(40)];
        random.nextBytes(value);
        long most = WriteBackCache.maxBytes(1, key.length() + value.length);
        if (!cache.hasCapacityFor(most)) {
          if (cache.isFrozen()) {
            cache.release();
            unwritten.keySet().removeAll(frozen);
          }
          frozen.clear();
          Set<String> inSegment = new HashSet<>();
          played(cache.freeze()).forEach(line -> inSegment.add(line.split("[= ]", 2)[0]));
          assertThat(inSegment).isEqualTo(unwritten.keySet());
          frozen.addAll(inSegment);
        }
        cache.put(bytes(key), value);
        model.put(key, value);
        unwritten.put(key, value);
        frozen.remove(key);
      } else if (random.nextInt(200) == 0) {
        assertContainsAll(cache, key, unwritten, model);
      } else {
        byte[] known = cache.get(bytes(key));
        if (known != null || unwritten.containsKey(key)) {
          assertThat(known).as(key).isEqualTo(model.get(key));
        } else {
          cache.putClean(bytes(key), model.getOrDefault(key, KvEngine.ABSENT));
          model.putIfAbsent(key, KvEngine.ABSENT);
        }
      }
    }
  }

  private static void assertContainsAll(
      WriteBackCache cache,
      String from,
      Map<String, byte @Nullable []> unwritten,
      Map<String, byte @Nullable []> model) {
    NavigableMap<String, byte[]> seen = new TreeMap<>();
    cache
        .dirtyRecords(bytes(from), null)
        .forEachRemaining(entry -> {
          String key = new String(entry.getKey(), StandardCharsets.UTF_8);
          assertThat(seen.isEmpty() || seen.lastKey().compareTo(key) < 0).isTrue();
          assertThat(entry.getValue()).isEqualTo(model.get(key));
          seen.put(key, entry.getValue());
        });
    for (String key : unwritten.keySet()) {
      if (key.compareTo(from) >= 0) {
        assertThat(seen).containsKey(key);
      }
    }
    assertThat(seen.headMap(from)).isEmpty();
  }

  @Test
  void unwrittenRecordsThatCrowdABucketAreStillFound() {
    WriteBackCache large = new WriteBackCache(1 << 20);
    int records = 0;
    while (large.hasCapacityFor(64)) {
      large.put(bytes("k" + records), bytes(Integer.toString(records)));
      records++;
    }
    for (int i = 0; i < records; i++) {
      assertThat(large.get(bytes("k" + i))).isEqualTo(bytes(Integer.toString(i)));
    }
    DirtySegment first = large.freeze();
    int all = records;
    while (large.hasCapacityFor(64)) {
      large.put(bytes("k" + all), bytes(Integer.toString(all)));
      all++;
    }
    for (int i = 0; i < all; i++) {
      assertThat(large.get(bytes("k" + i))).isEqualTo(bytes(Integer.toString(i)));
    }
    assertThat(played(first)).hasSize(records);
    large.release();
    assertThat(large.get(bytes("k" + (all - 1)))).isEqualTo(bytes(Integer.toString(all - 1)));
    assertThat(played(large.freeze())).hasSize(all - records);
  }

  /** Clean records also collide in buckets, and are evicted without being written back. */
  @Test
  void aCleanRecordIsNeverReturnedForAnotherKey() {
    Random random = new Random(13);
    WriteBackCache large = new WriteBackCache(256 << 10);
    for (int step = 0; step < 300_000; step++) {
      int number = random.nextInt(12_000);
      byte[] known = large.get(bytes("k" + number));
      if (known != null) {
        assertThat(text(known)).isEqualTo(Integer.toString(number));
      } else {
        large.putClean(bytes("k" + number), bytes(Integer.toString(number)));
      }
    }
  }

  @Test
  void invalidateRemovesACleanRecord() {
    cache.putClean(bytes("a"), bytes("1"));
    cache.invalidate(bytes("a"));
    cache.invalidate(bytes("never there"));
    assertThat(cache.get(bytes("a"))).isNull();
  }

  @Test
  void invalidateRemovesEveryRecordOfACrowdedCache() {
    WriteBackCache large = new WriteBackCache(1 << 20);
    int records = 0;
    while (large.putClean(bytes("k" + records), bytes("1")) && records < 6_000) {
      records++;
    }
    for (int i = 0; i < records; i++) {
      large.invalidate(bytes("k" + i));
      assertThat(large.get(bytes("k" + i))).as("record %d", i).isNull();
    }
  }

  @Test
  void clearDiscardsDirtyRecords() {
    cache.put(bytes("a"), bytes("1"));
    cache.clear();
    assertThat(cache.get(bytes("a"))).isNull();
    assertThat(cache.dirtyRecords(bytes(""), null).hasNext()).isFalse();
    assertThat(cache.hasDirtyRecords()).isFalse();
  }

  @Test
  void getReturnsADefensiveCopy() {
    cache.put(bytes("a"), bytes("1"));
    cache.get(bytes("a"))[0] = 'x';
    assertThat(cache.get(bytes("a"))).isEqualTo(bytes("1"));
  }

  @Test
  void aCapacityThatIsTooSmallIsRefused() {
    assertThatThrownBy(() -> new WriteBackCache(100))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("100");
  }

  @Test
  void onlyOneSegmentCanBeFrozenAtATime() {
    cache.put(bytes("a"), bytes("1"));
    cache.freeze();
    assertThatThrownBy(cache::freeze).isInstanceOf(IllegalStateException.class);
  }

  private static List<String> played(KvWrites writes) {
    List<String> lines = new ArrayList<>();
    writes.replay((key, value) ->
        lines.add(text(key) + (KvEngine.isAbsent(value) ? " deleted" : "=" + text(value))));
    return lines;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }

  /** A gap at the buffer's end and drained locks can make a frozen segment exceed its limit. */
  @Test
  void anOversizedFrozenSegmentLeavesRoomForDrainedRecords() {
    int records = 0;
    while (records < CAPACITY * 7 / 10 / 128) {
      cache.put(bytes("key-" + records++), new byte[97]);
    }
    cache.freeze();
    while (cache.hasCapacityFor(128)) {
      cache.put(bytes("key-" + records++), new byte[97]);
    }
    for (int lock = 0; lock < CAPACITY / 10 / 128; lock++) {
      cache.put(bytes("lock-" + lock), new byte[97]);
    }
    assertThat(cache.get(bytes("key-0"))).hasSize(97);
  }
}
