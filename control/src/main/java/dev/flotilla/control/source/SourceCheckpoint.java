package dev.flotilla.control.source;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.source.v1.OpenedCheckpoint;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/** The files of one replica's state, pinned on its node until this is closed. Thread-safe. */
public interface SourceCheckpoint extends AutoCloseable {

  /** A range of a file. An empty file has one part, of length 0. */
  record Part(String file, long offset, int length) {}

  /** The node, position, state hash and files. */
  OpenedCheckpoint description();

  /**
   * Divides the files, in order.
   *
   * @param maxBytes at most 64 MiB
   */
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

  /** Computed by the node, so that a part which the caller has already need not be read. */
  ByteString sha256(Part part) throws SourceException;

  /**
   * Fetches a few megabytes ahead, so close it. The stream fails with a {@link SourceException}.
   */
  InputStream read(Part part);

  @Override
  void close();
}
