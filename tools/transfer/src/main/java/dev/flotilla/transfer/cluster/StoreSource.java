package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.redis.dump.CollectionReader;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.transfer.AbandonedValueException;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.HeapLimit;
import dev.flotilla.transfer.KeySource;
import dev.flotilla.transfer.SourceItem;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a range of a cluster's keys for an export. The result is not a snapshot: different keys are
 * read at different instants. A {@link DumpException} means that a key cannot be read.
 */
public final class StoreSource implements KeySource {
  /** The kind of export that the keys are read for. */
  public enum Mode {
    /**
     * Every key is returned once, in order. Redis function libraries appear as the internal key
     * that stores them.
     */
    AS_STORED,
    /**
     * Keys are unordered, and Redis function libraries are separate items. A collection that
     * changes during the read is read again, because one duplicate member makes Redis reject a
     * whole RDB file.
     */
    FOR_REDIS
  }

  // A collection that changes is read again until one of these limits is reached.
  private static final int MAX_READS = 10;
  private static final long MAX_WASTED_ELEMENTS = 100_000;

  private final StoreConnection cluster;
  private final PrefetchingScan scan;
  private final Mode mode;
  private final LongSupplier expectedKeys;

  private final CopyReport report;

  private final Queue<ByteString> libraries = new ArrayDeque<>();
  private long listedKeys;
  private @Nullable ByteString keyToRetry;
  private int reads;
  private long wastedElements;

  /** Creates a source. {@code expectedKeys} is an estimate for the progress, or 0 if unknown. */
  public StoreSource(
      StoreConnection cluster,
      KeyInterval range,
      Mode mode,
      LongSupplier expectedKeys,
      CopyReport report) {
    this.cluster = cluster;
    this.scan = new PrefetchingScan(cluster, range, mode == Mode.AS_STORED);
    this.mode = mode;
    this.expectedKeys = expectedKeys;
    this.report = report;
  }

  @Override
  public double fractionRead() {
    long expected = expectedKeys.getAsLong();
    return expected == 0 ? 0 : (double) listedKeys / expected;
  }

  @Override
  public @Nullable SourceItem next() {
    ByteString changed = keyToRetry;
    keyToRetry = null;
    SourceKey key =
        changed == null ? null : open(changed, cluster.call(CollectionReader.request(changed)));
    while (key == null && libraries.isEmpty()) {
      PrefetchingScan.ScanEntry listed = scan.next();
      if (listed == null) {
        return null;
      }
      listedKeys++;
      reads = 0;
      wastedElements = 0;
      key = open(listed.key(), listed.root());
    }
    return key == null ? new SourceItem.Library(libraries.remove()) : key;
  }

  /**
   * Opens a listed key, whose {@code root} is null for a string. Returns null if the key was
   * deleted, is unreadable, or holds the function libraries.
   */
  private @Nullable SourceKey open(KvAnswer.Key key, @Nullable Supplier<KvAnswer> root) {
    if (mode == Mode.FOR_REDIS && key.name().equals(StoredLibraries.KEY)) {
      try {
        libraries.addAll(new StoredLibraries(cluster::call).sources());
      } catch (DumpException e) {
        reportUnreadable(key.name(), e);
      }
      return null;
    }
    ByteString value = key.value();
    if (value != null) {
      return new SourceKey(
          key.name(),
          KeyType.STRING,
          key.expiresAtMillis(),
          key.revision(),
          0,
          SourceKey.Value.ofString(value));
    }
    return root == null ? readLargeString(key.name()) : open(key.name(), root.get());
  }

  private @Nullable SourceKey open(ByteString name, KvAnswer root) {
    try {
      return CollectionReader.open(cluster::call, name, root)
          .map(reader ->
              new SourceKey(
                  name,
                  reader.type(),
                  reader.expiresAtMillis(),
                  reader.revision(),
                  0,
                  elements -> read(name, reader, elements)))
          .orElse(null);
    } catch (DumpException e) {
      reportUnreadable(name, e);
      return null;
    }
  }

  /**
   * Reads a string that was too large for the listing. Tries a read-only transaction first, and
   * then a plain read, because a cluster that is not fully upgraded may lack transactions.
   */
  private @Nullable SourceKey readLargeString(ByteString name) {
    KvAnswer answer = cluster.call(CollectionReader.request(name));
    if (!(answer instanceof KvAnswer.Committed)) {
      KvAnswer plain =
          cluster.call(
              KvRequest.Read.ofValue(
                  name.toByteArray(),
                  KvRequest.SMALL_RESPONSE_BYTES,
                  KvRequest.Consistency.LINEARIZABLE));
      if (plain instanceof KvAnswer.Absent) {
        return null;
      }
      if (plain instanceof KvAnswer.Found found && found.complete()) {
        return new SourceKey(
            name,
            KeyType.STRING,
            found.expiresAtMillis(),
            found.revision(),
            0,
            SourceKey.Value.ofString(found.value()));
      }
    }
    return open(name, answer);
  }

  /** Passes a collection's elements to the consumer, or throws {@link AbandonedValueException}. */
  private @Nullable CollectionHeader read(
      ByteString name, CollectionReader reader, Consumer<Element> elements) {
    boolean canRetry = ++reads < MAX_READS && wastedElements <= MAX_WASTED_ELEMENTS;
    long count = 0;
    do {
      List<Element> chunk;
      try {
        if (reader.largeStringBytes() > HeapLimit.VALUE_BYTES) {
          throw new DumpException(HeapLimit.MESSAGE);
        }
        chunk = reader.next();
      } catch (DumpException e) {
        reportUnreadable(name, e);
        throw new AbandonedValueException();
      }
      // An RDB export rereads the collection after any change. AS_STORED output cannot be
      // retracted, so it rereads only before the first element is passed on, and only if elements
      // may be missing or repeated.
      boolean isStale =
          mode == Mode.FOR_REDIS
              ? reader.hasChanged()
              : count == 0 && (reader.hasShifted() || reader.wasReplaced());
      count += chunk.size();
      if (isStale && canRetry) {
        wastedElements += count;
        keyToRetry = name;
        throw new AbandonedValueException();
      }
      chunk.forEach(elements);
    } while (reader.hasMore());
    if (reader.hasChanged()) {
      reportChange(OneLine.ofBytes(name.toByteArray()), reader);
    }
    if (count == 0 && !reader.type().hasHeader()) {
      throw new AbandonedValueException(); // the key was deleted concurrently
    }
    return reader.header();
  }

  private void reportChange(String name, CollectionReader reader) {
    if (mode == Mode.AS_STORED) {
      if (reader.hasShifted() || reader.wasReplaced()) {
        String consequence =
            !reader.type().isString()
                ? "elements may be missing or repeated"
                : reader.wasReplaced() ? "it is left out" : "its parts are of different instants";
        report.add(
            CopyOutcome.CHANGED,
            "the %s %s".formatted(reader.type().redisName(), name),
            "it changed while it was read, so " + consequence);
      }
    } else if (reader.wasReplaced()) {
      report.omit(name, "it was replaced during each read");
      throw new AbandonedValueException();
    } else {
      report.add(CopyOutcome.CHANGED, name, "it changed during each read");
    }
  }

  private void reportUnreadable(ByteString name, DumpException e) {
    if (e.isClusterFailure() || mode == Mode.AS_STORED) {
      throw TransferException.failed(
          "The key %s cannot be read: %s.".formatted(Refusals.printable(name), e.getMessage()),
          "The export is incomplete.",
          e);
    }
    report.omit(OneLine.ofBytes(name.toByteArray()), String.valueOf(e.getMessage()));
  }
}
