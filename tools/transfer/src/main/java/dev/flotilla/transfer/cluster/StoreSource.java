package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.ReadPin;
import dev.flotilla.redis.dump.CollectionReader;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.CollectionHeader;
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
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys with a prefix for an export, from the {@link Pins} of one instant. Until its
 * upgrade is finalized, a cluster has no pins, and its keys are read while they may change.
 */
public final class StoreSource implements KeySource, AutoCloseable {
  /** The kind of export that the keys are read for. */
  public enum Mode {
    /** Keys are in order. Redis function libraries appear as the internal key that stores them. */
    AS_STORED,
    /** Keys are unordered, and Redis function libraries are separate items. */
    FOR_REDIS
  }

  private static final int PAGE_KEYS = 1_000;

  /** The size of one page from each group together. */
  private static final int PAGES_BYTES = 4 << 20;

  private final StoreConnection cluster;
  private final ByteString prefix;
  private final Mode mode;
  private final LongSupplier expectedKeys;
  private final CopyReport report;
  private final @Nullable Pins pins;
  private final Function<KvRequest, KvAnswer> reads;
  private final Queue<ByteString> libraries = new ArrayDeque<>();
  private @Nullable ExportScan scan;
  private long listedKeys;

  /** The slots that each group has listed, if it lists slot by slot. */
  private final Map<Integer, Integer> slotsByGroup = new HashMap<>();

  private int listedSlots;
  private int lastSlot = -1;

  /**
   * Fixes the instant of the export.
   *
   * @param timeout how long to wait for a group that does not answer
   * @param expectedKeys an estimate for the progress, or 0 if there is none
   */
  public StoreSource(
      StoreConnection cluster,
      ByteString prefix,
      Mode mode,
      Duration timeout,
      LongSupplier expectedKeys,
      CopyReport report) {
    this.cluster = cluster;
    this.prefix = prefix;
    this.mode = mode;
    this.expectedKeys = expectedKeys;
    this.report = report;
    this.pins = Pins.take(cluster, prefix, timeout);
    this.reads = pins == null ? cluster::call : pins::readKey;
    if (pins == null) {
      report.add(
          CopyOutcome.UNKNOWN,
          "whether the keys are of one instant, and which fencing tokens are spent",
          "that needs flotilla upgrade finalize");
    }
  }

  private List<ExportScan.Pages> listings() {
    Pins pinned = pins;
    if (pinned == null) {
      KeyInterval range = KeyInterval.ofPrefix(prefix);
      return List.of(cursor ->
          cluster.send(
                  new KvRequest.Scan(
                          cursor.isEmpty() ? range : range.startingAt(cursor),
                          PAGE_KEYS,
                          /* withValues= */ true)
                      .withBackground(BackgroundKind.EXPORT))
              ::join);
    }
    ReadPin.Builder page =
        ReadPin.newBuilder()
            .setKind(
                mode == Mode.AS_STORED
                    ? ReadPin.Kind.KIND_KEYS_IN_ORDER
                    : ReadPin.Kind.KIND_KEYS_BY_SLOT)
            .setMaxBytes(PAGES_BYTES / pinned.groups().size());
    return pinned.groups().stream()
        .<ExportScan.Pages>map(group -> cursor -> pinned.read(group, page.setKey(cursor)))
        .toList();
  }

  @Override
  public double fractionRead() {
    if (listsBySlot()) {
      return (double) listedSlots / Slots.COUNT; // an estimate would cost the cluster another scan
    }
    long expected = expectedKeys.getAsLong();
    return expected == 0 ? 0 : (double) listedKeys / expected;
  }

  private boolean listsBySlot() {
    return pins != null && mode == Mode.FOR_REDIS;
  }

  private void count(ByteString listed) {
    listedKeys++;
    int slot = listsBySlot() ? Slots.of(listed) : lastSlot;
    if (pins != null && slot != lastSlot) {
      lastSlot = slot;
      int slots = pins.slotsBefore(slot);
      listedSlots +=
          slots - Objects.requireNonNullElse(slotsByGroup.put(pins.groupOf(slot), slots), 0);
    }
  }

