package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.operation.Conditions;
import dev.flotilla.proto.operation.TxnLimits;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.syntax.PackedStrings;
import dev.flotilla.redis.tree.TreeHash;
import dev.flotilla.redis.tree.TreeList;
import dev.flotilla.redis.tree.TreeMembers;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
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
  private final RemoteKey view;
  private Condition condition;

  /**
   * @param expiresAtMillis 0 = never
   * @param ifAbsent whether a key that exists is left as it is
   */
  public CollectionWriter(
      Function<KvRequest, KvAnswer> cluster,
      RandomGenerator random,
      ByteString key,
      KeyType type,
      long expiresAtMillis,
      boolean ifAbsent) {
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
      List<Element> elements, @Nullable StreamHeader header, long revision) {
    if (Element.firstPiece(elements) < elements.size()) {
      return Optional.empty();
    }
    Put.Builder put = put(elements, header);
    return put.getEditsCount() == 0
        ? Optional.of(
            new KvRequest.Write(Command.newBuilder().setPut(put.setRestoredRevision(revision))))
        : Optional.of(transaction(put)).filter(txn -> txn.refusal() == null).map(txn -> txn);
  }

  /**
   * @param header of a stream, after these elements; null = it follows from them
   * @return false if the key exists although it should not, or has changed or expired meanwhile
   */
  public boolean append(List<Element> elements, @Nullable StreamHeader header) {
    List<Element> rest = elements;
    do {
      int count = Element.firstPiece(rest);
      KvRequest.Txn txn = transaction(rest, count, header);
      // Elements that fit a piece may still split too many pages.
      while (count > 1 && DumpException.isTooLarge(txn.refusal())) {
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
    throw new DumpException(DumpException.reason(answer));
  }

  private KvRequest.Txn transaction(List<Element> rest, int count, @Nullable StreamHeader header) {
    return transaction(put(rest.subList(0, count), count == rest.size() ? header : null));
  }

  private static KvRequest.Txn transaction(Put.Builder put) {
    return new KvRequest.Txn(List.of(Command.newBuilder().setPut(put).build()));
  }

  private Put.Builder put(List<Element> elements, @Nullable StreamHeader header) {
    return view.run(
            () -> {
              // A piece that only repeats elements changes nothing, and then this root is written.
              Item before = view.get(key);
              if (before != null) {
                view.update(key, type, before.value());
              }
              add(elements, header, before == null);
              return view.written();
            })
        .setExpiresAtMillis(expiresAtMillis)
        .setCondition(condition);
  }

  private void add(List<Element> elements, @Nullable StreamHeader header, boolean isNew) {
    switch (type) {
      case STRING -> view.put(key, type, ((Element.Value) elements.getFirst()).value(), 0);
      case LIST -> {
        TreeList list = isNew ? TreeList.replacing(view, key) : TreeList.open(view, key);
        each(elements, Element.Value.class, element -> list.addLast(element.value()));
        list.save();
      }
      case SET -> {
        TreeMembers set = isNew ? TreeMembers.replacing(view, key) : TreeMembers.open(view, key);
        each(elements, Element.Value.class, element -> set.add(element.value()));
        set.save();
      }
      case HASH -> {
        TreeHash hash = isNew ? TreeHash.replacing(view, key) : TreeHash.open(view, key);
        each(elements, Element.Field.class, field -> hash.put(field.name(), field.value()));
        hash.save();
      }
      case ZSET -> {
        TreeZSet set = isNew ? TreeZSet.replacing(view, key) : TreeZSet.open(view, key);
        each(elements, Element.Scored.class, scored -> set.put(scored.member(), scored.score()));
        set.save();
      }
      case STREAM ->
          addEntries(
              isNew ? TreeStream.replacing(view, key) : TreeStream.open(view, key),
              elements,
              header);
    }
  }

  private static <T> void each(List<Element> elements, Class<T> kind, Consumer<T> action) {
    elements.forEach(element -> action.accept(kind.cast(element)));
  }

  private static void addEntries(
      TreeStream stream, List<Element> elements, @Nullable StreamHeader given) {
    StreamHeader before = StreamHeader.decode(stream.header());
    Id last = before.lastId();
    for (Element element : elements) {
      Element.Entry entry = (Element.Entry) element;
      if (entry.id().compareTo(last) <= 0) {
        throw new DumpException("the id " + entry.id() + " is not above " + last);
      }
      last = entry.id();
      List<ByteString> words =
          entry.fields().stream().flatMap(field -> Stream.of(field.name(), field.value())).toList();
      stream.append(last, PackedStrings.pack(words));
    }
    if (given != null && given.lastId().compareTo(last) < 0) {
      throw new DumpException("its last id " + given.lastId() + " is below the entry " + last);
    }
    long added = before.entriesAdded() + elements.size();
    StreamHeader after =
        given == null
            ? new StreamHeader(last, added, before.maxDeletedId())
            : new StreamHeader(
                given.lastId(), Math.max(added, given.entriesAdded()), given.maxDeletedId());
    stream.header(after.encode());
    stream.save();
  }
}
