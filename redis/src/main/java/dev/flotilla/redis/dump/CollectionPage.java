package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.LimitExceeded;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A range of a key's elements, selected by rank, for interactive browsing. Only the B+tree pages
 * that contain these elements are read. Ranks shift when the collection changes, so consecutive
 * ranges do not form a consistent copy.
 *
 * @param size the total number of elements in the key. A string counts as one, but a {@link
 *     KeyType#LARGE_STRING} has its length here, and only its beginning as the element
 * @param elements the elements, which are fewer than requested if they would exceed about 1 MiB
 */
public record CollectionPage(KeyType type, long size, List<Element> elements) {
  private static final int MAX_VALUE_BYTES = 4 << 20;
  private static final int BEGINNING_BYTES = 16 << 10;

  /** A page is read outside the balancer's memory pool, so it must stay small. */
  private static final JobLimits NO_LARGE_VALUES =
      new JobLimits() {
        @Override
        public void chargeValueRead(long bytes) {
          if (bytes > MAX_VALUE_BYTES) {
            throw new LimitExceeded("it has a large value, which only the Redis port can read");
          }
        }
      };

  /**
   * Reads up to {@code count} elements from rank {@code from}, or returns empty if the key does not
   * exist. {@code answer} is the response to {@link CollectionReader#request}. Throws a {@link
   * DumpException} if the key cannot be read.
   */
  public static Optional<CollectionPage> read(
      Function<KvRequest, KvAnswer> cluster,
      ByteString key,
      KvAnswer answer,
      long from,
      int count) {
    Item item = RemoteKey.itemOf(RemoteKey.resultOf(answer));
    if (item == null) {
      return Optional.empty();
    }
    // The last argument generates stamps for written pages, so a reader never calls it.
    RemoteKey view =
        new RemoteKey(
            cluster,
            key,
            item,
            () -> {
              throw new IllegalStateException("a reader writes no page");
            });
    view.limits = NO_LARGE_VALUES;
    if (item.type() == KeyType.LARGE_STRING) {
      return Optional.of(view.run(() -> beginningOf(StoredString.open(view, key))));
    }
    ElementTransfer transfer = ElementTransfer.of(item.type(), view, key);
    return Optional.of(view.run(() -> transfer.page(from, from + count)));
  }

  private static CollectionPage beginningOf(StoredString string) {
    ByteString beginning = string.read(0, Math.min(string.size(), BEGINNING_BYTES));
    return new CollectionPage(
        KeyType.LARGE_STRING, string.size(), List.of(new Element.Value(beginning)));
  }

  static <T> CollectionPage of(
      StoredCollection<T> collection, long from, long to, Function<T, Element> toElement) {
    long size = collection.size();
    List<T> chunk = from < size ? collection.sizeLimitedRange(from, Math.min(to, size)) : List.of();
    return new CollectionPage(collection.type(), size, chunk.stream().map(toElement).toList());
  }
}
