package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.TreeStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads a Redis stream from RDB data: the nodes that contain its entries, then its metadata, then
 * its consumer groups.
 *
 * <p>Each node is a listpack that begins with a <i>master entry</i>: the counts of live and deleted
 * entries, and the field names that the entries may share. Entry IDs are stored as deltas from the
 * node's ID.
 */
final class RdbStreamReader {
  static final int ID_BYTES = 2 * Long.BYTES;
  static final int FLAG_SAMEFIELDS = 2;
  private static final int FLAG_DELETED = 1;

  private final RdbInput in;
  private final int rdbType;
  private final ElementSink out;
  private TreeStream.Id first = TreeStream.Id.MIN;
  private TreeStream.Id last = TreeStream.Id.MIN;
  private long length;

  /** The size so far of the master entry or stream entry that is being read. */
  private long entryBytes;

  RdbStreamReader(RdbInput in, int rdbType, ElementSink out) {
    this.in = in;
    this.rdbType = rdbType;
    this.out = out;
  }

  StreamHeader read() {
    for (long left = in.length(); left > 0; left--) {
      readNode();
    }
    require(in.number() == length, "a stream has another length than it says");
    StreamHeader header = readHeader();
    require(header.lastId().compareTo(last) >= 0, "a stream's last id is below an entry");
    require(header.entriesAdded() >= 0, "a stream has counted too many entries");
    for (long left = in.length(); left > 0; left--) {
      new RdbGroupReader(in, rdbType, out).read(id -> header.entriesUpTo(id, length, first));
    }
    if (rdbType >= RdbCodes.STREAM_LISTPACKS_4) {
      skipProducers();
    }
    return header;
  }

  static TreeStream.Id rawId(RdbInput in) {
    return new TreeStream.Id(in.bigEndian(Long.BYTES), in.bigEndian(Long.BYTES));
  }

  static TreeStream.Id id(RdbInput in) {
    return new TreeStream.Id(in.number(), in.number());
  }

  private StreamHeader readHeader() {
    TreeStream.Id lastId = id(in);
    if (rdbType == RdbCodes.STREAM_LISTPACKS) {
      return new StreamHeader(lastId, length, TreeStream.Id.MIN);
    }
    id(in); // skips the ID of the first entry
    TreeStream.Id maxDeleted = id(in);
    return new StreamHeader(lastId, in.number(), maxDeleted);
  }

  private void readNode() {
    RdbInput key = in.openString();
    require(key.size() == ID_BYTES, "a node of a stream has no id");
    TreeStream.Id masterId = rawId(key);
    PackedElements node = PackedElements.listpack(in);
    long lengthAfter = length + node.nextNumber();
    node.nextNumber(); // Ignore the count of deleted entries, which some Redis releases got wrong.
    long nameCount = node.nextNumber();
    List<ByteString> names = new ArrayList<>();
    entryBytes = 0;
    for (long i = 0; i < nameCount; i++) {
      ByteString name = node.next(out.limits.maxElementBytes());
      if (tryReserve(name)) {
        names.add(name);
      }
    }
    require(node.nextNumber() == 0, "the names of a stream's fields do not end");
    while (node.hasNext()) {
      readEntry(node, masterId, nameCount, names);
    }
    require(length == lengthAfter, "a node of a stream has another length than it says");
  }

  /**
   * Reads one entry, and emits it unless it is marked as deleted. The master entry's {@code names}
   * are fewer than {@code nameCount} if they exceeded the size limit.
   */
  private void readEntry(
      PackedElements node, TreeStream.Id masterId, long nameCount, List<ByteString> names) {
    long flags = node.nextNumber();
    TreeStream.Id id =
        new TreeStream.Id(
            masterId.millis() + node.nextNumber(), masterId.sequence() + node.nextNumber());
    boolean sameFields = (flags & FLAG_SAMEFIELDS) != 0;
    long count = sameFields ? nameCount : node.nextNumber();
    require(count > 0, "an entry of a stream has no fields");
    int maxBytes = out.limits.maxElementBytes();
    List<Element.Field> fields = new ArrayList<>();
    entryBytes = sameFields && names.size() < nameCount ? Integer.MAX_VALUE : 0;
    for (long i = 0; i < count; i++) {
      ByteString name =
          !sameFields
              ? node.next(maxBytes)
              : i < names.size() ? names.get((int) i) : ByteString.EMPTY;
      Element.Field field = new Element.Field(name, node.next(maxBytes));
      if (tryReserve(field.name()) && tryReserve(field.value())) {
        fields.add(field);
      }
    }
    node.nextNumber(); // skips lp-count, which only backward traversal needs
    if ((flags & FLAG_DELETED) != 0) {
      return;
    }
    require(id.compareTo(last) > 0, "the ids of a stream do not ascend");
    first = length++ == 0 ? id : first;
    last = id;
    if (fields.size() < count) {
      out.rejectAsTooLarge();
    }
    out.add(new Element.Entry(id, fields));
  }

  /**
   * Adds a string to the current entry's size, and returns whether the entry is still within the
   * limit: that of one value, plus extra bytes for field names and other values. Even an empty
   * string has a cost.
   */
  private boolean tryReserve(ByteString text) {
    int maxBytes = out.limits.maxElementBytes();
    entryBytes += text.size() > maxBytes ? Integer.MAX_VALUE : Math.max(text.size(), Long.BYTES);
    return entryBytes <= (long) maxBytes + StoredCollection.ENTRY_EXTRA_BYTES;
  }

  /** Skips the idempotent-producer state of Redis 8.6, which Flotilla does not use. */
  private void skipProducers() {
    in.number();
    in.number();
    for (long producers = in.length(); producers > 0; producers--) {
      in.string(0);
      for (long entries = in.length(); entries > 0; entries--) {
        in.string(0);
        id(in);
        out.markChanged(RdbValue.LOST_PRODUCERS);
      }
    }
    in.number();
    in.number();
  }

  private void require(boolean condition, String problem) {
    if (!condition) {
      throw in.formatError(problem);
    }
  }
}
