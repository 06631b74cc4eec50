package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Splice;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies edits to {@linkplain PartRecord parts}, and encodes the edits for a transaction's lock
 * record. An edit deletes a part, replaces it, or splices byte ranges in it.
 */
public final class PartEdits {
  private static final int DELETE = 0;
  private static final int CONTENT = 1;
  private static final int SPLICES = 2;

  private PartEdits() {}

  /** Returns whether the splices are within the part's bounds, ascending and non-overlapping. */
  public static boolean areValidSplices(List<Splice> splices, int partBytes) {
    long end = 0;
    for (Splice splice : splices) {
      long offset = Integer.toUnsignedLong(splice.getOffset());
      if (offset < end) {
        return false;
      }
      end = offset + Integer.toUnsignedLong(splice.getRemove());
    }
    return end <= partBytes;
  }

  /** Returns the content of the part that {@link #apply} returns. */
  public static @Nullable ByteString contentAfter(PartEdit edit, @Nullable ByteString before) {
    PartRecord after = apply(edit, before);
    return after == null ? null : after.content();
  }

  /** Returns the size of a part's content after an edit. */
  public static int sizeAfter(PartEdit edit, @Nullable ByteString before) {
    if (edit.getSplicesCount() == 0) {
      return edit.getDelete() ? 0 : edit.getContent().size();
    }
    int size = Objects.requireNonNull(before).size();
    for (Splice splice : edit.getSplicesList()) {
      size += splice.getInsert().size() - splice.getRemove();
    }
    return size;
  }

  /**
   * Returns the part after an edit, or null if the edit deletes the part. The old content is needed
   * only for splices, which must satisfy {@link #areValidSplices}.
   */
  static @Nullable PartRecord apply(PartEdit edit, @Nullable ByteString before) {
    if (edit.getSplicesCount() == 0) {
      return edit.getDelete() ? null : PartRecord.of(edit.getContent());
    }
    ByteString old = Objects.requireNonNull(before);
    RecordWriter after = PartRecord.writerFor(sizeAfter(edit, old));
    int from = 0;
    for (Splice splice : edit.getSplicesList()) {
      after.writeBytes(old.substring(from, splice.getOffset())).writeBytes(splice.getInsert());
      from = splice.getOffset() + splice.getRemove();
    }
    return new PartRecord(after.writeBytes(old.substring(from)).toArray());
  }

  static void write(List<PartEdit> edits, RecordWriter writer) {
    writer.writeNumber(edits.size());
    for (PartEdit edit : edits) {
      writer.writeFixedLong(edit.getNumber());
      if (edit.getDelete()) {
        writer.writeByte(DELETE);
      } else if (edit.hasContent()) {
        write(edit.getContent(), writer.writeByte(CONTENT));
      } else {
        writer.writeByte(SPLICES).writeNumber(edit.getSplicesCount());
        for (Splice splice : edit.getSplicesList()) {
          writer.writeNumber(splice.getOffset()).writeNumber(splice.getRemove());
          write(splice.getInsert(), writer);
        }
      }
    }
  }

  private static void write(ByteString bytes, RecordWriter writer) {
    writer.writeNumber(bytes.size()).writeBytes(bytes);
  }

  static List<PartEdit> read(RecordReader reader) {
    List<PartEdit> edits = new ArrayList<>();
    for (int left = reader.readInt(); left > 0; left--) {
      PartEdit.Builder edit = PartEdit.newBuilder().setNumber(reader.readFixedLong());
      int kind = reader.readByte();
      switch (kind) {
        case DELETE -> edit.setDelete(true);
        case CONTENT -> edit.setContent(readBytes(reader));
        case SPLICES -> {
          for (int splices = reader.readInt(); splices > 0; splices--) {
            edit.addSplices(
                Splice.newBuilder()
                    .setOffset(reader.readInt())
                    .setRemove(reader.readInt())
                    .setInsert(readBytes(reader)));
          }
        }
        default ->
            throw new IllegalStateException("a lock has an edit of the unknown kind " + kind);
      }
      edits.add(edit.build());
    }
    return edits;
  }

  private static ByteString readBytes(RecordReader reader) {
    return UnsafeByteOperations.unsafeWrap(reader.readBytes());
  }
}
