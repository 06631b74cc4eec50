package dev.flotilla.common.size;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.flotilla.common.expiry.FieldExpiry;
import dev.flotilla.proto.kv.v1.ValueType;
import java.io.IOException;

/**
 * Computes the logical size of a key: its name, its value and its parts (the separately stored
 * pages of a collection's B+trees), for one replica and before compression. MEMORY USAGE, key
 * listings, {@code flotilla du} and quotas all use this definition.
 *
 * <p>The value of a collection is the root of its trees, which records the total size of the leaves
 * below it. No part is therefore read, and the few inner pages are not counted. The {@code
 * package-info.java} of {@code redis.tree} defines the format.
 */
public final class KeyBytes {
  // The widths in bytes of the fields with which an inner page describes a child: its part number
  // and entry count, the total size of its leaves, and a random version tag.
  private static final int NUMBER_AND_COUNT_WIDTH = 11;
  private static final int LEAF_SIZE_WIDTH = 6;
  private static final int VERSION_TAG_WIDTH = 8;

  private KeyBytes() {}

  public static long of(ByteString name, ValueType type, ByteString value) {
    return name.size()
        + (type == ValueType.VALUE_TYPE_STRING ? value.size() : ofCollection(type, value));
  }

  /** Returns the size of a collection's root and leaves, or of only a root of unknown format. */
  public static long ofCollection(ValueType type, ByteString root) {
    // A hash with expiring fields has a fixed-size header before its root.
    if (FieldExpiry.of(type, root) != null) {
      return FieldExpiry.BYTES + ofRoot(root.substring(FieldExpiry.BYTES), 1);
    }
    return ofRoot(root, type == ValueType.VALUE_TYPE_ZSET ? 2 : 1);
  }

  /**
   * Returns the size that release 0.5 computes. That release misreads a root with auxiliary trees
   * (which store a Redis stream's consumer groups), and so misses the entries of such a stream. The
   * error must be preserved: that release stored quota usage and evicted keys by this size, and
   * replaying its Raft log entries must give the same results.
   */
  public static long ofCollectionLegacy(ByteString root) {
    return ofRoot(root, Integer.MAX_VALUE);
  }

  /**
   * Returns the size of a root and its leaves. {@code mainTrees} trees precede the auxiliary ones:
   * two for a sorted set, and otherwise one.
   */
  private static long ofRoot(ByteString root, int mainTrees) {
    try {
      return root.size() + readLeafBytes(root.newCodedInput(), mainTrees);
    } catch (IOException unknownFormat) {
      return root.size();
    }
  }

  private static long readLeafBytes(CodedInputStream root, int mainTrees) throws IOException {
    root.skipRawBytes(1); // the format
    skipField(root); // the type-specific metadata, which only streams have
    skipField(root); // the seed of the hash function that orders fields and members
    root.readUInt64(); // the next part number
    root.readUInt64(); // the most recently allocated part number
    for (long left = 2L * root.readUInt32(); left > 0; left--) {
      root.readUInt64(); // the ranges of free part numbers
    }
    long bytes = 0;
    for (int tree = 0; !root.isAtEnd(); tree++) {
      if (tree == mainTrees) {
        // the id counter for consumers and their groups, which precedes the auxiliary trees
        root.readUInt64();
      }
      if (root.readRawByte() == 0) {
        skipField(root); // a leaf, which is counted with the root
      } else {
        int outer = root.pushLimit(root.readUInt32());
        while (!root.isAtEnd()) {
          bytes += readChildLeafBytes(root);
        }
        root.popLimit(outer);
      }
    }
    return bytes;
  }

  private static long readChildLeafBytes(CodedInputStream page) throws IOException {
    skipField(page); // the separator key
    if (page.readUInt32() != NUMBER_AND_COUNT_WIDTH + LEAF_SIZE_WIDTH + VERSION_TAG_WIDTH) {
      throw new IOException("not a child");
    }
    page.skipRawBytes(NUMBER_AND_COUNT_WIDTH);
    long bytes = 0;
    for (int i = 0; i < LEAF_SIZE_WIDTH; i++) {
      bytes = bytes << 8 | (page.readRawByte() & 0xff);
    }
    page.skipRawBytes(VERSION_TAG_WIDTH);
    return bytes;
  }

  private static void skipField(CodedInputStream in) throws IOException {
    in.skipRawBytes(in.readUInt32());
  }
}
