package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.expiry.FieldExpiry;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The decoded value of a collection's key: the root page of each of its B+trees, and the metadata
 * that they share. The package documentation describes the format.
 */
final class RootRecord {
  /** The maximum size of a varint length plus the byte that precedes it. */
  private static final int FIELD_OVERHEAD = 6;

  private static final long MAX_NUMBER = (1L << (Byte.SIZE * KeyedTree.NUMBER_BYTES)) - 2;

  /** The key's value while an import is still uploading the collection's pages. */
  static final ByteString IMPORT_PLACEHOLDER = ByteString.copyFromUtf8("\0import");

  private final KeyType type;

  final PartNumbers partNumbers = new PartNumbers();

  Page[] rootPages;

  /** The type-specific metadata, which only streams and large strings have. */
  ByteString header = ByteString.EMPTY;

  /**
   * The seed of the hash function that orders fields and members, or 0 until one is needed. The
   * seed never changes afterwards, because scan cursors are hash values. A stream has no hash
   * order, and uses the seed for its {@link StreamFingerprint}.
   */
  long seed;

  /**
   * The summary of the fields' expiry times, which precedes the encoded root. Non-null if and only
   * if the collection is a hash with expiring fields. Trees 1 and 2 then hold those fields by name
   * and by expiry time.
   */
  @Nullable FieldExpiry fieldExpiry;

  /** Whether a leaf may refer to overflow pages. It stays set until the key has no pages left. */
  boolean hasOverflow;

  /** The last number assigned to a consumer group or a consumer. */
  private long lastGroupOrConsumerNumber;

  RootRecord(KeyType type) {
    this.type = type;
    rootPages = new Page[type.trees().size()];
    Arrays.setAll(rootPages, _ -> new Page(0));
  }

  static RootRecord decode(KeyType type, ByteString value) {
    RootRecord root = new RootRecord(type);
    CodedInputStream in = value.newCodedInput();
    in.enableAliasing(true);
    root.fieldExpiry = FieldExpiry.of(type.storedType(), value);
    try {
      if (root.fieldExpiry != null) {
        in.skipRawBytes(FieldExpiry.BYTES);
      }
      byte format = in.readRawByte();
      root.hasOverflow = format == PageBytes.OVERFLOW_FORMAT;
      if (format != PageBytes.FORMAT && !root.hasOverflow) {
        throw value.equals(IMPORT_PLACEHOLDER)
            ? new CommandError("LOADING the key is being imported")
            : CommandError.unreadableData();
      }
      root.header = in.readBytes();
      byte[] seed = in.readByteArray();
      if (!isEmptyOrSize(type.headerBytes(), root.header.size())
          || !isEmptyOrSize(Long.BYTES, seed.length)) {
        throw CommandError.unreadableData();
      }
      root.seed = PageBytes.getFixed(seed, 0, seed.length);
      root.partNumbers.readFrom(in);
      root.readRootPages(in, 0);
      if (!in.isAtEnd() || root.fieldExpiry != null) {
        root.lastGroupOrConsumerNumber = in.readUInt64();
        root.addAuxiliaryTrees();
        root.readRootPages(in, type.trees().size());
        if (!root.hasAuxiliaryTrees() || !root.auxiliaryTreesAreValid()) {
          throw CommandError.unreadableData();
        }
      }
      if (!in.isAtEnd()) {
        throw CommandError.unreadableData();
      }
    } catch (IOException truncated) {
      throw CommandError.unreadableData();
    }
    return root;
  }

  private boolean auxiliaryTreesAreValid() {
    if (fieldExpiry == null) {
      return type.hasHeader()
          && lastGroupOrConsumerNumber >= 1
          && lastGroupOrConsumerNumber <= MAX_NUMBER;
    }
    return lastGroupOrConsumerNumber == 0
        && rootPages[1].elements() == rootPages[2].elements()
        && fieldExpiry.expiredFields() <= rootPages[1].elements();
  }

  /** Returns the number of elements, excluding expired hash fields. */
  long elements() {
    return rootPages[0].elements()
        + (fieldExpiry == null ? 0 : rootPages[1].elements() - fieldExpiry.expiredFields());
  }

  private void readRootPages(CodedInputStream in, int first) throws IOException {
    for (int i = first; i < rootPages.length; i++) {
      rootPages[i] = Page.ofEntries(type.tree(i), in.readRawByte(), in.readBytes());
      if (rootPages[i].isLeaf() ? rootPages[i].references() > 0 : rootPages[i].count() == 0) {
        throw CommandError.unreadableData();
      }
    }
  }

  /** Creates any absent auxiliary trees. They are stored only if at least one is nonempty. */
  void addAuxiliaryTrees() {
    int existing = rootPages.length;
    rootPages = Arrays.copyOf(rootPages, type.trees().size() + type.auxiliaryTrees().size());
    for (int i = existing; i < rootPages.length; i++) {
      rootPages[i] = new Page(0);
    }
  }

  boolean hasAuxiliaryTrees() {
    return auxiliaryBytes() > 0;
  }

  /** Returns the total size of the leaves of the auxiliary trees. */
  long auxiliaryBytes() {
    long bytes = 0;
    for (int i = type.trees().size(); i < rootPages.length; i++) {
      bytes += rootPages[i].leafBytes();
    }
    return bytes;
  }

  /** Allocates an unused number for a consumer group or a consumer. */
  long allocateNumber() {
    if (lastGroupOrConsumerNumber == MAX_NUMBER) {
      throw CommandError.unreadableData();
    }
    return ++lastGroupOrConsumerNumber;
  }

  private static boolean isEmptyOrSize(int bytes, int found) {
    return found == 0 || found == bytes;
  }

  ByteString encode() {
    int maxBytes = 3 * FIELD_OVERHEAD + header.size() + Long.BYTES;
    maxBytes += fieldExpiry == null ? 0 : FieldExpiry.BYTES;
    boolean hasParts = false;
    for (Page rootPage : rootPages) {
      maxBytes += FIELD_OVERHEAD + rootPage.length();
      hasParts |= !rootPage.isLeaf();
    }
    if (!hasParts) {
      partNumbers.releaseAll();
      hasOverflow = false;
    }
    byte[] value = new byte[maxBytes + partNumbers.trim()];
    CodedOutputStream out = CodedOutputStream.newInstance(value);
    try {
      if (fieldExpiry != null) {
        out.writeRawBytes(fieldExpiry.encode());
      }
      out.writeRawByte(hasOverflow ? PageBytes.OVERFLOW_FORMAT : PageBytes.FORMAT);
      out.writeBytesNoTag(header);
      out.writeByteArrayNoTag(seed == 0 ? PageBytes.EMPTY : PageBytes.ofFixed(Long.BYTES, seed));
      partNumbers.writeTo(out);
      int first = type.trees().size();
      int count = hasAuxiliaryTrees() ? rootPages.length : first;
      for (int i = 0; i < count; i++) {
        if (i == first) {
          out.writeUInt64NoTag(lastGroupOrConsumerNumber);
        }
        Page rootPage = rootPages[i];
        out.writeRawByte(rootPage.height);
        out.writeUInt32NoTag(rootPage.length());
        out.writeRawBytes(rootPage.data(), 0, rootPage.length());
      }
    } catch (IOException overflow) {
      throw new UncheckedIOException(overflow);
    }
    return UnsafeByteOperations.unsafeWrap(value, 0, out.getTotalBytesWritten());
  }
}
