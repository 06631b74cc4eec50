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
 * Writes the keys of a copy into a running cluster. A key is replaced whole or not at all, and only
 * if the caller asks for that. Of the cluster's internal keys, only the function libraries are
 * written, and they are merged by name.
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
  private final ExistingKeys existing;
  private boolean isDryRun;
  private long overwritten;

  /** Creates a target. With {@code keepsExisting}, existing keys are only compared. */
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
    this.existing = new ExistingKeys(cluster, new Comparisons());
  }

  /** Makes the target report what it would do, and write nothing. */
  public StoreTarget asDryRun() {
    isDryRun = true;
    return this;
  }

  /** Returns the number of existing keys that a dry run would have replaced. */
  public long overwritten() {
    return overwritten;
  }

  @Override
  public void write(SourceKey key) {
    if (RedisKeys.isReserved(key.name()) && !key.name().equals(StoredLibraries.KEY)) {
      report.count(CopyOutcome.INTERNAL);
      return;
    }
    Put.Builder put = Put.newBuilder().setKey(key.name());
    if (keepsExisting) {
      put.setCondition(Conditions.ABSENT);
    }
    put.setExpiresAtMillis(Math.min(key.expiresAtMillis(), TxnLimits.MAX_EXPIRES_AT_MILLIS));
    put.setUnixTime(key.expiresAtMillis() != 0 || key.type() == KeyType.HASH);
    // Only the Redis port can read a large value, so other keys keep the limit of one record.
    ValueSizes sizes =
        key.name().startsWith(RedisKeys.ROOT) ? ValueSizes.STANDARD : ValueSizes.INLINE;
    boolean hasLibraries = key.name().equals(StoredLibraries.KEY);
    if (key.type() == KeyType.STRING) {
      if (hasLibraries) {
        report.omit(key.describe(), "that name is reserved for function libraries");
        return;
      }
      key.value().read(string -> put.setValue(((Element.Value) string).value()));
      if (put.getValue().size() <= sizes.inlineBytes() || !sizes.allowsLargeValues()) {
        send(key, put.setRestoredRevision(key.revision()));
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
      if (hasLibraries) {
        new StoredLibraries(LocalReads.of(put.getType(), put.getValue(), value::part))
            .sources()
            .forEach(this::writeLibrary);
      } else {
        writeCollection(key, put, value);
      }
    } catch (DumpException e) {
      flush();
      onFailure(key, String.valueOf(e.getMessage()), !e.isClusterFailure());
    } catch (UncheckedIOException e) {
      throw scratch.failure(key, e);
    }
  }

  private void writeCollection(SourceKey key, Put.Builder put, ValueEncoder value) {
    if (value.partBytes() == 0) {
      send(key, put.setRestoredRevision(key.revision()));
    } else if (value.partBytes() <= MAX_SINGLE_REQUEST_BYTES) {
      value.parts().forEachRemaining(put::addEdits);
      send(key, put);
    } else {
      flush();
      if (!isDryRun && CollectionWriter.write(cluster::call, put.build(), value.parts())) {
        report.count(CopyOutcome.COPIED);
      } else {
        existing.compare(key, put.build(), value::part);
      }
    }
  }

  private void send(SourceKey key, Put.Builder put) {
    if (isDryRun) {
      existing.add(key, put.build());
    } else {
      writes.add(key, put);
    }
  }

  private void onResponse(SourceKey key, Put put, KvAnswer answer) {
    KvAnswer cause = DumpException.cause(answer);
    switch (answer.outcome()) {
      case APPLIED -> report.count(CopyOutcome.COPIED);
      case UNKNOWN ->
          throw abortException(key, "may or may not have been written: " + Refusals.reason(cause));
      case NOT_APPLIED -> {
        if (cause instanceof KvAnswer.ConditionFailed) {
          existing.add(key, put);
        } else {
          onFailure(key, Refusals.reason(cause), DumpException.isTooLarge(answer));
        }
      }
    }
  }

  private final class Comparisons implements ExistingKeys.Listener {
    @Override
    public void onCompared(SourceKey key, ExistingKeys.Result result) {
      if (result == ExistingKeys.Result.EXPIRED) {
        report.count(CopyOutcome.EXPIRED);
      } else if (result == ExistingKeys.Result.ABSENT && !isDryRun) {
        report.omit(key.describe(), "it existed here, but vanished at once; repeat the command");
      } else if (result == ExistingKeys.Result.ABSENT) {
        report.count(CopyOutcome.COPIED);
      } else if (!keepsExisting) {
        overwritten++;
        report.count(CopyOutcome.COPIED);
        report.printNotice("exists already: " + key.describe());
      } else if (result == ExistingKeys.Result.EQUAL) {
        report.count(CopyOutcome.EQUAL);
      } else if (result == ExistingKeys.Result.TIMES_UNKNOWN) {
        report.keepUncompared(
            key.describe(),
            "its value is equal, but expiry times shift while its group's time is ahead of the clock");
      } else {
        report.keep(key.describe());
      }
    }

    @Override
    public void onUnreadable(SourceKey key, DumpException cause) {
      if (cause.isClusterFailure()) {
        throw abortException(key, "could not be compared: " + cause.getMessage());
      }
      report.keepUncompared(
          key.describe(), "the existing key cannot be compared, because " + cause.getMessage());
    }
  }

  private void onFailure(SourceKey key, String reason, boolean concernsOnlyThisKey) {
    if (!concernsOnlyThisKey) {
      throw abortException(key, "was not written: " + reason);
    }
    report.omit(key.describe() + (key.line() > 0 ? " of line " + key.line() : ""), reason);
  }

  private TransferException abortException(SourceKey key, String outcome) {
    return TransferException.failed(
        "The key %s %s."
            .formatted(key.line() > 0 ? "of line " + key.line() : key.describe(), outcome),
        isDryRun
            ? "Nothing was changed."
            : "At least %,d keys were written. The same command may run again."
                .formatted(report.total(CopyOutcome.COPIED)));
  }

  @Override
  public void writeLibrary(ByteString code) {
    StoredLibraries libraries = new StoredLibraries(cluster::call);
    try {
      if ((isDryRun ? libraries.predict(code, keepsExisting) : libraries.load(code, keepsExisting))
          == CopyOutcome.KEPT) {
        report.keep(StoredLibraries.describe(code));
      } else {
        report.countLibrary();
      }
    } catch (DumpException e) {
      report.omit(
          StoredLibraries.describe(code), OneLine.printable(String.valueOf(e.getMessage())));
    }
  }

  @Override
  public void raiseRevisions(long highest) {
    SlotRevisions.raise(cluster, highest, report);
  }

  @Override
  public void flush() {
    writes.flush();
    existing.flush();
  }

  @Override
  public void finish() {
    flush();
  }
}
