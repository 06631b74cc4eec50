package dev.flotilla.client.routing.scan;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.ring.Tables;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.ManualTime;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.OneGroupService;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.common.slot.Slots;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class MergingScanTest {
  private static final long SECOND = 1_000_000_000L;

  private long nowNanos;
  private final List<Long> timeoutsNanos = new ArrayList<>();

  /** What each scan finds. */
  private List<KvAnswer.Key> keys = List.of();

  private final MergingScan walk =
      new MergingScan(new OneGroupService(this::scan), () -> nowNanos, new ManualTime());

  /** A scan takes a second and ends early. */
  private KvAnswer scan(KvRequest request, CallOptions options) {
    timeoutsNanos.add(options.timeoutNanos());
    nowNanos += SECOND;
    return new KvAnswer.Keys(1, 1, keys, ByteString.copyFromUtf8("next"));
  }

  @Test
  void allScansOfAPageShareTheCallersTimeout() {
    walk.page(scan(10), new CallOptions(3 * SECOND, null)).join();

    assertThat(timeoutsNanos).startsWith(3 * SECOND, 2 * SECOND, SECOND, 1L).hasSize(64);
  }

  @Test
  void aPageWithoutATimeoutEndsAllTheSame() {
    walk.page(scan(10), CallOptions.DEFAULT).join();

    assertThat(timeoutsNanos).startsWith(10 * SECOND, 9 * SECOND).endsWith(1L);
  }

  @Test
  void aPageThatTimesOutAmongExpiredKeysKeepsItsProgress() {
    KvAnswer timeout = KvAnswer.Failed.notApplied(1, 1, FailureCode.TIMEOUT, "too late");
    KvService slow =
        new OneGroupService(
            (request, options) -> nowNanos < SECOND ? scan(request, options) : timeout);
    MergingScan pages = new MergingScan(slow, () -> nowNanos, new ManualTime());

    assertThat(pages.page(scan(10), CallOptions.DEFAULT).join())
        .isInstanceOfSatisfying(
            KvAnswer.Keys.class,
            page -> assertThat(page.next()).isEqualTo(ByteString.copyFromUtf8("next")));
    assertThat(pages.page(scan(10), CallOptions.DEFAULT).join()).isEqualTo(timeout);
  }

  @Test
  void aSmallPagePassesExpiredKeysInGrowingSteps() {
    List<Integer> limits = new ArrayList<>();
    KvService expired =
        new OneGroupService((request, options) -> {
          limits.add(((KvRequest.Scan) request).limit());
          return scan(request, options);
        });
    new MergingScan(expired, () -> 0, new ManualTime()).page(scan(1), CallOptions.DEFAULT).join();

    assertThat(limits).startsWith(1).isSorted().endsWith(256);
  }

  @Test
  void aPageOfLongKeysEndsBeforeItsLimit() {
    ByteString name = ByteString.copyFrom(new byte[64 << 10]);
    keys = Collections.nCopies(9, new KvAnswer.Key(name, 1, 1, 0, null));
    KvAnswer.Keys page = (KvAnswer.Keys) walk.page(scan(1_000), CallOptions.DEFAULT).join();

    assertThat(page.next()).isNotNull();
    assertThat(page.keys()).hasSize(9);
  }

  private static KvRequest.Scan scan(int limit) {
    return new KvRequest.Scan(KeyInterval.ofPrefix(ByteString.EMPTY), limit, false);
  }

  /** Groups in memory, each of which lists its keys in order. */
  private static final class Groups implements KvService {
    private final SlotTable slots = Tables.of(1, 1, 2, 3);
    final TreeSet<ByteString> keys = new TreeSet<>(RangeOrder.BYTES);
    int scans;
    int keysRead;

    @Override
    public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
      KvRequest.Scan scan = (KvRequest.Scan) request;
      scans++;
      List<KvAnswer.Key> found = new ArrayList<>();
      for (ByteString key : keys.tailSet(scan.range().start())) {
        if (scan.range().contains(key) && groupOf(key) == scan.group()) {
          if (found.size() == scan.limit()) {
            return CompletableFuture.completedFuture(
                new KvAnswer.Keys(scan.group(), 1, found, key));
          }
          keysRead++;
          found.add(new KvAnswer.Key(key, 1, 1, 0, null));
        }
      }
      return CompletableFuture.completedFuture(new KvAnswer.Keys(scan.group(), 1, found, null));
    }

    int groupOf(ByteString key) {
      return slots.groupOf(Slots.of(key.toByteArray()));
    }

    @Override
    public List<GroupView> groups() {
      return List.of(group(1), group(2), group(3));
    }

    private static GroupView group(int id) {
      return new GroupView(id, "g" + id, GroupKind.KV, null, 0, 5_461, List.of());
    }

    @Override
    public Layout layout() {
      return new Layout("test", slots, groups());
    }
  }

  @Test
  void keysThatStayAreListedOnceAndInOrderWhileOthersComeAndGo() {
    SplittableRandom random = new SplittableRandom(19);
    for (int round = 0; round < 60; round++) {
      Groups groups = new Groups();
      MergingScan all = new MergingScan(groups, () -> 0, new ManualTime());
      Set<ByteString> stay = new TreeSet<>(RangeOrder.BYTES);
      for (int i = 0; i < 400; i++) {
        stay.add(randomKey(random, "s"));
      }
      groups.keys.addAll(stay);
      List<ByteString> listed = new ArrayList<>();
      KeyInterval range = KeyInterval.ofPrefix(ByteString.EMPTY);
      int limit = random.nextInt(1, 90);
      for (ByteString next = range.start(); next != null; ) {
        KvAnswer.Keys page =
            (KvAnswer.Keys)
                all.page(
                        new KvRequest.Scan(range.startingAt(next), limit, false),
                        CallOptions.DEFAULT)
                    .join();
        assertThat(page.keys()).hasSizeBetween(page.next() == null ? 0 : 1, limit);
        page.keys().forEach(key -> listed.add(key.name()));
        next = page.next() == null ? null : ScanCursor.decode(ScanCursor.encode(page.next())).get();
        groups.keys.removeIf(key -> !stay.contains(key) && random.nextBoolean());
        for (int i = 0; i < 20; i++) {
          groups.keys.add(randomKey(random, "t"));
        }
      }
      assertThat(listed).isSortedAccordingTo(RangeOrder.BYTES);
      assertThat(new HashSet<>(listed)).hasSameSizeAs(listed).containsAll(stay);
    }
  }

  private static ByteString randomKey(SplittableRandom random, String end) {
    byte[] bytes = new byte[random.nextInt(1, 4)];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) (random.nextInt(4) * 85);
    }
    return ByteString.copyFrom(bytes).concat(ByteString.copyFromUtf8(end));
  }

  @Test
  void aPageCostsAboutOneListOfEachGroup() {
    Groups groups = new Groups();
    for (int i = 0; i < 3_000; i++) {
      groups.keys.add(ByteString.copyFromUtf8("key" + i));
    }
    KvAnswer.Keys page =
        (KvAnswer.Keys)
            new MergingScan(groups, () -> 0, new ManualTime())
                .page(scan(1_000), CallOptions.DEFAULT)
                .join();
    assertThat(page.keys()).hasSize(1_000);
    assertThat(groups.scans).isEqualTo(3);
    assertThat(groups.keysRead).isLessThan(1_250);
  }

  @Test
  void aPageOfOneGroupsKeysCostsTwoRounds() {
    Groups groups = new Groups();
    for (int i = 0; i < 3_000; i++) {
      groups.keys.add(ByteString.copyFromUtf8("{tag}" + i));
    }
    KvAnswer.Keys page =
        (KvAnswer.Keys)
            new MergingScan(groups, () -> 0, new ManualTime())
                .page(scan(1_000), CallOptions.DEFAULT)
                .join();
    assertThat(page.keys()).hasSize(1_000);
    assertThat(groups.scans).isEqualTo(6);
    assertThat(groups.keysRead).isLessThan(1_250);
  }

  @Test
  void aRangeWithAWholeTagIsInOneGroup() {
    Groups groups = new Groups();
    ByteString key = ByteString.copyFromUtf8("{user7}cart");
    groups.keys.add(key);
    MergingScan all = new MergingScan(groups, () -> 0, new ManualTime());
    for (String prefix : List.of("{user7}", "{user7}ca", "{user7", "")) {
      groups.scans = 0;
      KeyInterval range = KeyInterval.ofPrefix(ByteString.copyFromUtf8(prefix));
      KvAnswer.Keys page =
          (KvAnswer.Keys)
              all.page(new KvRequest.Scan(range, 10, false), CallOptions.DEFAULT).join();
      assertThat(page.keys()).extracting(KvAnswer.Key::name).containsExactly(key);
      assertThat(groups.scans).as(prefix).isEqualTo(prefix.contains("}") ? 1 : 3);
    }
  }

  @Test
  void aCursorIsShortUnlessKeysShareALongBeginning() {
    Groups groups = new Groups();
    ByteString tail = ByteString.copyFrom(new byte[4_000]);
    for (String start : List.of("aaaa", "aabb", "abcc")) {
      groups.keys.add(ByteString.copyFromUtf8(start).concat(tail));
    }
    KvAnswer.Keys page =
        (KvAnswer.Keys)
            new MergingScan(groups, () -> 0, new ManualTime())
                .page(scan(1), CallOptions.DEFAULT)
                .join();
    assertThat(page.next()).isEqualTo(ByteString.copyFromUtf8("aab"));
  }
}
