package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.operation.Conditions;
import dev.flotilla.proto.operation.TxnLimits;
import dev.flotilla.redis.dump.CollectionWriter;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.dump.ValueEncoder;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.text.OneLine;
import dev.flotilla.transfer.AbandonedValueException;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.file.ScratchFiles;
import java.io.UncheckedIOException;
import java.util.LongSummaryStatistics;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Writes imported keys into a running cluster. Each key is written atomically, including a
 * collection's parts. A {@link DumpException} means that a value could not be encoded or written.
 */
public final class StoreTarget implements KeyTarget {
  /** The total page size above which a collection is uploaded in several requests. */
  private static final int MAX_SINGLE_REQUEST_BYTES = 3 << 20;

  private final StoreConnection cluster;
  private final int featureLevel;
  private final boolean keepsExisting;
  private final LongSupplier clockMillis;
  private final RandomGenerator random;
  private final ScratchFiles scratch;
  private final CopyReport report;
  private final WritePipeline writes;

  /** Creates a target. With {@code keepsExisting}, existing keys are reported and unchanged. */
  public StoreTarget(
      StoreConnection cluster,
      int featureLevel,
      boolean keepsExisting,
      LongSupplier clockMillis,
      RandomGenerator random,
      ScratchFiles scratch,
      CopyReport report) {
    this.cluster = cluster;
    this.featureLevel = featureLevel;
    this.keepsExisting = keepsExisting;
    this.clockMillis = clockMillis;
    this.random = random;
    this.scratch = scratch;
    this.report = report;
    // From release 0.4's level on, the pipeline can combine writes into transactions.
    this.writes = new WritePipeline(cluster, featureLevel >= Levels.V0_4, this::onResponse);
  }

  @Override
  public void write(SourceKey key) {
    Put.Builder put = Put.newBuilder().setKey(key.name());
    if (keepsExisting) {
      put.setCondition(Conditions.ABSENT);
    }
    if (featureLevel >= Levels.V0_4) {
      put.setExpiresAtMillis(Math.min(key.expiresAtMillis(), TxnLimits.MAX_EXPIRES_AT_MILLIS));
    } else if (key.expiresAtMillis() != 0) {
      put.setTtlMillis(Math.max(1, key.expiresAtMillis() - clockMillis.getAsLong()));
    }
    // Only the Redis port can read a large value, so other keys keep the limit of one record.
    ValueSizes sizes =
        featureLevel >= Levels.V0_7 && key.name().startsWith(RedisKeys.ROOT)
            ? ValueSizes.STANDARD
            : ValueSizes.INLINE;
    if (key.type() == KeyType.STRING) {
      key.value().read(string -> put.setValue(((Element.Value) string).value()));
      if (put.getValue().size() <= sizes.inlineBytes() || !sizes.allowsLargeValues()) {
        writes.add(key, put.setRestoredRevision(key.revision()));
        return;
      }
    }
    try (ValueEncoder value = new ValueEncoder(key.type(), random, scratch)) {
      value.allow(sizes);
      if (key.type() == KeyType.STRING) {
        value.add(new Element.Value(put.getValue()));
      }
      put.setValue(value.finish(key.type() == KeyType.STRING ? null : read(key, value)))
          .setType(value.type().storedType());
      writeCollection(key, put, value);
    } catch (DumpException e) {
      flush();
      onFailure(key, String.valueOf(e.getMessage()), !e.isClusterFailure());
    } catch (UncheckedIOException e) {
      throw scratch.failure(key, e);
    }
  }

  /**
   * Reads a collection into the encoder, and returns its header, if any. Below the feature level of
   * release 0.6, a hash loses its fields' expiry times, and the loss is reported.
   */
  private @Nullable CollectionHeader read(SourceKey key, ValueEncoder value) {
    if (featureLevel >= Levels.V0_6 || key.type() != KeyType.HASH) {
      return key.value().read(value::add);
    }
    long nowMillis = clockMillis.getAsLong();
    LongSummaryStatistics expiryTimes = new LongSummaryStatistics();
    CollectionHeader header =
        key.value()
            .read(element -> {
              if (element instanceof Element.Field field && !field.hasExpired(nowMillis)) {
                expiryTimes.accept(field.expiresAtMillis());
                value.add(field.withExpiry(0));
              }
            });
    if (expiryTimes.getCount() == 0) {
      report.countExpired();
      // All fields have expired. The exception makes the import skip this key and continue.
      throw new AbandonedValueException();
    }
    if (expiryTimes.getMax() > 0) {
      report.omit(
          key.describe(),
          "its fields are imported, but here none of them expires. Run flotilla upgrade finalize, and import it again");
    }
    return header;
  }

  private void writeCollection(SourceKey key, Put.Builder put, ValueEncoder value) {
    if (value.hasConsumerGroups() && featureLevel < Levels.V0_5) {
      flush();
      onFailure(
          key,
          "consumer groups need level %d, which flotilla upgrade finalize brings"
              .formatted(Levels.V0_5),
          /* concernsOnlyThisKey= */ true);
    } else if (value.partBytes() == 0) {
      writes.add(key, put.setRestoredRevision(key.revision()));
    } else if (value.partBytes() <= MAX_SINGLE_REQUEST_BYTES) {
      value.parts().forEachRemaining(put::addEdits);
      writes.add(key, put);
    } else {
      flush();
      if (CollectionWriter.write(cluster::call, put.build(), value.parts())) {
        report.countWritten();
      } else {
        report.reportExisting(key);
      }
    }
  }

  private void onResponse(SourceKey key, KvAnswer answer) {
    KvAnswer cause = DumpException.cause(answer);
    switch (answer.outcome()) {
      case APPLIED -> report.countWritten();
      case UNKNOWN ->
          throw abortException(key, "may or may not have been written: " + Refusals.reason(cause));
      case NOT_APPLIED -> {
        if (cause instanceof KvAnswer.ConditionFailed) {
          report.reportExisting(key);
        } else {
          onFailure(key, Refusals.reason(cause), DumpException.isTooLarge(answer));
        }
      }
    }
  }

  /**
   * Reports a key as omitted, or aborts the import. A key from a text file always aborts the
   * import, because the operator can correct its line.
   */
  private void onFailure(SourceKey key, String reason, boolean concernsOnlyThisKey) {
    if (!concernsOnlyThisKey || key.line() > 0) {
      throw abortException(key, "was not written: " + reason);
    }
    report.omit(key.describe(), reason);
  }

  private TransferException abortException(SourceKey key, String outcome) {
    boolean hasLine = key.line() > 0;
    String written =
        hasLine
            ? "All lines before %d are written.".formatted(key.line())
            : "At least %,d keys were written.".formatted(report.written());
    return TransferException.failed(
        "The key %s %s.".formatted(hasLine ? "of line " + key.line() : key.describe(), outcome),
        written + " The same command may run again.");
  }

  /** Loads a library of Redis functions. */
  @Override
  public void writeLibrary(ByteString code) {
    String library = StoredLibraries.describe(code);
    try {
      if (featureLevel < Levels.V0_5) {
        report.omit(library, "functions need flotilla upgrade finalize");
      } else if (new StoredLibraries(cluster::call).load(code, keepsExisting)) {
        report.countLibrary();
      } else {
        report.printNotice("exists already: " + library);
      }
    } catch (DumpException e) {
      report.omit(library, OneLine.printable(String.valueOf(e.getMessage())));
    }
  }

  @Override
  public void flush() {
    writes.flush();
  }

  @Override
  public void finish() {
    flush();
  }
}
