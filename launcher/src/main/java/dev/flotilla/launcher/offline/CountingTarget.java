package dev.flotilla.launcher.offline;

import com.google.protobuf.ByteString;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;

/** A copy destination that only reads and counts, for dry runs and for validating a source. */
public record CountingTarget(CopyReport report) implements KeyTarget {
  @Override
  public void write(SourceKey key) {
    key.value().read(_ -> {});
    report.count(CopyOutcome.COPIED);
  }

  @Override
  public void writeLibrary(ByteString code) {
    report.countLibrary();
  }

  @Override
  public void finish() {}
}
