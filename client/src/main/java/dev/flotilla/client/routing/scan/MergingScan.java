package dev.flotilla.client.routing.scan;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.Key;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.common.slot.Slots;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Merges the sorted keys of all groups, page by page. A page ends at the lowest position up to
 * which all groups have been read.
 *
 * <p>A key that exists during the whole scan is listed exactly once, because every page begins
 * where the previous one ended, in the order of keys. The pages are not a point-in-time snapshot.
 * Each round of queries is an {@link EpochRound}, so a migrating key is in exactly one response.
 */
public final class MergingScan implements PagedScan {
  /** Limits the rounds per page, because a round may find only expired keys. */
  private static final int MAX_ROUNDS = 64;

  private static final int MARGIN_KEYS = 8;

  /** Even a small page asks a group for up to this many keys, to get past expired ones. */
  private static final int MAX_SKIP_KEYS = 256;

  private final KvService service;
  private final RouterEnvironment.Ticker ticker;
  private final RouterEnvironment.Timer timer;

  public MergingScan(
      KvService service, RouterEnvironment.Ticker ticker, RouterEnvironment.Timer timer) {
    this.service = service;
    this.ticker = ticker;
    this.timer = timer;
  }

  /**
   * Reads the next page of a scan over all groups. The result is {@link KvAnswer.Keys}, possibly
   * with fewer keys than requested, or the failure of a group.
   */
  @Override
  public CompletableFuture<KvAnswer> page(KvRequest.Scan scan, CallOptions options) {
    return page(scan, options, Long.MAX_VALUE);
  }

  /**
   * Reads a page for a caller that prefers a prompt answer to a full one. After {@code skipNanos},
   * a round that has skipped keys, such as expired ones, ends the page.
   */
  public CompletableFuture<KvAnswer> page(
      KvRequest.Scan scan, CallOptions options, long skipNanos) {
    if (scan.range().isEmpty()) {
      return CompletableFuture.completedFuture(new KvAnswer.Keys(0, 0, List.of(), null));
    }
    // A scan of given slots is answered by one group, so there is nothing to merge.
    if (scan.slots() != null) {
      return service.execute(scan, options);
    }
    int groups = groupsOf(scan.range(), service.slots()).size();
    int keysPerGroup = withMargin(scan.limit() / groups, scan.limit());
    // Filling a page with rare matches of the infix could take longer than the timeout.
    int rounds = scan.infix().isEmpty() ? MAX_ROUNDS : 1;
    return new Page(scan, options, groups, skipNanos).runRound(scan.range(), keysPerGroup, rounds);
  }

  /**
   * Adds three standard deviations to a group's expected share of keys, which avoids most second
   * rounds despite an uneven spread. Keys that do not fit are read again for the next page.
   */
  private static int withMargin(int expected, int limit) {
    return Math.min(limit, expected + 3 * (int) Math.sqrt(expected) + MARGIN_KEYS);
  }

  /** Returns the groups that may hold keys of the range: only one if all keys share a hash tag. */
  private static List<Integer> groupsOf(KeyInterval range, SlotTable slots) {
    OptionalInt slot = onlySlotOf(range);
    return slot.isPresent() ? List.of(slots.groupOf(slot.getAsInt())) : slots.groups();
  }

  /** Returns the slot of a range whose keys all share a hash tag. */
  public static OptionalInt onlySlotOf(KeyInterval range) {
    ByteString start = range.start();
    int open = indexOf(start, '{', 0);
    int close = open < 0 ? -1 : indexOf(start, '}', open + 1);
    if (close > open + 1 && range.end() != null) {
      ByteString tagged = start.substring(0, close + 1);
      if (RangeOrder.BYTES.compare(range.end(), KeyInterval.afterPrefix(tagged)) <= 0) {
        return OptionalInt.of(Slots.of(tagged.toByteArray()));
      }
    }
    return OptionalInt.empty();
  }

  private static int indexOf(ByteString bytes, char wanted, int from) {
    for (int i = from; i < bytes.size(); i++) {
      if (bytes.byteAt(i) == wanted) {
        return i;
      }
    }
    return -1;
  }

  private final class Page {
    private final KvRequest.Scan scan;
    private final CallOptions options;
    private final int groups;
    private final long skipNanos;
    private final long startNanos = ticker.nanoTime();
    private final List<Key> keys = new ArrayList<>();
    private long bytes;

    /** The highest of the groups' estimates of the watch messages that one delete causes. */
    private int messagesPerDelete;

    Page(KvRequest.Scan scan, CallOptions options, int groups, long skipNanos) {
      this.scan = scan;
      this.options = options;
      this.groups = groups;
      this.skipNanos = skipNanos;
    }

    /** Queries all groups concurrently for the keys from the start of the range. */
    CompletableFuture<KvAnswer> runRound(KeyInterval range, int keysPerGroup, int roundsLeft) {
      int bytesPerGroup = (int) Math.max(1, (scan.maxBytes() - bytes) / groups);
      return EpochRound.start(
              service::layout, timer, new ListQuery(range, keysPerGroup, bytesPerGroup))
          .result()
          .thenCompose(result -> {
            if (result.failure() != null) {
              return CompletableFuture.completedFuture(
                  partialPageOrFailure(result.failure(), range));
            }
            int before = keys.size();
            ByteString next =
                merge(result.answers().values().stream().map(KvAnswer.Keys.class::cast).toList());
            boolean full = keys.size() == scan.limit() || bytes >= scan.maxBytes() / 2;
            int found = keys.size() - before;
            boolean late = found < keysPerGroup && ticker.nanoTime() - startNanos >= skipNanos;
            return next == null || full || late || roundsLeft == 1
                ? CompletableFuture.completedFuture(pageEndingBefore(next))
                : runRound(
                    range.startingAt(next), nextKeysPerGroup(keysPerGroup, found), roundsLeft - 1);
          });
    }

