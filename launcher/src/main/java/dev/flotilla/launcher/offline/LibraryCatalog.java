package dev.flotilla.launcher.offline;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.kv.KvBulkLoad;
import dev.flotilla.kv.record.PartEdits;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.cluster.LocalReads;
import dev.flotilla.transfer.cluster.StoredLibraries;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Compiles Redis function libraries for a bulk load, and builds their one key in memory. */
final class LibraryCatalog {
  private final StoredLibraries libraries = new StoredLibraries(this::execute);
  private final Map<Long, ByteString> parts = new TreeMap<>();
  private @Nullable Put root;

  /**
   * Adds a library. All RDB files of a Redis Cluster contain the same libraries, so a duplicate
   * name is reported only if the code differs; the later version wins.
   */
  void add(ByteString code, CopyReport report) {
    try {
      CopyOutcome outcome = libraries.load(code, /* keepsExisting= */ true);
      if (outcome == CopyOutcome.COPIED) {
        report.countLibrary();
      } else if (outcome == CopyOutcome.KEPT) {
        libraries.load(code, /* keepsExisting= */ false);
        report.omit(
            "an earlier version of " + StoredLibraries.describe(code),
            "a later file has other code");
      }
    } catch (DumpException e) {
      report.omit(
          StoredLibraries.describe(code), OneLine.printable(String.valueOf(e.getMessage())));
    }
  }

  /** Executes a read or write of the libraries' key in memory, in place of a running cluster. */
  private KvAnswer execute(KvRequest request) {
    Command operation = LocalReads.operationOf(request);
    if (operation.hasRead()) {
      return root == null
          ? LocalReads.response(Status.STATUS_NOT_FOUND)
          : LocalReads.of(
                  root.getType(),
                  root.getValue(),
                  number -> parts.getOrDefault(number, ByteString.EMPTY))
              .apply(request);
    }
    root = operation.getPut();
    if (!root.getKeepParts()) {
      parts.clear();
    }
    for (PartEdit edit : root.getEditsList()) {
      parts.compute(edit.getNumber(), (_, before) -> PartEdits.contentAfter(edit, before));
    }
    return LocalReads.response(Status.STATUS_OK);
  }

  void writeTo(KvBulkLoad load) {
    if (root != null) {
      KvBulkLoad.NewKey key = load.begin(StoredLibraries.KEY);
      parts.forEach(key::addPart);
      // Adds the root record, without an expiry time (0).
      key.finish(root.getType(), root.getValue(), 0);
    }
  }
}
