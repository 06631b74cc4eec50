package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.expiry.TimeAhead;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.redis.dump.ElementTransfer.Step;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.TreeSchema.Order;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a Redis key of any type from the cluster in chunks. An element that exists throughout the
 * read is returned exactly once, except in a list whose positions {@linkplain #hasShifted shift}.
 * All methods may throw {@link DumpException}.
 */
public final class CollectionReader {
  private final ByteString key;

  /** The key's item when the reader was opened. */
  private final Item initialItem;

  private final long revision;

  /** How far the time of the key's group is ahead of the wall clock, on which callers get times. */
  private final long aheadMillis;

  private final RemoteKey view;
  private final List<Element> buffered = new ArrayList<>();
  private final @Nullable CollectionHeader header;
  private final long groups;

  private @Nullable Supplier<Step> nextStep;
  private boolean started;
  private boolean shifted;
  private boolean replaced;

  private CollectionReader(
      Function<KvRequest, KvAnswer> cluster,
      ByteString key,
      Item initialItem,
      long revision,
      long aheadMillis) {
    this.aheadMillis = aheadMillis;
    this.key = key;
    this.initialItem = initialItem;
    this.revision = revision;
    // The last argument is needed only for writing.
    this.view =
        new RemoteKey(
            cluster,
            key,
            initialItem,
            () -> {
              throw new IllegalStateException("a reader writes no page");
            });
    ElementTransfer transfer = ElementTransfer.of(initialItem.type(), view, key);
    this.header = view.run(transfer::header);
    this.groups = view.run(transfer::groups);
    this.nextStep =
        initialItem.type() == KeyType.LARGE_STRING
            ? () -> readString(ByteString.EMPTY)
            : view.run(transfer::begin);
  }

  /**
   * Continues a large string with as much as one request returns, so that writers cannot starve the
   * read. A string that has been replaced meanwhile gives no element.
   */
  private Step readString(ByteString start) {
    if (!isSameCollection()) {
      return new Step(List.of(), null);
    }
    StoredString string = StoredString.open(view, key);
    ByteString read =
        start.concat(string.read(start.size(), (long) start.size() + Element.MAX_CHUNK_BYTES));
    return read.size() < string.size()
        ? new Step(List.of(), () -> readString(read))
        : new Step(List.of(new Element.Value(read)), null);
  }

  /** Returns the heap that the key takes if it is a large string, and otherwise 0. */
  public long largeStringBytes() {
    return initialItem.type() == KeyType.LARGE_STRING
        ? view.run(() -> StoredString.open(view, key).heapBytes())
        : 0;
  }

  /** Returns the initial read request for a key. Many may be in flight concurrently. */
  public static KvRequest request(ByteString key) {
    return RemoteKey.read(key, List.of());
  }

  /** Returns one request for the initial reads of several keys, with one result per key. */
  public static KvRequest request(List<ByteString> keys) {
    return new KvRequest.Txn(
        keys.stream().map(key -> RemoteKey.readOperation(key, List.of())).toList());
  }

  /**
   * Opens a reader, or returns empty if the key does not exist.
   *
   * @param cluster sends a request to the cluster and waits for the response
   * @param answer the response to {@link #request}
   */
  public static Optional<CollectionReader> open(
      Function<KvRequest, KvAnswer> cluster, ByteString key, KvAnswer answer) {
    CommandResult result = RemoteKey.resultOf(answer);
    return Optional.ofNullable(RemoteKey.itemOf(result))
        .map(item ->
            new CollectionReader(
                cluster, key, item, result.getRevision(), result.getAheadMillis()));
  }

  public KeyType type() {
    return initialItem.type().forClients();
  }

  public long revision() {
    return revision;
  }

  /** Returns the key's expiry time, or 0 if the key does not expire. */
  public long expiresAtMillis() {
    return TimeAhead.toWallClock(initialItem.expiresAtMillis(), aheadMillis);
  }

  /** Returns the collection's metadata, or null if the type has none. */
  public @Nullable CollectionHeader header() {
    return header;
  }

  /** Returns the number of consumer groups that a stream had when this reader was opened. */
  public long groups() {
    return groups;
  }

  /** Returns whether a list or a large string changed between the reads of its parts. */
  public boolean hasShifted() {
    return shifted;
  }

  /** Returns whether the collection changed, so that the chunks may not form a snapshot. */
  public boolean hasChanged() {
    return view.rootChanges() > 0;
  }

  /** Returns whether the key was deleted or recreated, so elements may be missing or repeated. */
  public boolean wasReplaced() {
    return replaced;
  }

  /** Returns the next chunk, or an empty list after the last one. A string is a single chunk. */
  public List<Element> next() {
    // Reads until the buffered elements no longer fit into one chunk.
    while (nextStep != null && Element.firstChunkSize(buffered) == buffered.size()) {
      int changesBefore = view.rootChanges();
      Step step = view.run(nextStep);
      shifted |= started && view.rootChanges() > changesBefore && isOrderedByPosition();
      replaced |= view.rootChanges() > changesBefore && !view.run(this::isSameCollection);
      started = true;
      buffered.addAll(Element.withFieldsPostponed(step.elements(), -aheadMillis));
      nextStep = step.next();
    }
    List<Element> chunk = buffered.subList(0, Element.firstChunkSize(buffered));
    List<Element> taken = List.copyOf(chunk);
    chunk.clear();
    return taken;
  }

  /** Returns whether another chunk follows the one that {@link #next} last returned. */
  public boolean hasMore() {
    return !buffered.isEmpty();
  }

  /**
   * Returns whether the key still holds the original collection. A hash, set, sorted set or large
   * string has its own random hash seed, so a different seed reveals a recreated key. A stream's
   * seed also changes with its expiry.
   */
  private boolean isSameCollection() {
    Item current = view.get(key);
    return current != null
        && (current.type().hasFingerprint()
            || StoredCollection.haveSameHashOrder(initialItem, current));
  }

  private boolean isOrderedByPosition() {
    return type().isString() || initialItem.type().trees().getFirst().order() == Order.POSITION;
  }
}
