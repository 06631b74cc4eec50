package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.list;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.env.SimulatedDisk;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ListingTest {
  private final KvReplica replica = KvReplica.owningAll();

  @AfterEach
  void close() {
    replica.close();
  }

  private void putAll(Stream<String> keys, String value) {
    replica.applyEntry(keys.map(key -> put(key, value)).toArray(Command[]::new));
  }

  /** Returns how many keys a page examines in its search for an infix that none of them has. */
  private int examinedKeys() {
    Query.Builder query = list("", 10).toBuilder();
    query.getListBuilder().setInfix(utf8("absent"));
    return Integer.parseInt(replica.query(query.build()).getNextKey().toStringUtf8());
  }

  @Test
  void aPageExaminesABoundedNumberOfKeys() {
    putAll(IntStream.range(0, 5_000).mapToObj("%04d"::formatted), "v");
    assertThat(examinedKeys()).isEqualTo(1_024);
  }

  @Test
  void anEmptyStoreHasNoKeys() {
    QueryResult page = replica.query(list("", 10));
    assertThat(page.getStatus()).isEqualTo(Status.STATUS_OK);
    assertThat(page.getKeysCount()).isZero();
    assertThat(page.getNextKey().isEmpty()).isTrue();
  }

  @Test
  void pagesTogetherAreAllKeysInTheirOrder() {
    List<String> keys =
        Stream.concat(
                IntStream.range(0, 300).mapToObj(i -> "key" + i),
                IntStream.range(0, 40).mapToObj(i -> "{tag}" + i))
            .sorted()
            .toList();
    putAll(keys.stream(), "v");
    putAll(keys.stream(), "value");
    for (int limit : new int[] {1, 7, 340, 1_000}) {
      assertThat(all(KeyInterval.ofPrefix(utf8("")), limit)).as("limit %d", limit).isEqualTo(keys);
    }
    assertThat(all(KeyInterval.ofPrefix(utf8("key29")), 4))
        .isEqualTo(keys.stream().filter(key -> key.startsWith("key29")).toList());
    assertThat(all(new KeyInterval(utf8("key298"), utf8("key3")), 4))
        .containsExactly("key298", "key299");
    assertThat(all(KeyInterval.ofPrefix(utf8("no such")), 10)).isEmpty();
  }

  @Test
  void aKeyLeavesTheListWhenItIsDeletedOrExpires() {
    putAll(Stream.of("a", "b", "c"), "v");
    replica.apply(Commands.delete("b"));
    replica.apply(Commands.putFor("c", "v", 1_000));
    replica.groupMillis = replica.nowMillis + 1_000;
    assertThat(all(KeyInterval.ofPrefix(utf8("")), 10)).containsExactly("a");
    replica.apply(put("b", "again"));
    assertThat(all(KeyInterval.ofPrefix(utf8("")), 10)).containsExactly("a", "b");
  }

  @Test
  void aListedKeyHasItsRevisionSizeAndExpiry() {
    replica.apply(put("k", "1"));
    replica.apply(Commands.putFor("k", "12345", 1_000));
    KeyInfo info = replica.query(list("", 10)).getKeys(0);
    assertThat(info.getRevision()).isEqualTo(2);
    assertThat(info.getSizeBytes()).isEqualTo(5);
    assertThat(info.getExpiresAtMillis()).isEqualTo(replica.nowMillis + 1_000);
    assertThat(info.hasValue()).isFalse();
  }

  @Test
  void valuesAreListedUpToASize() {
    replica.apply(put("a", "12345"));
    replica.apply(put("b", "123456"));
    replica.apply(put("c", ""));
    List<KeyInfo> keys =
        replica.query(list(KeyInterval.ofPrefix(utf8("")), 10, 1_000, 5)).getKeysList();
    assertThat(keys).extracting(KeyInfo::hasValue).containsExactly(true, false, true);
    assertThat(keys.getFirst().getValue().toStringUtf8()).isEqualTo("12345");
    assertThat(keys.get(1).getSizeBytes()).isEqualTo(6);
  }

  @Test
  void aPageEndsWhenItsBytesAreUsedUpAndHasOneKeyAtLeast() {
    putAll(IntStream.range(0, 50).mapToObj(i -> "k" + (100 + i)), "v".repeat(96));
    KeyInterval all = KeyInterval.ofPrefix(utf8(""));
    assertThat(replica.query(list(all, 1_000, 1_000, 96)).getKeysCount()).isEqualTo(10);
    assertThat(replica.query(list(all, 1_000, 1_000, 0)).getKeysCount()).isEqualTo(50);
    assertThat(replica.query(list(all, 1_000, 20, 0)).getKeysCount()).isEqualTo(5);
    QueryResult page = replica.query(list(all, 1_000, 1, 96));
    assertThat(page.getKeysCount()).isEqualTo(1);
    assertThat(page.getNextKey().toStringUtf8()).isEqualTo("k101");
  }

  /** Otherwise a keys-only listing could block writes while it reads gigabytes. */
  @Test
  void aPageOfLargeRecordsEndsEarly() {
    List<String> keys = IntStream.range(100, 370).mapToObj(i -> "k" + i).toList();
    // too small to have a summary record, so read in full
    putAll(keys.stream(), "v".repeat(32_000));
    assertThat(replica.query(list("", 1_000)).getKeysCount()).isEqualTo(263);
    assertThat(all(KeyInterval.ofPrefix(utf8("")), 1_000)).isEqualTo(keys);
  }

  @Test
  void onlyOwnedSlotsAreListed() {
    replica.apply(put("a", "v"));
    replica.apply(put("b", "v"));
    int slot = Slots.of("a".getBytes(StandardCharsets.UTF_8));
    replica.apply(Commands.assign(2, new SlotRange(slot, slot + 1)));
    assertThat(all(KeyInterval.ofPrefix(utf8("")), 10)).containsExactly("a");
  }

  @Test
  void outOfRangeLimitsAreInvalid() {
    KeyInterval all = KeyInterval.ofPrefix(utf8(""));
    for (int limit : new int[] {0, 1_001, -1}) {
      assertThat(replica.query(list("", limit)).getStatus()).isEqualTo(Status.STATUS_INVALID);
    }
    for (int bytes : new int[] {0, (1 << 20) + 1, -1}) {
      assertThat(replica.query(list(all, 1, bytes, 0)).getStatus())
          .isEqualTo(Status.STATUS_INVALID);
    }
  }

  /** Index entries may be in the write-back cache, in a running flush, or in the engine. */
  @Test
  void aListIsCompleteWhileRecordsMoveToTheEngine() {
    KvEngine engine =
        new WriteBackEngine(
            new InMemoryEngine(new SimulatedDisk(), "state"),
            Runnable::run,
            64 << 10,
            KvStateMachine.SCANNED_PREFIX);
    try (KvReplica small = new KvReplica(engine, new KvOptions(1, List.of(KvReplica.ALL_SLOTS)))) {
      small.applyBytes(small.machine.wake().orElseThrow().command());
      SplittableRandom random = new SplittableRandom(5);
      Set<String> expected = new TreeSet<>();
      for (int i = 0; i < 300; i++) {
        String key = "k" + random.nextInt(2_000);
        boolean put = random.nextInt(4) != 0;
        small.apply(put ? put(key, "v".repeat(random.nextInt(900))) : Commands.delete(key));
        if (put) {
          expected.add(key);
        } else {
          expected.remove(key);
        }
        assertThat(small.query(list("k", 1_000)).getKeysList())
            .extracting(info -> info.getKey().toStringUtf8())
            .containsExactlyElementsOf(expected);
      }
    }
  }

  private List<String> all(KeyInterval range, int limit) {
    List<String> keys = new ArrayList<>();
    KeyInterval rest = range;
    for (int calls = 0; calls < 2_000; calls++) {
      QueryResult page = replica.query(list(rest, limit, 1 << 20, 0));
      assertThat(page.getStatus()).isEqualTo(Status.STATUS_OK);
      page.getKeysList().forEach(info -> keys.add(info.getKey().toStringUtf8()));
      if (page.getNextKey().isEmpty()) {
        return keys;
      }
      rest = rest.startingAt(page.getNextKey());
    }
    throw new AssertionError("the list does not end");
  }
}
