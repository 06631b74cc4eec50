package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Some elements of a key by their ranks, for a person who looks at it. Only the parts that hold
 * them are read. Ranks shift when the collection changes, so pages do not add up to a copy.
 *
 * @param size the number of all elements; a string is one
 * @param elements fewer than were asked for if they exceed about 1 MiB
 */
public record CollectionPage(KeyType type, long size, List<Element> elements) {

  /**
   * @param answer to {@link CollectionReader#request}
   * @return empty if the key is absent
   * @throws DumpException if it cannot be read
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
    RemoteKey view =
        new RemoteKey(
            cluster,
            key,
            item,
            () -> {
              throw new IllegalStateException("a reader writes no page");
            });
    ElementTransfer transfer = ElementTransfer.of(item.type(), view, key);
    return Optional.of(view.run(() -> transfer.page(from, from + count)));
  }

  static <T> CollectionPage of(
      StoredCollection<T> collection, long from, long to, Function<T, Element> element) {
    long size = collection.size();
    List<T> piece = from < size ? collection.piece(from, Math.min(to, size)) : List.of();
    return new CollectionPage(collection.type(), size, piece.stream().map(element).toList());
  }
}
