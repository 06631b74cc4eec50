package dev.flotilla.redis.syntax;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes a list of byte strings as one, each prefixed with its length as a varint. This format is
 * persisted.
 */
public final class PackedStrings {
  private PackedStrings() {}

  public static ByteString pack(List<ByteString> strings) {
    int size = 0;
    for (ByteString string : strings) {
      size += CodedOutputStream.computeBytesSizeNoTag(string);
    }
    byte[] packed = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(packed);
    try {
      for (ByteString string : strings) {
        out.writeBytesNoTag(string);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return UnsafeByteOperations.unsafeWrap(packed);
  }

  /**
   * Decodes the output of {@link #pack}.
   *
   * @throws IllegalArgumentException if the bytes are malformed
   */
  public static List<ByteString> unpack(ByteString packed) {
    List<ByteString> strings = new ArrayList<>();
    CodedInputStream in = packed.newCodedInput();
    try {
      while (!in.isAtEnd()) {
        strings.add(in.readBytes());
      }
    } catch (IOException e) {
      throw new IllegalArgumentException("a length does not fit the packed strings", e);
    }
    return strings;
  }
}
