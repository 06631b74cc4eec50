package dev.flotilla.transfer.rdb;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.common.text.ForeignFormats;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.rdb.RdbException;
import dev.flotilla.redis.rdb.RdbFileReader;
import dev.flotilla.redis.rdb.RdbLimits;
import dev.flotilla.redis.rdb.RdbValue;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.transfer.AbandonedValueException;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.DamagedInputException;
import dev.flotilla.transfer.HeapLimit;
import dev.flotilla.transfer.KeySource;
import dev.flotilla.transfer.SourceItem;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.file.InputFile;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys and functions of an RDB file for an import. Skips expired keys, and reports what
 * cannot be imported.
 */
public final class RdbSource implements KeySource {
  /** Limits a value to half of the heap, and a consumer group to a third. */
  static final RdbLimits LIMITS =
      new RdbLimits(
          Math.clamp(HeapLimit.VALUE_BYTES, ValueLimits.MAX_BYTES, ValueLimits.MAX_REDIS_BYTES),
          Runtime.getRuntime().maxMemory() / 3);

  private static final int MAX_REPORTED_MODULES = 100;

  private final InputFile input;
  private final boolean allowPartial;
  private final LongSupplier clockMillis;
  private final CopyReport report;
  private final Set<String> modules = new HashSet<>();
  private @Nullable RdbFileReader file;

  /** The key whose value comes next in the file. */
  private RdbFileReader.@Nullable Key pendingKey;

  /**
   * Creates a source. {@code allowPartial} accepts the base file of a multi-part AOF, which lacks
   * the later writes.
   */
  public RdbSource(
      InputFile input, boolean allowPartial, LongSupplier clockMillis, CopyReport report) {
    this.input = input;
    this.allowPartial = allowPartial;
    this.clockMillis = clockMillis;
    this.report = report;
  }

  /** Refuses a damaged file before anything is written, if the input can be read twice. */
  public static void check(InputFile input, CopyProgress progress) {
    if (!input.isRepeatable()) {
      return;
    }
    RdbSource source =
        new RdbSource(input, /* allowPartial= */ false, () -> 0, CopyReport.silent());
    try {
      for (long keys = 1; source.next() != null; keys++) {
        progress.update(keys, input.fractionRead());
      }
    } catch (DamagedInputException e) {
      throw TransferException.failed(
          String.valueOf(e.getMessage()),
          "Nothing was written. With --partial, the keys before that place are written.",
          e);
    }
  }

  @Override
  public double fractionRead() {
    return input.fractionRead();
  }

  @Override
  public @Nullable SourceItem next() {
    try {
      if (file == null) {
        file = new RdbFileReader(input.content(), LIMITS, clockMillis.getAsLong());
      }
      return next(file);
    } catch (RdbException e) {
      throw damaged(e);
    }
  }

  private @Nullable SourceItem next(RdbFileReader reader) {
    while (true) {
      if (pendingKey != null) {
        reader.value(_ -> {});
        pendingKey = null;
      }
      RdbFileReader.Content content = reader.next();
      if (!allowPartial && reader.traits().contains(RdbFileReader.Trait.AOF_BASE)) {
        throw TransferException.failed(
            "The file is the base of an append-only folder, so it lacks all later writes.",
            ForeignFormats.AOF_ADVICE + ". --partial accepts the old state.");
      }
      switch (content) {
        case null -> {
          reportTraits(reader);
          return null;
        }
        case RdbFileReader.Library(ByteString code) -> {
          return new SourceItem.Library(code);
        }
        case RdbFileReader.ModuleData(String type) -> reportModule(type);
        case RdbFileReader.Key key -> {
          pendingKey = key;
          if (accepts(key)) {
            // The last two zeros are the revision and line number, which RDB files lack.
            return new SourceKey(
                RedisKeys.of((int) key.database(), key.name()),
                key.type(),
                key.expiresAtMillis().orElse(0),
                0,
                0,
                elements -> readValue(reader, key, elements));
          }
        }
      }
    }
  }

