package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.expiry.FieldExpiry;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The decoded value of a collection's key: the root page of each of its B+trees, and the metadata
 * that they share. All other pages are stored as <i>parts</i> (numbered sub-records of the key).
 * Optional <i>auxiliary trees</i> store a stream's consumer groups or a hash's expiring fields. The
 * package documentation describes the format.
 */
final class RootRecord {
  /** The maximum size of a varint length plus the byte that precedes it. */
  private static final int FIELD_OVERHEAD = 6;

  private static final long MAX_NUMBER = (1L << (Byte.SIZE * KeyedTree.NUMBER_BYTES)) - 2;

  static final ByteString IMPORT_PLACEHOLDER = ByteString.copyFromUtf8("\0import");

  private final KeyType type;
  final PartNumbers numbers = new PartNumbers();
  Page[] tops;
  ByteString header = ByteString.EMPTY;

  /**
   * The hash seed, or 0 until one is needed. The seed never changes afterwards, because scan
   * cursors are hash values.
   */
  long seed;

  /**
   * The expiry header, which is non-null if and only if the collection is a hash with expiring
   * fields.
   */
  @Nullable FieldExpiry fieldExpiry;

  /** The last number assigned to a consumer group or a consumer. */
  private long lastNumber;

  RootRecord(KeyType type) {
    this.type = type;
    tops = new Page[type.trees().size()];
    Arrays.setAll(tops, _ -> new Page(0));
  }

  static RootRecord decode(KeyType type, ByteString value) {
    RootRecord root = new RootRecord(type);
    CodedInputStream in = value.newCodedInput();
    in.enableAliasing(true);
    root.fieldExpiry = FieldExpiry.of(type.stored(), value);
    try {
      if (root.fieldExpiry != null) {
        in.skipRawBytes(FieldExpiry.BYTES);
      }
      if (in.readRawByte() != PageBytes.FORMAT) {
        throw value.equals(IMPORT_PLACEHOLDER)
            ? new CommandError("LOADING the key is being imported")
            : CommandError.unreadable();
      }
      root.header = in.readBytes();
      byte[] seed = in.readByteArray();
      if (!isNoneOr(type.headerBytes(), root.header.size()) || !isNoneOr(Long.BYTES, seed.length)) {
        throw CommandError.unreadable();
      }
      root.seed = PageBytes.fixed(seed, 0, seed.length);
      root.numbers.readFrom(in);
      root.readTops(in, 0);
      if (!in.isAtEnd() || root.fieldExpiry != null) {
        root.lastNumber = in.readUInt64();
        root.addFurtherTrees();
        root.readTops(in, type.trees().size());
        if (!root.hasFurtherTrees() || !root.fitsFurtherTrees()) {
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

  private boolean fitsFurtherTrees() {
    if (fieldExpiry == null) {
      return type.hasHeader() && lastNumber >= 1 && lastNumber <= MAX_NUMBER;
    }
    return lastNumber == 0
        && tops[1].elements() == tops[2].elements()
        && fieldExpiry.expiredFields() <= tops[1].elements();
  }

  /** Returns the number of elements, excluding expired hash fields. */
  long elements() {
    return tops[0].elements()
        + (fieldExpiry == null ? 0 : tops[1].elements() - fieldExpiry.expiredFields());
  }

  private void readTops(CodedInputStream in, int first) throws IOException {
    for (int i = first; i < tops.length; i++) {
      tops[i] = Page.ofEntries(type.tree(i), in.readRawByte(), in.readBytes());
      if (!tops[i].isLeaf() && tops[i].count() == 0) {
        throw CommandError.unreadable();
      }
    }
  }

  /**
   * Creates the type's auxiliary trees if they are absent. They are stored only if at least one is
   * nonempty.
   */
  void addFurtherTrees() {
    int known = tops.length;
    tops = Arrays.copyOf(tops, type.trees().size() + type.furtherTrees().size());
    for (int i = known; i < tops.length; i++) {
      tops[i] = new Page(0);
    }
  }

  boolean hasFurtherTrees() {
    return furtherBytes() > 0;
  }

  /** Returns the total size of the leaves of the auxiliary trees. */
  long furtherBytes() {
    long bytes = 0;
    for (int i = type.trees().size(); i < tops.length; i++) {
      bytes += tops[i].leafBytes();
    }
    return bytes;
  }

  /** Allocates an unused number for a consumer group or a consumer. */
  long takeNumber() {
    if (lastNumber == MAX_NUMBER) {
      throw CommandError.unreadable();
    }
    return ++lastNumber;
  }

  private static boolean isNoneOr(int bytes, int found) {
    return found == 0 || found == bytes;
  }

  ByteString encode() {
    int most = 3 * FIELD_OVERHEAD + header.size() + Long.BYTES;
    most += fieldExpiry == null ? 0 : FieldExpiry.BYTES;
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
      if (fieldExpiry != null) {
        out.writeRawBytes(fieldExpiry.encode());
      }
      out.writeRawByte(PageBytes.FORMAT);
      out.writeBytesNoTag(header);
      out.writeByteArrayNoTag(seed == 0 ? PageBytes.NONE : PageBytes.ofFixed(Long.BYTES, seed));
      numbers.writeTo(out);
      int first = type.trees().size();
      int count = hasFurtherTrees() ? tops.length : first;
      for (int i = 0; i < count; i++) {
        if (i == first) {
          out.writeUInt64NoTag(lastNumber);
        }
        Page top = tops[i];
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