    /** Returns the merged page, which has no group or term (0) and the initial epoch (1). */
    private KvAnswer pageEndingBefore(@Nullable ByteString next) {
      return new KvAnswer.Keys(
          /* group= */ 0,
          /* term= */ 0,
          keys,
          next == null ? null : shortenCursor(next),
          /* epoch= */ 1,
          /* frozen= */ false,
          messagesPerDelete);
    }

    /** Estimates from the last round's yield, because one group may have most of the keys. */
    private int nextKeysPerGroup(int requested, int found) {
      int missing = scan.limit() - keys.size();
      int expected =
          found == 0 ? 4 * requested : Math.min(4 * requested, requested * missing / found);
      return withMargin(
          expected, found < requested ? Math.max(scan.limit(), MAX_SKIP_KEYS) : scan.limit());
    }

    /**
     * Returns a partial page instead of a failure if the scan made progress before it timed out or
     * met a key that a transaction has locked. The next page resumes there.
     */
    private KvAnswer partialPageOrFailure(KvAnswer failure, KeyInterval unread) {
      return failure instanceof KvAnswer.Failed failed
              && switch (failed.code()) {
                case KEY_LOCKED -> !keys.isEmpty();
                case TIMEOUT -> !unread.start().equals(scan.range().start());
                default -> false;
              }
          ? pageEndingBefore(unread.start())
          : failure;
    }

    private final class ListQuery implements EpochRound.GroupQuery<KvAnswer> {
      private final KeyInterval range;
      private final int keysPerGroup;
      private final int bytesPerGroup;
      private final Set<Integer> requested = ConcurrentHashMap.newKeySet();

      ListQuery(KeyInterval range, int keysPerGroup, int bytesPerGroup) {
        this.range = range;
        this.keysPerGroup = keysPerGroup;
        this.bytesPerGroup = bytesPerGroup;
      }

      @Override
      public List<Integer> groups(Layout layout) {
        return groupsOf(scan.range(), layout.slots());
      }

      @Override
      public CompletableFuture<KvAnswer> send(int group) {
        CallOptions left = options.remainingAfter(ticker.nanoTime() - startNanos);
        if (!requested.add(group) && left.timeoutNanos() <= 1) {
          return CompletableFuture.completedFuture(
              KvAnswer.Failed.notApplied(
                  group, 0, FailureCode.SLOT_MOVING, "slots of the range are moving"));
        }
        return service.execute(
            new KvRequest.Scan(
                group,
                range,
                keysPerGroup,
                bytesPerGroup,
                scan.maxValueBytes(),
                scan.namesOnly(),
                scan.infix(),
                null,
                scan.asOf(),
                scan.background()),
            left);
      }

      @Override
      public boolean isValidAt(KvAnswer answer, long epoch) {
        return answer instanceof KvAnswer.Keys page && page.epoch() == epoch && !page.frozen();
      }

      @Override
      public boolean isFailure(KvAnswer answer) {
        return !(answer instanceof KvAnswer.Keys);
      }
    }

    /** Adds the keys up to which all groups were read. Returns the next start key, or null. */
    private @Nullable ByteString merge(List<KvAnswer.Keys> lists) {
      for (KvAnswer.Keys list : lists) {
        messagesPerDelete = Math.max(messagesPerDelete, list.messagesPerDelete());
      }
      ByteString reached =
          lists.stream()
              .flatMap(list -> Stream.ofNullable(list.next()))
              .min(RangeOrder.BYTES)
              .orElse(null);
      List<Key> merged =
          lists.stream()
              .flatMap(list -> list.keys().stream())
              .filter(key -> reached == null || RangeOrder.BYTES.compare(key.name(), reached) < 0)
              .sorted(Comparator.comparing(Key::name, RangeOrder.BYTES))
              .toList();
      for (Key key : merged) {
        if (keys.size() == scan.limit()) {
          return key.name();
        }
        keys.add(key);
        bytes += key.name().size() + (key.value() == null ? 0 : key.value().size());
      }
      return reached;
    }

    /**
     * Shortens the cursor, which callers send in URLs: returns the shortest prefix of {@code next}
     * that sorts after the last listed key.
     */
    private ByteString shortenCursor(ByteString next) {
      if (keys.isEmpty() || !scan.infix().isEmpty()) {
        return next; // with a shorter cursor, the next page would rescan filtered or expired keys
      }
      ByteString last = keys.getLast().name();
      int commonLength = 0;
      while (commonLength < last.size()
          && commonLength < next.size()
          && last.byteAt(commonLength) == next.byteAt(commonLength)) {
        commonLength++;
      }
      return next.substring(0, Math.min(next.size(), commonLength + 1));
    }
  }
}
