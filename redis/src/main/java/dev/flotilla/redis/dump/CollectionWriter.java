package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.operation.Conditions;
import dev.flotilla.proto.operation.TxnLimits;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Replaces a key by a collection, and fills that in pieces. Each write demands the revision of the
 * one before, so nobody else changes the key unnoticed. All methods may throw {@link
 * DumpException}.
 */
public final class CollectionWriter {
  private final Function<KvRequest, KvAnswer> cluster;
  private final ByteString key;
  private final KeyType type;
  private final long expiresAtMillis;
  private final int level;
  private final RemoteKey view;
  private Condition condition;

  /**
   * @param expiresAtMillis 0 = never
   * @param ifAbsent whether a key that exists is left as it is
   * @param level of the cluster
   */
  public CollectionWriter(
      Function<KvRequest, KvAnswer> cluster,
      RandomGenerator random,
      ByteString key,
      KeyType type,
      long expiresAtMillis,
      boolean ifAbsent,
      int level) {
    this.level = level;
    this.cluster = cluster;
    this.key = key;
    this.type = type;
    this.expiresAtMillis = Math.min(expiresAtMillis, TxnLimits.MAX_EXPIRES_AT_MILLIS);
    this.view = new RemoteKey(cluster, key, null, random);
    this.condition = ifAbsent ? Conditions.ABSENT : Conditions.NONE;
  }

  /**
   * The one request that stores a whole key, for the caller to send. A string has one element.
   *
   * @param revision is restored if the key needs no parts; 0 = none
   * @return empty if the elements need {@link #append}
   */
  public Optional<KvRequest> whole(
      List<Element> elements, @Nullable CollectionHeader header, long revision) {
    if (Element.firstPiece(elements) < elements.size()) {
      return Optional.empty();
    }
    Put.Builder put = put(elements, header);
    return put.getEditsCount() == 0
        ? Optional.of(
            new KvRequest.Write(Command.newBuilder().setPut(put.setRestoredRevision(revision))))
        : Optional.of(transaction(put)).filter(txn -> txn.refusal(level) == null).map(txn -> txn);
  }

  /**
   * Many pieces at once are cheaper for a type with a tree by hash: they are sorted, so that each
   * changes neighbouring pages, and not a page for every element.
   *
   * @param header after these elements; null = it follows from them
   * @return false if the key exists although it should not, or has changed or expired meanwhile
   */
  public boolean append(List<Element> elements, @Nullable CollectionHeader header) {
    List<Element> rest = elements;
    boolean isSorted = false;
    do {
      ToLongFunction<ByteString> places = isSorted ? null : places();
      if (places != null) {
        rest = sorted(rest, places);
        isSorted = true;
      }
      int count = Element.firstPiece(rest);
      KvRequest.Txn txn = transaction(rest, count, header);
      // Elements that fit a piece may still split too many pages.
      while (count > 1 && DumpException.isTooLarge(txn.refusal(level))) {
        count /= 2;
        txn = transaction(rest, count, header);
      }
      if (view.newRoots() > 0 || !send(txn)) {
        return false;
      }
      rest = rest.subList(count, rest.size());
    } while (!rest.isEmpty());
    return true;
  }

  private @Nullable ToLongFunction<ByteString> places() {
    Item root = view.get(key);
    return root == null || !type.isByHash() ? null : StoredCollection.placesIn(root);
  }

  /** Elements of one name keep their order, so the last one still wins. */
  private static List<Element> sorted(List<Element> elements, ToLongFunction<ByteString> places) {
    record Placed(long place, Element element) {}
    return elements.stream()
        .map(element -> new Placed(places.applyAsLong(name(element)), element))
        .sorted(Comparator.comparingLong(Placed::place))
        .map(Placed::element)
        .toList();
  }

  private static ByteString name(Element element) {
    return switch (element) {
      case Element.Field field -> field.name();
      case Element.Scored scored -> scored.member();
      default -> ((Element.Value) element).value();
    };
  }

  /** Whether a piece is stored. */
  public boolean hasBegun() {
    return condition.hasRevisionIs();
  }

  /** Deletes a collection that cannot be finished. Tells whether none of its pieces is left. */
  public boolean discard() {
    if (!hasBegun()) {
      return true;
    }
    Delete.Builder delete = Delete.newBuilder().setKey(key).setCondition(condition);
    KvAnswer answer = cluster.apply(new KvRequest.Write(Command.newBuilder().setDelete(delete)));
    return answer instanceof KvAnswer.Written
        || (answer instanceof KvAnswer.ConditionFailed failed && failed.revision() == 0);
  }

  private boolean send(KvRequest.Txn txn) {
    KvAnswer answer = cluster.apply(txn);
    if (answer instanceof KvAnswer.Committed done) {
      condition = Conditions.revisionIs(done.results().getFirst().getRevision());
      view.stored(type);
      return true;
    }
    if (DumpException.cause(answer) instanceof KvAnswer.ConditionFailed) {
      return false;
    }
    throw new DumpException(answer);
  }

  private KvRequest.Txn transaction(
      List<Element> rest, int count, @Nullable CollectionHeader header) {
    return transaction(put(rest.subList(0, count), count == rest.size() ? header : null));
  }

  private static KvRequest.Txn transaction(Put.Builder put) {
    return new KvRequest.Txn(List.of(Command.newBuilder().setPut(put).build()));
  }

  private Put.Builder put(List<Element> elements, @Nullable CollectionHeader header) {
    if (level < Levels.V0_5 && elements.stream().anyMatch(Element.OfGroup.class::isInstance)) {
      throw new DumpException(
          "consumer groups need level %d, which flotilla upgrade finalize brings"
              .formatted(Levels.V0_5));
    }
    return view.run(
            () -> {
              // A piece that only repeats elements changes nothing, and then this root is written.
              Item before = view.get(key);
              if (before != null) {
                view.update(key, type, before.value());
              } else if (elements.isEmpty() && !type.hasHeader()) {
                throw new DumpException("it has no elements");
              }
              ElementTransfer.of(type, view, key).add(elements, header);
              return view.written();
            })
        .setExpiresAtMillis(expiresAtMillis)
        .setCondition(condition);
  }
}
