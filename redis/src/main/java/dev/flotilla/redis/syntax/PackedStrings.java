package dev.flotilla.redis.syntax;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** The persisted encoding of a list of byte strings, each prefixed with a varint length. */
public final class PackedStrings {
  /** The size above which a string is shared instead of copied. */
  private static final int MAX_COPIED_BYTES = 4 << 20;

  private PackedStrings() {}

  public static ByteString pack(List<ByteString> strings) {
    ByteString packed = ByteString.EMPTY;
    int from = 0;
    for (int i = 0; i < strings.size(); i++) {
      ByteString string = strings.get(i);
      if (string.size() > MAX_COPIED_BYTES) {
        packed = packed.concat(copy(strings.subList(from, i), string.size())).concat(string);
        from = i + 1;
      }
    }
    return packed.concat(copy(from == 0 ? strings : strings.subList(from, strings.size()), 0));
  }

  /** Packs strings into one array, followed by the length of the next one unless that is 0. */
  private static ByteString copy(List<ByteString> strings, int nextLength) {
    int size = nextLength == 0 ? 0 : CodedOutputStream.computeUInt32SizeNoTag(nextLength);
    for (ByteString string : strings) {
      size += CodedOutputStream.computeBytesSizeNoTag(string);
    }
    byte[] packed = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(packed);
    try {
      for (ByteString string : strings) {
        out.writeBytesNoTag(string);
      }
      if (nextLength != 0) {
        out.writeUInt32NoTag(nextLength);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return UnsafeByteOperations.unsafeWrap(packed);
  }

  /** Decodes the output of {@link #pack}, or throws {@code IllegalArgumentException}. */
  public static List<ByteString> unpack(ByteString packed) {
    List<ByteString> strings = new ArrayList<>();
    CodedInputStream in = packed.newCodedInput();
    try {
      while (!in.isAtEnd()) {
        if (packed.size() <= MAX_COPIED_BYTES) {
          strings.add(in.readBytes());
        } else {
          int length = in.readRawVarint32();
          in.skipRawBytes(length);
          strings.add(packed.substring(in.getTotalBytesRead() - length, in.getTotalBytesRead()));
        }
      }
    } catch (IOException e) {
      throw new IllegalArgumentException("a length does not fit the packed strings", e);
    }
    return strings;
  }
}
