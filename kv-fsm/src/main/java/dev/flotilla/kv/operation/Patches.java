package dev.flotilla.kv.operation;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.proto.kv.v1.Patch;
import dev.flotilla.proto.kv.v1.Put;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Evaluates a put that patches a string, apart from the pages of a long one. */
final class Patches {
  private Patches() {}

  /** Returns whether the patches are ascending, do not overlap, and end within the string. */
  static boolean areValid(Put put) {
    long end = 0;
    for (Patch patch : put.getPatchesList()) {
      if (patch.getOffset() < end || patch.getContent().isEmpty()) {
        return false;
      }
      end = (long) patch.getOffset() + patch.getContent().size();
    }
    return end <= put.getPatchedBytes();
  }

  /** Returns what the key's record stores after the put: a short string, or a long one's size. */
  static ByteString storedValue(@Nullable DataRecord before, Put put) {
    if (ValueLimits.writesPages(put)) {
      return ByteString.copyFrom(
          ByteBuffer.allocate(Integer.BYTES).putInt(put.getPatchedBytes()).flip());
    }
    byte[] value = new byte[put.getPatchedBytes()];
    if (before != null) {
      before.value().copyTo(value, 0);
    }
    put.getPatchesList().forEach(patch -> patch.getContent().copyTo(value, patch.getOffset()));
    return UnsafeByteOperations.unsafeWrap(value);
  }
}
