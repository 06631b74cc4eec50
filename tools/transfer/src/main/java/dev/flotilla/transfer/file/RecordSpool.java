package dev.flotilla.transfer.file;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.text.TextFile;
import dev.flotilla.transfer.TransferException;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Records in a temporary file, each after its length. All are added before the first is read. */
public final class RecordSpool implements AutoCloseable {
  private final ScratchFiles scratch;
  private @Nullable SeekableByteChannel file;
  private @Nullable DataOutputStream out;
  private long end;

  public RecordSpool(ScratchFiles scratch) {
    this.scratch = scratch;
  }

  /** Returns the position of the next record that is added. */
  public long end() {
    return end;
  }

  public void add(ByteString record) {
    try {
      if (out == null) {
        file = scratch.get();
        out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file)));
      }
      out.writeInt(record.size());
      record.writeTo(out);
      end += Integer.BYTES + record.size();
    } catch (IOException e) {
      throw failure(e);
    } catch (UncheckedIOException e) {
      throw failure(Objects.requireNonNull(e.getCause()));
    }
  }

  public ByteString read(long position) {
    try {
      Objects.requireNonNull(out).flush();
      DataInputStream in =
          new DataInputStream(
              Channels.newInputStream(Objects.requireNonNull(file).position(position)));
      return UnsafeByteOperations.unsafeWrap(in.readNBytes(in.readInt()));
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private TransferException failure(IOException e) {
    return TransferException.failed(
        "The copy needs a temporary file in %s: %s."
            .formatted(scratch.directory(), TextFile.describeFailure(e)),
        "The copy is incomplete. Set TMPDIR to a folder with room for the source's keys.",
        e);
  }

  @Override
  public void close() {
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }
}
