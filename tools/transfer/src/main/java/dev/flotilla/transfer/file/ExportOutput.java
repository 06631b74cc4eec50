package dev.flotilla.transfer.file;

import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.TransferException;
import java.io.OutputStream;
import java.io.PrintStream;

/** A stream that aborts an export on a write error, which a {@link PrintStream} would swallow. */
public final class ExportOutput extends OutputStream {
  private final PrintStream out;
  private final CopyReport report;

  public ExportOutput(PrintStream out, CopyReport report) {
    this.out = out;
    this.report = report;
  }

  @Override
  public void write(int value) {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int from, int count) {
    out.write(bytes, from, count);
    if (out.checkError()) {
      throw TransferException.failed(
          "The output cannot be written, after %,d keys."
              .formatted(report.total(CopyOutcome.COPIED)),
          "");
    }
  }
}
