package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.syntax.PackedStrings;
import dev.flotilla.redis.tree.Slice;
import dev.flotilla.redis.tree.TreeHash;
import dev.flotilla.redis.tree.TreeList;
import dev.flotilla.redis.tree.TreeMembers;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads a key of any type in pieces. An element that is there all the time is read once, except in
 * a list that {@linkplain #hasShifted shifts}. All methods may throw {@link DumpException}.
 */
public final class CollectionReader {
  /** Some elements, and where the next ones begin. */
  private record Step(List<? extends Element> elements, long cursor, boolean more) {}

  private final ByteString key;
  private final Item first;
  private final long revision;
  private final RemoteKey view;
  private final List<Element> unread = new ArrayList<>();

  // A list and a stream end where they did at first, so that no writer can keep the reader busy.
  private final long firstSize;
  private final @Nullable StreamHeader header;

  private long cursor;
  private Id lastId = Id.MIN;
  private boolean more = true;
  private boolean shifted;

  private CollectionReader(
      Function<KvRequest, KvAnswer> cluster, ByteString key, Item first, long revision) {
    this.key = key;
    this.first = first;
    this.revision = revision;
    this.view =
        new RemoteKey(
            cluster,
            key,
            first,
            () -> {
              throw new IllegalStateException("a reader writes no page");
            });
    this.firstSize = type() == KeyType.LIST ? view.run(() -> TreeList.open(view, key).size()) : 0;
    this.header =
        type() == KeyType.STREAM
            ? view.run(() -> StreamHeader.decode(TreeStream.open(view, key).header()))
            : null;
  }

  /** The first request for a key. Those of many keys may be under way together. */
  public static KvRequest request(ByteString key) {
    return RemoteKey.read(key, List.of());
  }

  /**
   * @param answer to {@link #request}
   * @return empty if the key is absent
   */
  public static Optional<CollectionReader> open(
      Function<KvRequest, KvAnswer> cluster, ByteString key, KvAnswer answer) {
    CommandResult result = RemoteKey.resultOf(answer);
    return Optional.ofNullable(RemoteKey.itemOf(result))
        .map(item -> new CollectionReader(cluster, key, item, result.getRevision()));
  }

  public KeyType type() {
    return first.type();
  }

  public long revision() {
    return revision;
  }

  /** 0 = never. */
  public long expiresAtMillis() {
    return first.expiresAtMillis();
  }

  /** Null unless it is a stream. */
  public @Nullable StreamHeader header() {
    return header;
  }

  /** Whether a list has changed between two pieces, so that elements may be missing or repeated. */
  public boolean hasShifted() {
    return shifted;
  }

  /** The next piece; empty after the last. A string is one piece with its value. */
  public List<Element> next() {
    while (more && Element.firstPiece(unread) == unread.size()) {
      int rootsBefore = view.newRoots();
      Step step = view.run(this::step);
      shifted |= type() == KeyType.LIST && cursor > 0 && view.newRoots() > rootsBefore;
      unread.addAll(step.elements);
      if (!unread.isEmpty() && unread.getLast() instanceof Element.Entry entry) {
        lastId = entry.id();
      }
      cursor = step.cursor;
      more = step.more;
    }
    List<Element> piece = unread.subList(0, Element.firstPiece(unread));
    List<Element> taken = List.copyOf(piece);
    piece.clear();
    return taken;
  }

  /** Whether another piece follows the one that {@link #next} has given. */
  public boolean hasMore() {
    return !unread.isEmpty();
  }

  private Step step() {
    int count = Element.MAX_IN_PIECE;
    return switch (type()) {
      case STRING -> new Step(List.of(new Element.Value(first.value())), 0, false);
      case LIST -> ofList();
      case STREAM -> ofStream(Objects.requireNonNull(header).lastId());
      case SET -> of(TreeMembers.open(view, key).scan(cursor, count), Element.Value::new);
      case HASH ->
          of(
              TreeHash.open(view, key).scan(cursor, count),
              field -> new Element.Field(field.name(), field.value()));
      case ZSET ->
          of(
              TreeZSet.open(view, key).scan(cursor, count),
              scored -> new Element.Scored(scored.member(), scored.score()));
    };
  }

  private static <T> Step of(Slice<T> slice, Function<T, Element> element) {
    return new Step(
        slice.items().stream().map(element).toList(), slice.cursor(), slice.cursor() != 0);
  }

  private Step ofList() {
    TreeList list = TreeList.open(view, key);
    long end = Math.min(firstSize, list.size());
    List<ByteString> values = list.piece(cursor, Math.min(end, cursor + Element.MAX_IN_PIECE));
    long next = cursor + values.size();
    return new Step(values.stream().map(Element.Value::new).toList(), next, next < end);
  }

  private Step ofStream(Id endId) {
    TreeStream stream = TreeStream.open(view, key);
    long from = lastId.equals(Id.MIN) ? 0 : stream.countBelow(lastId, true);
    List<TreeStream.Item> items =
        stream.incomplete() ? List.of() : stream.piece(from, from + Element.MAX_IN_PIECE);
    List<Element.Entry> entries =
        items.stream()
            .filter(item -> item.id().compareTo(endId) <= 0)
            .map(item -> new Element.Entry(item.id(), fields(item.payload())))
            .toList();
    return new Step(
        entries, 0, entries.size() == items.size() && from + items.size() < stream.size());
  }

  static List<Element.Field> fields(ByteString payload) {
    List<ByteString> words = PackedStrings.unpack(payload);
    List<Element.Field> fields = new ArrayList<>();
    for (int i = 0; i + 1 < words.size(); i += 2) {
      fields.add(new Element.Field(words.get(i), words.get(i + 1)));
    }
    return fields;
  }
}
