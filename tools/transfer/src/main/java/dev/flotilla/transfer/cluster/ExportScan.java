package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.transfer.TransferException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Merges listings of keys for an export. Each has its next page on the way. */
final class ExportScan {
  /** A listing of keys. */
  interface Pages {
    /** Requests the page at a cursor, which is empty at first. The supplier waits for it. */
    Supplier<KvAnswer> request(ByteString cursor);
  }

  private static final class Listing {
    final Pages pages;
    final Queue<KvAnswer.Key> keys = new ArrayDeque<>();
    @Nullable Supplier<KvAnswer> nextPage;
    long pagesRead;

    Listing(Pages pages) {
      this.pages = pages;
      this.nextPage = pages.request(ByteString.EMPTY);
    }

    boolean hasKey() {
      while (keys.isEmpty() && nextPage != null) {
        KvAnswer answer = nextPage.get();
        if (!(answer instanceof KvAnswer.Keys page)) {
          throw failure(answer);
        }
        nextPage = page.next() instanceof ByteString cursor ? pages.request(cursor) : null;
        keys.addAll(page.keys());
        pagesRead++;
      }
      return !keys.isEmpty();
    }
  }

  private final Queue<Listing> listings;

  /** Creates a scan. Unless it is {@code inOrder}, the listings take turns. */
  ExportScan(List<Pages> all, boolean inOrder) {
    listings =
        new PriorityQueue<>(
            inOrder
                ? Comparator.comparing(listing -> listing.keys.element().name(), RangeOrder.BYTES)
                : Comparator.comparingLong(listing -> listing.pagesRead));
    all.stream().map(Listing::new).toList().stream().filter(Listing::hasKey).forEach(listings::add);
  }

  /** Returns the next key, or null at the end. */
  KvAnswer.@Nullable Key next() {
    Listing first = listings.poll();
    if (first == null) {
      return null;
    }
    KvAnswer.Key key = first.keys.remove();
    if (first.hasKey()) {
      listings.add(first);
    }
    return key;
  }

  static TransferException failure(KvAnswer answer) {
    String reason = Refusals.reason(answer) + ".";
    return answer instanceof KvAnswer.Failed failed && failed.code().retryable()
        ? TransferException.unavailable(reason, "The export is incomplete. See flotilla status.")
        : TransferException.failed(reason, "");
  }
}
