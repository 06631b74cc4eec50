package dev.flotilla.launcher.offline;

import com.google.protobuf.ByteString;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;

/** Reads and counts all keys, and writes nothing. */
public record CountingTarget(CopyReport report) implements KeyTarget {
  @Override
  public void write(SourceKey key) {
    key.value().read(_ -> {});
    report.countWritten();
  }

  @Override
  public void writeLibrary(ByteString code) {
    report.countLibrary();
  }

  @Override
  public void finish() {}
}
