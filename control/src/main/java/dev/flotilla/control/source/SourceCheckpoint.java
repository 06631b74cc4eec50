package dev.flotilla.control.source;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.source.v1.OpenedCheckpoint;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * A checkpoint that a backup reads: the files of one replica's state, pinned on its node until this
 * object is closed. Thread-safe.
 */
public interface SourceCheckpoint extends AutoCloseable {

  /** A byte range of a file. An empty file has one part, of length 0. */
  record Part(String file, long offset, int length) {}

  /** Returns the checkpoint's node, log position, state hash and file list. */
  OpenedCheckpoint description();

  /** Splits the files, in order, into parts of up to {@code maxBytes}, which is at most 64 MiB. */
  default List<Part> parts(int maxBytes) {
    List<Part> parts = new ArrayList<>();
    for (var file : description().getFilesList()) {
      long offset = 0;
      do {
        int length = (int) Math.min(maxBytes, file.getSizeBytes() - offset);
        parts.add(new Part(file.getName(), offset, length));
        offset += length;
      } while (offset < file.getSizeBytes());
    }
    return parts;
  }

  /** The node computes the hash, so the caller can skip downloading a part that it already has. */
  ByteString sha256(Part part) throws SourceException;

  /**
   * Opens the part for reading. The stream reads a few megabytes ahead and must be closed. Failed
   * reads throw {@link SourceException}.
   */
  InputStream read(Part part);

  @Override
  void close();
}
