package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;

/** The value of a collection's key: the top page of each of its trees, and what they share. */
final class RootRecord {
  /** The most bytes of a length and of the byte before it. */
  private static final int FIELD_OVERHEAD = 6;

  final PartNumbers numbers = new PartNumbers();
  final Page[] tops;
  ByteString header = ByteString.EMPTY;

  /** 0 until a hash is needed. It then stays, because cursors are hashes. */
  long seed;

  RootRecord(KeyType type) {
    tops = new Page[type.trees().size()];
    Arrays.setAll(tops, _ -> new Page(0));
  }

  static RootRecord decode(KeyType type, ByteString value) {
    RootRecord root = new RootRecord(type);
    CodedInputStream in = value.newCodedInput();
    in.enableAliasing(true);
    try {
      if (in.readRawByte() != PageBytes.FORMAT) {
        throw CommandError.unreadable();
      }
      root.header = in.readBytes();
      byte[] seed = in.readByteArray();
      if (!isNoneOr(type.headerBytes(), root.header.size()) || !isNoneOr(Long.BYTES, seed.length)) {
        throw CommandError.unreadable();
      }
      root.seed = PageBytes.fixed(seed, 0, seed.length);
      root.numbers.readFrom(in);
      for (int i = 0; i < root.tops.length; i++) {
        root.tops[i] = Page.ofEntries(type.trees().get(i), in.readRawByte(), in.readBytes());
        if (!root.tops[i].isLeaf() && root.tops[i].count() == 0) {
          throw CommandError.unreadable();
        }
      }
      if (!in.isAtEnd()) {
        throw CommandError.unreadable();
      }
    } catch (IOException cutOff) {
      throw CommandError.unreadable();
    }
    return root;
  }

  private static boolean isNoneOr(int bytes, int found) {
    return found == 0 || found == bytes;
  }

  ByteString encode() {
    int most = 2 * FIELD_OVERHEAD + header.size() + Long.BYTES;
    boolean hasParts = false;
    for (Page top : tops) {
      most += FIELD_OVERHEAD + top.length();
      hasParts |= !top.isLeaf();
    }
    if (!hasParts) {
      numbers.releaseAll();
    }
    byte[] value = new byte[most + numbers.trim()];
    CodedOutputStream out = CodedOutputStream.newInstance(value);
    try {
      out.writeRawByte(PageBytes.FORMAT);
      out.writeBytesNoTag(header);
      out.writeByteArrayNoTag(seed == 0 ? PageBytes.NONE : PageBytes.ofFixed(Long.BYTES, seed));
      numbers.writeTo(out);
      for (Page top : tops) {
        out.writeRawByte(top.height);
        out.writeUInt32NoTag(top.length());
        out.writeRawBytes(top.data(), 0, top.length());
      }
    } catch (IOException noRoom) {
      throw new UncheckedIOException(noRoom);
    }
    return UnsafeByteOperations.unsafeWrap(value, 0, out.getTotalBytesWritten());
  }
}
