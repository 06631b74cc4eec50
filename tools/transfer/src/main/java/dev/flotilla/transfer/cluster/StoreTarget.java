package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.redis.dump.CollectionWriter;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.dump.ValueEncoder;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.file.ScratchFiles;
import java.io.UncheckedIOException;
import java.util.random.RandomGenerator;

/**
 * Writes imported keys into a running cluster. Each key is written atomically, including a
 * collection's parts. A {@link DumpException} means that a value could not be encoded or written.
 */
public final class StoreTarget implements KeyTarget {
  /** The total page size above which a collection is uploaded in several requests. */
  private static final int MAX_SINGLE_REQUEST_BYTES = 3 << 20;

  private final StoreConnection cluster;
  private final boolean keepsExisting;
  private final RandomGenerator random;
  private final ScratchFiles scratch;
  private final CopyReport report;
  private final WritePipeline writes;

  /** Creates a target. With {@code keepsExisting}, existing keys are reported and unchanged. */
  public StoreTarget(
      StoreConnection cluster,
      boolean keepsExisting,
      RandomGenerator random,
      ScratchFiles scratch,
      CopyReport report) {
    this.cluster = cluster;
    this.keepsExisting = keepsExisting;
    this.random = random;
    this.scratch = scratch;
    this.report = report;
    this.writes = new WritePipeline(cluster, this::onResponse);
  }

  @Override
  public void write(SourceKey key) {
    Put.Builder put = Put.newBuilder().setKey(key.name());
    if (keepsExisting) {
      put.setCondition(Conditions.ABSENT);
    }
    put.setExpiresAtMillis(Math.min(key.expiresAtMillis(), TxnLimits.MAX_EXPIRES_AT_MILLIS));
    // Only the Redis port can read a large value, so other keys keep the limit of one record.
    ValueSizes sizes =
        key.name().startsWith(RedisKeys.ROOT) ? ValueSizes.STANDARD : ValueSizes.INLINE;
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
      put.setValue(value.finish(key.type() == KeyType.STRING ? null : key.value().read(value::add)))
          .setType(value.type().storedType());
      writeCollection(key, put, value);
    } catch (DumpException e) {
      flush();
      onFailure(key, String.valueOf(e.getMessage()), !e.isClusterFailure());
    } catch (UncheckedIOException e) {
      throw scratch.failure(key, e);
    }
  }

  private void writeCollection(SourceKey key, Put.Builder put, ValueEncoder value) {
    if (value.partBytes() == 0) {
      writes.add(key, put.setRestoredRevision(key.revision()));
    } else if (value.partBytes() <= MAX_SINGLE_REQUEST_BYTES) {
      value.parts().forEachRemaining(put::addEdits);
      writes.add(key, put);
    } else {
      flush();
      if (CollectionWriter.write(cluster::call, put.build(), value.parts())) {
        report.count(CopyOutcome.COPIED);
      } else {
        report.keep(key.describe());
      }
    }
  }

  private void onResponse(SourceKey key, KvAnswer answer) {
    KvAnswer cause = DumpException.cause(answer);
    switch (answer.outcome()) {
      case APPLIED -> report.count(CopyOutcome.COPIED);
      case UNKNOWN ->
          throw abortException(key, "may or may not have been written: " + Refusals.reason(cause));
      case NOT_APPLIED -> {
        if (cause instanceof KvAnswer.ConditionFailed) {
          report.keep(key.describe());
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
            : "At least %,d keys were written.".formatted(report.total(CopyOutcome.COPIED));
    return TransferException.failed(
        "The key %s %s.".formatted(hasLine ? "of line " + key.line() : key.describe(), outcome),
        written + " The same command may run again.");
  }

  /** Loads a library of Redis functions. */
  @Override
  public void writeLibrary(ByteString code) {
    String library = StoredLibraries.describe(code);
    try {
      if (new StoredLibraries(cluster::call).load(code, keepsExisting)) {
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