  @Override
  public long highestRevision() {
    return pins == null || mode == Mode.FOR_REDIS ? 0 : pins.highestRevision();
  }

  @Override
  public @Nullable SourceItem next() {
    scan = scan == null ? new ExportScan(listings(), mode == Mode.AS_STORED) : scan;
    SourceKey key = null;
    while (key == null && libraries.isEmpty()) {
      KvAnswer.Key listed = scan.next();
      if (listed == null) {
        return null;
      }
      count(listed.name());
      try {
        key = open(listed);
      } catch (DumpException e) {
        reportUnreadable(listed.name(), e);
      }
    }
    return key == null ? new SourceItem.Library(libraries.remove()) : key;
  }

  /** Opens a listed key, or returns null if it is gone, or is not exported as a key. */
  private @Nullable SourceKey open(KvAnswer.Key key) {
    ByteString name = key.name();
    boolean hasLibraries = name.equals(StoredLibraries.KEY);
    if (hasLibraries && mode == Mode.FOR_REDIS) {
      libraries.addAll(new StoredLibraries(reads).sources());
      return null;
    } else if (!hasLibraries && RedisKeys.isInternal(name)) {
      report.count(CopyOutcome.INTERNAL);
      return null;
    }
    ByteString value = key.value();
    if (value != null && !key.isCollection()) {
      return new SourceKey(
          name,
          KeyType.STRING,
          key.expiresAtMillis(),
          key.revision(),
          0,
          SourceKey.Value.ofString(value));
    }
    KvAnswer root =
        value == null ? reads.apply(CollectionReader.request(name)) : asRead(key, value);
    return CollectionReader.open(reads, name, root)
        .map(reader ->
            new SourceKey(
                name,
                reader.type(),
                reader.expiresAtMillis(),
                reader.revision(),
                0,
                elements -> read(name, reader, elements)))
        .orElse(null);
  }

  /** Returns a collection's root, which a pin's page includes, as the answer to a read of it. */
  private static KvAnswer asRead(KvAnswer.Key key, ByteString root) {
    CommandResult.Builder read =
        CommandResult.newBuilder()
            .setType(key.type())
            .setValue(root)
            .setRevision(key.revision())
            .setExpiresAtMillis(key.expiresAtMillis());
    return new KvAnswer.Committed(0, 0, List.of(read.build()));
  }

  /** Passes a collection's elements to the consumer, or throws {@link AbandonedValueException}. */
  private @Nullable CollectionHeader read(
      ByteString name, CollectionReader reader, Consumer<Element> elements) {
    boolean isEmpty = true;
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
      isEmpty &= chunk.isEmpty();
      chunk.forEach(elements);
    } while (reader.hasMore());
    // Only without pins can a key change. One repeated member makes Redis reject a whole RDB file.
    if (reader.hasChanged()) {
      boolean isLeftOut =
          isEmpty
              || (mode == Mode.FOR_REDIS
                  && (reader.wasReplaced() || reader.type() == KeyType.STREAM));
      report.add(
          isLeftOut ? CopyOutcome.LEFT_OUT : CopyOutcome.CHANGED,
          SourceKey.describe(name),
          "it changed while it was read");
      if (isLeftOut) {
        throw new AbandonedValueException();
      }
    }
    return reader.header();
  }

  private void reportUnreadable(ByteString name, DumpException e) {
    if (e.isClusterFailure() || mode == Mode.AS_STORED) {
      throw TransferException.failed(
          "The key %s cannot be read: %s.".formatted(Refusals.printable(name), e.getMessage()),
          "The export is incomplete.",
          e);
    }
    report.omit(SourceKey.describe(name), String.valueOf(e.getMessage()));
  }

  @Override
  public void close() {
    if (pins != null) {
      pins.close();
    }
  }
}
