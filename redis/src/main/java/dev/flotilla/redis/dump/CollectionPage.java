package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.TreeHash;
import dev.flotilla.redis.tree.TreeList;
import dev.flotilla.redis.tree.TreeMembers;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeZSet;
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
    Ranks ranks = new Ranks(item.type(), from, from + count);
    return Optional.of(view.run(() -> page(view, key, item, ranks)));
  }

  private static CollectionPage page(RemoteKey view, ByteString key, Item item, Ranks ranks) {
    return switch (item.type()) {
      case STRING ->
          new CollectionPage(
              KeyType.STRING,
              1,
              ranks.from == 0 ? List.of(new Element.Value(item.value())) : List.of());
      case LIST -> ranks.of(TreeList.open(view, key), Element.Value::new);
      case SET -> ranks.of(TreeMembers.open(view, key), Element.Value::new);
      case HASH ->
          ranks.of(
              TreeHash.open(view, key), field -> new Element.Field(field.name(), field.value()));
      case ZSET ->
          ranks.of(
              TreeZSet.open(view, key),
              scored -> new Element.Scored(scored.member(), scored.score()));
      case STREAM ->
          ranks.of(
              TreeStream.open(view, key),
              entry -> new Element.Entry(entry.id(), CollectionReader.fields(entry.payload())));
    };
  }

  private record Ranks(KeyType type, long from, long to) {
    <T> CollectionPage of(StoredCollection<T> collection, Function<T, Element> element) {
      long size = collection.size();
      List<T> piece = from < size ? collection.piece(from, Math.min(to, size)) : List.of();
      return new CollectionPage(type, size, piece.stream().map(element).toList());
    }
  }
}
