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
 * collection's parts (the sub-records that hold its B+tree pages).
 */
public final class StoreTarget implements KeyTarget {
  /** The total page size above which a collection is uploaded in several requests. */
  private static final int MAX_SINGLE_REQUEST_BYTES = 3 << 20;

  private final StoreConnection cluster;
  private final int level;
  private final boolean keepsExisting;
  private final LongSupplier clockMillis;
  private final RandomGenerator stamps;
  private final ScratchFiles scratch;
  private final CopyReport report;
  private final WritePipeline writes;

  /**
   * Creates a target.
   *
   * @param level the cluster's feature level (the cluster-wide version that enables new formats)
   * @param keepsExisting whether existing keys are reported and left unchanged
   */
  public StoreTarget(
      StoreConnection cluster,
      int level,
      boolean keepsExisting,
      LongSupplier clockMillis,
      RandomGenerator stamps,
      ScratchFiles scratch,
      CopyReport report) {
    this.cluster = cluster;
    this.level = level;
    this.keepsExisting = keepsExisting;
    this.clockMillis = clockMillis;
    this.stamps = stamps;
    this.scratch = scratch;
    this.report = report;
    this.writes = new WritePipeline(cluster, level >= Levels.V0_4, this::answered);
  }

  @Override
  public void write(SourceKey key) {
    Put.Builder put = Put.newBuilder().setKey(key.name());
    if (keepsExisting) {
      put.setCondition(Conditions.ABSENT);
    }
    if (level >= Levels.V0_4) {
      put.setExpiresAtMillis(Math.min(key.expiresAtMillis(), TxnLimits.MAX_EXPIRES_AT_MILLIS));
    } else if (key.expiresAtMillis() != 0) {
      put.setTtlMillis(Math.max(1, key.expiresAtMillis() - clockMillis.getAsLong()));
    }
    if (key.type() == KeyType.STRING) {
      key.value().read(string -> put.setValue(((Element.Value) string).value()));
      writes.add(key, put.setRestoredRevision(key.revision()));
      return;
    }
    try (ValueEncoder value = new ValueEncoder(key.type(), stamps, scratch)) {
      put.setValue(value.finish(read(key, value))).setType(key.type().stored());
      writeCollection(key, put, value);
    } catch (DumpException e) {
      flush();
      failed(key, String.valueOf(e.getMessage()), !e.isOfCluster());
    } catch (UncheckedIOException e) {
      throw scratch.failure(key, e);
    }
  }

  /**
   * Reads a collection into the encoder. Below feature level 7, a hash loses its fields' expiry
   * times, and the loss is reported.
   */
  private @Nullable CollectionHeader read(SourceKey key, ValueEncoder value) {
    if (level >= Levels.V0_6 || key.type() != KeyType.HASH) {
      return key.value().read(value::add);
    }
    long nowMillis = clockMillis.getAsLong();
    LongSummaryStatistics deadlines = new LongSummaryStatistics();
    CollectionHeader header =
        key.value()
            .read(element -> {
              if (element instanceof Element.Field field && !field.hasExpired(nowMillis)) {
                deadlines.accept(field.expiresAtMillis());
                value.add(field.withExpiry(0));
              }
            });
    if (deadlines.getCount() == 0) {
      report.countExpired();
      throw new AbandonedValueException();
    }
    if (deadlines.getMax() > 0) {
      report.omit(
          key.describe(),
          "its fields are imported, but here none of them expires. Run flotilla upgrade finalize, and import it again");
    }
    return header;
  }

  private void writeCollection(SourceKey key, Put.Builder put, ValueEncoder value) {
    if (value.hasGroups() && level < Levels.V0_5) {
      flush();
      failed(
          key,
          "consumer groups need level %d, which flotilla upgrade finalize brings"
              .formatted(Levels.V0_5),
          true);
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
        report.keep(key);
      }
    }
  }

  private void answered(SourceKey key, KvAnswer answer) {
    KvAnswer cause = DumpException.cause(answer);
    switch (answer.outcome()) {
      case APPLIED -> report.countWritten();
      case UNKNOWN ->
          throw stopped(key, "may or may not have been written: " + Refusals.reason(cause));
      case NOT_APPLIED -> {
        if (cause instanceof KvAnswer.ConditionFailed) {
          report.keep(key);
        } else {
          failed(key, Refusals.reason(cause), DumpException.isTooLarge(answer));
        }
      }
    }
  }

  /**
   * Reports a key as omitted, or aborts the import. A key from a text file always aborts the
   * import, because the operator can correct its line.
   */
  private void failed(SourceKey key, String reason, boolean concernsOnlyThisKey) {
    if (!concernsOnlyThisKey || key.line() > 0) {
      throw stopped(key, "was not written: " + reason);
    }
    report.omit(key.describe(), reason);
  }

  private TransferException stopped(SourceKey key, String outcome) {
    boolean hasLine = key.line() > 0;
    String written =
        hasLine
            ? "All lines before %d are written.".formatted(key.line())
            : "At least %,d keys were written.".formatted(report.written());
    return TransferException.failed(
        "The key %s %s.".formatted(hasLine ? "of line " + key.line() : key.describe(), outcome),
        written + " The same command may run again.");
  }

  @Override
  public void writeLibrary(ByteString code) {
    String library = StoredLibraries.describe(code);
    try {
      if (level < Levels.V0_5) {
        report.omit(library, "functions need flotilla upgrade finalize");
      } else if (new StoredLibraries(cluster::call).load(code, keepsExisting)) {
        report.countLibrary();
      } else {
        report.note("exists already: " + library);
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
