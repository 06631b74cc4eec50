package dev.flotilla.launcher.offline;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.KvBulkLoad;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.ValueEncoder;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.file.ScratchFiles;
import java.util.Collections;
import java.util.Iterator;
import java.util.random.RandomGenerator;

/**
 * The destination of an import that encodes keys in the cluster's storage format, and adds them to
 * the bulk load that builds a new cluster's initial state.
 */
final class BulkLoadTarget implements KeyTarget {
  private final KvBulkLoad load;
  private final KvSettings limits;

  /** Generates the random id with which each B+tree page is tagged to tell its versions apart. */
  private final RandomGenerator random;

  private final ScratchFiles scratch;
  private final CopyReport report;

  /** Collects the Redis function libraries, which are stored together under one key. */
  private final LibraryCatalog libraries = new LibraryCatalog();

  BulkLoadTarget(
      KvBulkLoad load,
      KvSettings limits,
      RandomGenerator random,
      ScratchFiles scratch,
      CopyReport report) {
    this.load = load;
    this.limits = limits;
    this.random = random;
    this.scratch = scratch;
    this.report = report;
  }

  @Override
  public void write(SourceKey key) {
    if (key.name().size() > limits.maxKeyBytes()) {
      report.omit(key.describe(), "its name is longer than limits.key-bytes");
    } else {
      try (ValueEncoder value = new ValueEncoder(key.type(), random, scratch)) {
        value.allow(ValueSizes.STANDARD.inCluster(limits.maxValueBytes()));
        ByteString root = value.finish(key.value().read(value::add));
        store(
            key,
            value.type(),
            root,
            value.partBytes() == 0 ? Collections.emptyIterator() : value.parts());
      } catch (DumpException e) {
        report.omit(key.describe(), String.valueOf(e.getMessage()));
      }
    }
  }

  private void store(SourceKey key, KeyType type, ByteString value, Iterator<PartEdit> parts) {
    if (value.size() > limits.maxValueBytes()) {
      report.omit(key.describe(), "its value is larger than limits.value-bytes");
      return;
    }
    KvBulkLoad.NewKey stored = load.begin(key.name());
    parts.forEachRemaining(part -> stored.addPart(part.getNumber(), part.getContent()));
    stored.finish(type.storedType(), value, key.expiresAtMillis());
    report.count(CopyOutcome.COPIED);
  }

  @Override
  public void writeLibrary(ByteString code) {
    libraries.add(code, report);
  }

  @Override
  public void finish() {
    libraries.writeTo(load);
  }
}
