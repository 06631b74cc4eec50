package dev.flotilla.launcher.offline;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.restore.BackupKeys;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.redis.dump.CollectionReader;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.transfer.AbandonedValueException;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.HeapLimit;
import dev.flotilla.transfer.KeySource;
import dev.flotilla.transfer.SourceItem;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.cluster.LocalReads;
import dev.flotilla.transfer.cluster.StoredLibraries;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys with a prefix from a backup for {@code flotilla undelete}, renaming the keys and
 * adjusting their expiry as requested.
 */
public final class BackupKeySource implements KeySource {
  /**
   * The keys to read, and how to transform them.
   *
   * @param newPrefix the text that replaces {@code prefix} in each key
   * @param atMillis the backup's time; keys that had expired by then are ignored
   * @param shiftTtl whether keys keep their remaining TTL instead of their absolute expiry time
   * @param asStored whether keys keep their revisions, and Redis function libraries are copied as
   *     the internal key that stores them instead of as source code
   */
  public record Selection(
      ByteString prefix, ByteString newPrefix, long atMillis, boolean shiftTtl, boolean asStored) {}

  private final BackupKeys keys;
  private final BackupKeys.Cursor cursor;
  private final Selection selection;
  private final LongSupplier clockMillis;
  private final CopyReport report;
  private final Queue<ByteString> libraries = new ArrayDeque<>();

  public BackupKeySource(
      BackupKeys keys, Selection selection, LongSupplier clockMillis, CopyReport report) {
    this.keys = keys;
    this.cursor = keys.scan(KeyInterval.ofPrefix(selection.prefix));
    this.selection = selection;
    this.clockMillis = clockMillis;
    this.report = report;
  }

  @Override
  public @Nullable SourceItem next() {
    while (libraries.isEmpty()) {
      BackupKeys.Key stored = cursor.next();
      if (stored == null) {
        return null;
      }
      SourceKey key = stored.record().isLive(selection.atMillis) ? convert(stored) : null;
      if (key != null) {
        return key;
      }
    }
    return new SourceItem.Library(libraries.remove());
  }

  /** Returns whether the backup has anything to copy under the prefix. */
  public static boolean hasKeys(BackupKeys keys, ByteString prefix) {
    BackupKeys.Cursor all = keys.scan(KeyInterval.ofPrefix(prefix));
    for (BackupKeys.Key key = all.next(); key != null; key = all.next()) {
      if (shouldCopy(key, prefix)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether a key should be copied. A prefix that covers all of {@code redis/} skips the
   * Redis API's internal keys, except the function libraries, because writing those keys would
   * republish old Pub/Sub messages and revert settings.
   */
  private static boolean shouldCopy(BackupKeys.Key key, ByteString prefix) {
    return !RedisKeys.ROOT.startsWith(prefix)
        || !RedisKeys.isReserved(key.name())
        || key.name().equals(StoredLibraries.KEY);
  }

  /** Converts a stored key. Returns null if it is skipped, or is queued as function libraries. */
  private @Nullable SourceKey convert(BackupKeys.Key stored) {
    DataRecord record = stored.record();
    ByteString name = selection.newPrefix.concat(stored.name().substring(selection.prefix.size()));
    long nowMillis = clockMillis.getAsLong();
    long shift = selection.shiftTtl ? Math.max(0, nowMillis - selection.atMillis) : 0;
    long expiry = record.keyExpiryMillis() == 0 ? 0 : record.keyExpiryMillis() + shift;
    if (!shouldCopy(stored, selection.prefix)) {
      report.count(CopyOutcome.INTERNAL);
    } else if (record.isCollection()
        && record.value().equals(StoredCollection.IMPORT_PLACEHOLDER)) {
      report.omit(SourceKey.describe(stored.name()), "it was being imported at that time");
    } else if (!record.isLive(nowMillis - shift)) {
      report.count(CopyOutcome.EXPIRED);
    } else if (name.isEmpty()
        || name.size() > Math.max(stored.name().size(), RedisKeys.MAX_KEY_BYTES)) {
      report.omit(SourceKey.describe(stored.name()), "its new name would be empty or too long");
    } else if (!selection.asStored
        && name.equals(StoredLibraries.KEY)
        && name.equals(stored.name())) {
      libraries.addAll(new StoredLibraries(request -> executeRead(stored, request)).sources());
    } else {
      // The last 0 is the line number, which only keys from a text file have.
      return new SourceKey(
          name,
          KeyType.of(record.type()).forClients(),
          expiry,
          selection.asStored ? record.revision() : 0,
          0,
          record.isCollection()
              ? elements -> readCollection(stored, withShiftedExpiry(elements, shift, nowMillis))
              : SourceKey.Value.ofString(record.value()));
    }
    return null;
  }

  /**
   * Returns a consumer that postpones the expiry of hash fields by {@code shift} milliseconds, and
   * drops the fields that have expired even so.
   */
  private static Consumer<Element> withShiftedExpiry(
      Consumer<Element> elements, long shift, long nowMillis) {
    return element -> {
      if (!(element instanceof Element.Field field) || field.expiresAtMillis() == 0) {
        elements.accept(element);
      } else if (!field.hasExpired(nowMillis - shift)) {
        elements.accept(field.withExpiry(field.expiresAtMillis() + shift));
      }
    };
  }

  private @Nullable CollectionHeader readCollection(
      BackupKeys.Key key, Consumer<Element> elements) {
    try {
      CollectionReader reader =
          CollectionReader.open(
                  request -> executeRead(key, request),
                  key.name(),
                  executeRead(key, CollectionReader.request(key.name())))
              .orElseThrow();
      if (reader.largeStringBytes() > HeapLimit.VALUE_BYTES) {
        report.omit(SourceKey.describe(key.name()), HeapLimit.MESSAGE);
        throw new AbandonedValueException();
      }
      do {
        reader.next().forEach(elements);
      } while (reader.hasMore());
      return reader.header();
    } catch (DumpException e) {
      throw TransferException.failed(
          "The key %s cannot be read: %s."
              .formatted(SourceKey.describe(key.name()), e.getMessage()),
          "The copy is incomplete.",
          e);
    }
  }

  /** Answers a read of the key from the backup, as the cluster would. */
  private KvAnswer executeRead(BackupKeys.Key key, KvRequest request) {
    DataRecord root = key.record();
    return LocalReads.of(root.type(), root.value(), number -> keys.part(key.name(), root, number))
        .apply(request);
  }

  @Override
  public double fractionRead() {
    return cursor.fractionRead();
  }
}
