package dev.flotilla.proto.size;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.flotilla.proto.expiry.FieldExpiry;
import dev.flotilla.proto.kv.v1.ValueType;
import java.io.IOException;

/**
 * How many bytes a key has: those of its name, its value and its parts, in one replica and before
 * compression. MEMORY USAGE, lists, {@code flotilla du} and quotas all count by this rule.
 *
 * <p>The value of a collection is the root of its trees, which names the bytes of the leaves below
 * it. So no part is read, and the few pages between root and leaves do not count. The {@code
 * package-info.java} of {@code redis.tree} has the format.
 */
public final class KeyBytes {
  // The fields of a child in an inner page.
  private static final int NUMBER_AND_ELEMENTS = 11;
  private static final int LEAF_BYTES = 6;
  private static final int STAMP = 8;

  private KeyBytes() {}

  public static long of(ByteString name, ValueType type, ByteString value) {
    return name.size()
        + (type == ValueType.VALUE_TYPE_STRING ? value.size() : ofCollection(type, value));
  }

  /** The bytes of a root and of its leaves. A root of an unknown form counts alone. */
  public static long ofCollection(ValueType type, ByteString root) {
    if (FieldExpiry.of(type, root) != null) {
      return FieldExpiry.BYTES + ofRoot(root.substring(FieldExpiry.BYTES), 1);
    }
    return ofRoot(root, type == ValueType.VALUE_TYPE_ZSET ? 2 : 1);
  }

  /**
   * The size that release 0.5 computes. It misreads a root with further trees, and so misses the
   * entries of a stream that has consumer groups. Stored counts and the evictions in old logs
   * depend on this result, so it must never change.
   */
  public static long ofCollectionLegacy(ByteString root) {
    return ofRoot(root, Integer.MAX_VALUE);
  }

  private static long ofRoot(ByteString root, int mainTrees) {
    try {
      return root.size() + leavesBelow(root.newCodedInput(), mainTrees);
    } catch (IOException unknownForm) {
      return root.size();
    }
  }

  private static long leavesBelow(CodedInputStream root, int mainTrees) throws IOException {
    root.skipRawBytes(1); // the format
    skipField(root); // the header
    skipField(root); // the seed
    root.readUInt64(); // the next part number
    root.readUInt64(); // the last one
    for (long left = 2L * root.readUInt32(); left > 0; left--) {
      root.readUInt64(); // free ranges
    }
    long bytes = 0;
    for (int tree = 0; !root.isAtEnd(); tree++) {
      if (tree == mainTrees) {
        root.readUInt64(); // the field "given", which precedes the further trees
      }
      if (root.readRawByte() == 0) {
        skipField(root); // a leaf, which is counted with the root
      } else {
        int outer = root.pushLimit(root.readUInt32());
        while (!root.isAtEnd()) {
          bytes += child(root);
        }
        root.popLimit(outer);
      }
    }
    return bytes;
  }

  private static long child(CodedInputStream page) throws IOException {
    skipField(page); // the separator
    if (page.readUInt32() != NUMBER_AND_ELEMENTS + LEAF_BYTES + STAMP) {
      throw new IOException("not a child");
    }
    page.skipRawBytes(NUMBER_AND_ELEMENTS);
    long bytes = 0;
    for (int i = 0; i < LEAF_BYTES; i++) {
      bytes = bytes << 8 | (page.readRawByte() & 0xff);
    }
    page.skipRawBytes(STAMP);
    return bytes;
  }

  private static void skipField(CodedInputStream in) throws IOException {
    in.skipRawBytes(in.readUInt32());
  }
}
