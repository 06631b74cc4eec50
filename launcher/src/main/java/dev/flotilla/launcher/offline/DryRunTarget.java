package dev.flotilla.launcher.offline;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.cluster.StoreConnection;
import dev.flotilla.transfer.cluster.StoredLibraries;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Receives the keys that a dry run of {@code flotilla undelete} would copy from a backup. Reports
 * the keys that already exist in the running cluster, counts the other keys, and writes nothing.
 */
public final class DryRunTarget implements KeyTarget {
  private static final int KEYS_PER_READ = 500;

  private final StoreConnection cluster;
  private final CopyReport report;
  private final List<SourceKey> batch = new ArrayList<>();

  public DryRunTarget(StoreConnection cluster, CopyReport report) {
    this.cluster = cluster;
    this.report = report;
  }

  @Override
  public void write(SourceKey key) {
    // Keep only the name and type, so that the batch does not hold the values in memory.
    batch.add(new SourceKey(key.name(), key.type(), 0, 0, 0, _ -> null));
    if (batch.size() == KEYS_PER_READ) {
      flush();
    }
  }

  @Override
  public void flush() {
    // Read each group separately. A read of several groups may have to retry after concurrent
    // writes, whereas a read of one group never does.
    batch.stream()
        .collect(Collectors.groupingBy(key -> cluster.groupOf(key.name())))
        .values()
        .forEach(this::checkExistence);
    batch.clear();
  }

  private void checkExistence(List<SourceKey> keys) {
    List<Command> reads =
        keys.stream()
            .map(key -> Read.newBuilder().setKey(key.name()).setAnyType(true).setOmitValue(true))
            .map(read -> Command.newBuilder().setRead(read).build())
            .toList();
    KvAnswer response = cluster.call(new KvRequest.Txn(reads));
    if (!(response instanceof KvAnswer.Committed read)) {
      throw TransferException.failed(
          "The cluster's keys cannot be read: "
              + Refusals.reason(DumpException.cause(response))
              + ".",
          "Nothing was changed.");
    }
    for (int i = 0; i < keys.size(); i++) {
      if (read.results().get(i).getStatus() == Status.STATUS_NOT_FOUND) {
        report.count(CopyOutcome.COPIED);
      } else {
        report.keep(keys.get(i).describe());
      }
    }
  }

  /** Counts a Redis function library, and reports if the cluster has one with the same name. */
  @Override
  public void writeLibrary(ByteString code) {
    try {
      if (new StoredLibraries(cluster::call).hasLibraryWithSameName(code)) {
        report.printNotice("exists already: " + StoredLibraries.describe(code));
      }
      report.countLibrary();
    } catch (DumpException e) {
      report.omit(StoredLibraries.describe(code), String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void finish() {
    flush();
  }
}
