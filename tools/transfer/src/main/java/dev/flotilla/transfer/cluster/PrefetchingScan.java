package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.dump.CollectionReader;
import dev.flotilla.transfer.TransferException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Scans a range of a cluster's keys for an export, prefetching the next page while the current one
 * is consumed. A page has values only for strings, so the roots of collections are prefetched in a
 * few batched reads. If order is not needed, {@link SlotPages} lists the keys where possible.
 */
final class PrefetchingScan {
  private static final int PAGE_KEYS = 1_000;

  /** The number of roots that fit in one response, each being at most slightly over 8 KiB. */
  private static final int ROOTS_PER_READ = 250;

  /**
   * A scanned key. {@code root} supplies the response to the read of a collection's root, or is
   * null for a string.
   */
  record ScanEntry(KvAnswer.Key key, @Nullable Supplier<KvAnswer> root) {}

  private final StoreConnection cluster;
  private final KeyInterval range;
  private final Queue<ScanEntry> ready = new ArrayDeque<>();
  private final @Nullable SlotPages unorderedPages;
  private @Nullable CompletableFuture<KvAnswer> nextPage;

  PrefetchingScan(StoreConnection cluster, KeyInterval range, boolean needsOrder) {
    this.cluster = cluster;
    this.range = range;
    SlotPages bySlot = needsOrder ? null : new SlotPages(cluster, range);
    this.unorderedPages = bySlot != null && bySlot.isSupported() ? bySlot : null;
    this.nextPage =
        unorderedPages != null
            ? null
            : cluster.send(new KvRequest.Scan(range, PAGE_KEYS, /* withValues= */ true));
  }

  /** Returns the next key, or null at the end of the range. */
  @Nullable ScanEntry next() {
    while (ready.isEmpty()) {
      KvAnswer page =
          unorderedPages != null
              ? unorderedPages.next()
              : nextPage == null ? null : nextPage.join();
      if (page == null) {
        return null;
      }
      addPage(page);
    }
    return ready.remove();
  }

  private void addPage(KvAnswer response) {
    if (!(response instanceof KvAnswer.Keys page)) {
      String reason = Refusals.reason(response) + ".";
      throw response instanceof KvAnswer.Failed failed && failed.code().retryable()
          ? TransferException.unavailable(reason, "The export is incomplete. See flotilla status.")
          : TransferException.failed(reason, "");
    }
    Map<ByteString, Supplier<KvAnswer>> roots = new HashMap<>();
    page.keys().stream()
        .filter(KvAnswer.Key::isCollection)
        .map(KvAnswer.Key::name)
        .collect(Collectors.groupingBy(cluster::groupOf))
        .values()
        .forEach(names ->
            names.stream()
                .gather(Gatherers.windowFixed(ROOTS_PER_READ))
                .forEach(batch -> readRoots(batch, roots)));
    ByteString start = unorderedPages == null ? page.next() : null;
    nextPage =
        start == null
            ? null
            : cluster.send(
                new KvRequest.Scan(range.startingAt(start), PAGE_KEYS, /* withValues= */ true));
    page.keys()
        .forEach(key ->
            ready.add(new ScanEntry(key, key.isCollection() ? roots.get(key.name()) : null)));
  }

  private void readRoots(List<ByteString> names, Map<ByteString, Supplier<KvAnswer>> roots) {
    CompletableFuture<KvAnswer> batchRead = cluster.send(CollectionReader.request(names));
    for (int i = 0; i < names.size(); i++) {
      int index = i;
      roots.put(
          names.get(i),
          () ->
              batchRead.join() instanceof KvAnswer.Committed read
                  ? new KvAnswer.Committed(
                      read.group(), read.term(), List.of(read.results().get(index)))
                  : cluster.call(CollectionReader.request(names.get(index))));
    }
  }
}