  private boolean accepts(RdbFileReader.Key key) {
    if (key.expiresAtMillis().isPresent()
        && key.expiresAtMillis().getAsLong() <= clockMillis.getAsLong()) {
      report.count(CopyOutcome.EXPIRED);
      return false;
    }
    if (key.database() >= CommandContext.DATABASES) {
      report.omit(
          describe(key), "this cluster has the databases 0 to " + (CommandContext.DATABASES - 1));
      return false;
    }
    int maxNameBytes = RedisKeys.MAX_KEY_BYTES - RedisKeys.prefix((int) key.database()).size();
    if (key.name().size() > maxNameBytes) {
      report.omit(describe(key), "its name has more than %,d bytes".formatted(maxNameBytes));
      return false;
    }
    return true;
  }

  /**
   * Passes a value's elements to the consumer, and returns its header, if it has one. Throws {@link
   * AbandonedValueException} to make the import skip this key and continue.
   */
  private @Nullable CollectionHeader readValue(
      RdbFileReader reader, RdbFileReader.Key key, Consumer<Element> elements) {
    RdbValue value;
    try {
      value = reader.value(elements);
    } catch (RdbException e) {
      throw damaged(e);
    }
    pendingKey = null;
    String problem = value.rejectionReason();
    if (problem != null) {
      boolean exceedsHeap = value.isTooLarge() && LIMITS.maxElementBytes() == HeapLimit.VALUE_BYTES;
      report.omit(describe(key), exceedsHeap ? HeapLimit.MESSAGE : problem);
      throw new AbandonedValueException();
    }
    if (value.isEmpty()) {
      report.count(CopyOutcome.EXPIRED); // all fields of a hash have expired
      throw new AbandonedValueException();
    }
    String change = value.changeReason();
    if (change != null) {
      report.add(CopyOutcome.CHANGED, describe(key), change);
    }
    return value.header();
  }

  private void reportModule(String type) {
    if (modules.size() < MAX_REPORTED_MODULES && modules.add(type)) {
      report.omit(
          "what the module of the type %s keeps beside keys, such as search indexes"
              .formatted(type),
          "there are no modules here");
    }
  }

  /** Warns about the file's traits, which may make the import incomplete. */
  private void reportTraits(RdbFileReader reader) {
    if (reader.lacksChecksum()) {
      report.printNotice("warning: the file was saved without a checksum, so damage may not show");
    }
    for (RdbFileReader.Trait trait : reader.traits()) {
      switch (trait) {
        case AOF_BASE, AOF_PREAMBLE ->
            report.printNotice(
                "warning: the file is the start of an append-only file, without any later writes");
        case CLUSTER_SHARD ->
            report.printNotice(
                "note: the file is from a Redis Cluster, so each master's file is needed");
        case KEY_METADATA ->
            report.omit(
                "the metadata that modules have attached to keys", "there are no modules here");
        case MEMBER_EXPIRY ->
            report.omit("the expiry times of single members", "here these members do not expire");
        case SEARCH_INDEX -> report.omit("the search indexes", "there is no search here");
      }
    }
  }

  private DamagedInputException damaged(RdbException e) {
    String key = pendingKey == null ? "" : ", in the key " + describe(pendingKey);
    boolean isAof = file != null && file.traits().contains(RdbFileReader.Trait.AOF_PREAMBLE);
    return new DamagedInputException(
        "The RDB file cannot be imported: %s%s."
            .formatted(e.getMessage(), isAof ? key + ". " + ForeignFormats.AOF_ADVICE : key),
        () ->
            "%,d keys were written. No checksum has confirmed them."
                .formatted(report.total(CopyOutcome.COPIED)),
        e);
  }

  private static String describe(RdbFileReader.Key key) {
    return SourceKey.describe(key.database(), key.name());
  }
}
