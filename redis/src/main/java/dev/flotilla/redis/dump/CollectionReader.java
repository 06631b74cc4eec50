package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.redis.dump.ElementTransfer.Step;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.TreeForm.Order;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a key of any type in pieces. An element that is there all the time is read once, except in
 * a list that {@linkplain #hasShifted shifts}. All methods may throw {@link DumpException}.
 */
public final class CollectionReader {
  private final ByteString key;
  private final Item first;
  private final long revision;
  private final RemoteKey view;
  private final List<Element> unread = new ArrayList<>();
  private final @Nullable CollectionHeader header;
  private final long groups;

  private @Nullable Supplier<Step> rest;
  private boolean begun;
  private boolean shifted;
  private boolean replaced;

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
    ElementTransfer transfer = ElementTransfer.of(first.type(), view, key);
    this.header = view.run(transfer::header);
    this.groups = view.run(transfer::groups);
    this.rest = view.run(transfer::begin);
  }

  /** The first request for a key. Those of many keys may be under way together. */
  public static KvRequest request(ByteString key) {
    return RemoteKey.read(key, List.of());
  }

  /** Combines the first requests of several keys. The answer has a result for each. */
  public static KvRequest request(List<ByteString> keys) {
    return new KvRequest.Txn(
        keys.stream().map(key -> RemoteKey.readOperation(key, List.of())).toList());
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

  /** Null unless the type has one. */
  public @Nullable CollectionHeader header() {
    return header;
  }

  /** How many consumer groups a stream had when it was opened. */
  public long groups() {
    return groups;
  }

  /** Whether a list has changed between two pieces, so that elements may be missing or repeated. */
  public boolean hasShifted() {
    return shifted;
  }

  /** Whether the pieces may not be of one instant. */
  public boolean hasChanged() {
    return view.newRoots() > 0;
  }

  /** Whether the key was deleted or made anew, so that elements may be missing or repeated. */
  public boolean wasReplaced() {
    return replaced;
  }

  /** The next piece; empty after the last. A string is one piece with its value. */
  public List<Element> next() {
    while (rest != null && Element.firstPiece(unread) == unread.size()) {
      int rootsBefore = view.newRoots();
      Step step = view.run(rest);
      shifted |= begun && view.newRoots() > rootsBefore && isByPosition();
      replaced |= view.newRoots() > rootsBefore && !view.run(this::isSameCollection);
      begun = true;
      unread.addAll(step.elements());
      rest = step.rest();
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

  private boolean isSameCollection() {
    Item now = view.get(key);
    return now != null && StoredCollection.haveOneOrder(first, now);
  }

  private boolean isByPosition() {
    return type().trees().getFirst().order() == Order.POSITION;
  }
}
