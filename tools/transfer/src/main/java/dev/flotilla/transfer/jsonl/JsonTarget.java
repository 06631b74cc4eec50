package dev.flotilla.transfer.jsonl;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.file.ExportOutput;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Writes exported keys as JSON Lines. Output cannot be retracted, so once a key's first line has
 * been written, its {@link SourceKey} must deliver the rest of the value.
 */
public final class JsonTarget implements KeyTarget {
  private static final int BUFFER_BYTES = 64 << 10;

  private final ExportMarkers.Writer out;

  private final CopyReport report;

  // The elements of the current line, their size, and the number of the key's earlier elements.
  private final List<Element> chunk = new ArrayList<>();
  private long chunkBytes;
  private long offset;

  public JsonTarget(PrintStream out, CopyReport report) {
    this.out =
        new ExportMarkers.Writer(
            new BufferedOutputStream(new ExportOutput(out, report), BUFFER_BYTES));
    this.report = report;
  }

  @Override
  public void write(SourceKey key) {
    chunk.clear();
    chunkBytes = 0;
    offset = 0;
    CollectionHeader header = key.value().read(element -> add(key, element));
    printLine(key, /* more= */ false, /* continued= */ false, header);
    report.count(CopyOutcome.COPIED);
  }

  private void add(SourceKey key, Element element) {
    if (chunk.size() == Element.MAX_CHUNK_ELEMENTS
        || (!chunk.isEmpty() && chunkBytes + element.bytes() > Element.MAX_CHUNK_BYTES)) {
      printLine(key, /* more= */ true, /* continued= */ false, null);
    }
    List<Element> pieces = ElementPieces.split(element);
    for (Element piece : pieces.subList(0, pieces.size() - 1)) {
      chunk.add(piece);
      printLine(key, /* more= */ true, /* continued= */ true, null);
    }
    chunk.add(pieces.getLast());
    chunkBytes += element.bytes();
  }

  /** Writes a string, or one chunk of a collection. The last chunk carries the header. */
  private void printLine(
      SourceKey key, boolean more, boolean continued, @Nullable CollectionHeader header) {
    OptionalLong expiry =
        key.expiresAtMillis() == 0 ? OptionalLong.empty() : OptionalLong.of(key.expiresAtMillis());
    try {
      if (key.type() == KeyType.STRING && !continued && offset == 0) {
        byte[] value = ((Element.Value) chunk.getFirst()).value().toByteArray();
        out.add(new ExportedKey(key.name().toByteArray(), value, key.revision(), expiry));
      } else {
        out.add(
            new ExportedChunk(
                key.name(),
                key.type(),
                offset,
                more,
                chunk,
                header,
                key.revision(),
                expiry,
                continued));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    offset += chunk.size();
    chunk.clear();
    chunkBytes = 0;
  }

  @Override
  public void writeLibrary(ByteString code) {
    report.omit("a library of functions", "JSON lines hold libraries only as a cluster's key");
  }

  @Override
  public void raiseRevisions(long highest) {
    out.highestRevision = highest;
  }

  @Override
  public void finish() {
    try {
      out.finish();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
