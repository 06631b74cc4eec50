package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.TreeStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Reads one consumer group of a stream from RDB data. Its pending entries come first, without their
 * owners, so they are buffered until all consumers have listed the entries that they own.
 */
final class RdbGroupReader {
  private static final int ENTRIES_PER_CHUNK = 1_024;

  // The offsets of a pending entry's fields, which are stored as consecutive longs in a chunk.
  private static final int MILLIS = 0;
  private static final int SEQUENCE = 1;
  private static final int DELIVERED_AT = 2;
  private static final int DELIVERIES = 3;
  private static final int OWNER = 4;
  private static final int FIELDS_PER_ENTRY = 5;

  private final RdbInput in;
  private final int rdbType;

  private final ElementSink out;

  private final List<long[]> chunks = new ArrayList<>();

  /** The consumer names. An entry's {@code OWNER} is a 1-based index here, or 0 if unassigned. */
  private final List<ByteString> owners = new ArrayList<>();

  private int pendingCount;
  private long bufferedBytes;

  RdbGroupReader(RdbInput in, int rdbType, ElementSink out) {
    this.in = in;
    this.rdbType = rdbType;
    this.out = out;
  }

  /**
   * Reads the group, and emits it with its consumers and pending entries. {@code entriesUpTo}
   * estimates its entries-read counter, which the oldest encoding does not store, from an ID.
   */
  void read(ToLongFunction<TreeStream.Id> entriesUpTo) {
    ByteString group = out.readString(in);
    TreeStream.Id lastId = RdbStreamReader.id(in);
    long entriesRead =
        rdbType == RdbCodes.STREAM_LISTPACKS ? entriesUpTo.applyAsLong(lastId) : in.number();
    out.add(new Element.Group(group, lastId, entriesRead));
    readPending();
    for (long left = in.length(); left > 0; left--) {
      ByteString name = out.readString(in);
      long seenAtMillis = in.littleEndian(Long.BYTES);
      long activeAtMillis =
          rdbType >= RdbCodes.STREAM_LISTPACKS_3 ? in.littleEndian(Long.BYTES) : seenAtMillis;
      out.add(new Element.Consumer(group, name, seenAtMillis, activeAtMillis));
      readOwned(name);
    }
    if (rdbType >= RdbCodes.STREAM_LISTPACKS_5) {
      // Entries released by XNACK have no consumer. Redis also reports them with an empty name.
      int ownerCount = owners.size();
      readOwned(ByteString.EMPTY);
      if (owners.size() > ownerCount) {
        out.markChanged("the entries that XNACK has released get a consumer with an empty name");
      }
    }
    for (int i = 0; i < pendingCount && !out.isRejected(); i++) {
      if (get(i, OWNER) == 0) {
        throw in.formatError("a pending entry has no consumer");
      }
      ByteString owner = owners.get((int) get(i, OWNER) - 1);
      out.add(new Element.Pending(group, id(i), owner, get(i, DELIVERED_AT), get(i, DELIVERIES)));
    }
  }

  private void readPending() {
    for (long left = in.length(); left > 0; left--) {
      TreeStream.Id id = RdbStreamReader.rawId(in);
      long deliveredAt = in.littleEndian(Long.BYTES);
      long deliveries = in.number();
      if (!tryReserve(RdbLimits.PENDING_BYTES)) {
        continue;
      }
      if (pendingCount > 0 && id.compareTo(id(pendingCount - 1)) <= 0) {
        throw in.formatError("the ids of pending entries do not ascend");
      }
      if (pendingCount % ENTRIES_PER_CHUNK == 0) {
        chunks.add(new long[FIELDS_PER_ENTRY * (int) Math.min(left, ENTRIES_PER_CHUNK)]);
      }
      set(pendingCount, MILLIS, id.millis());
      set(pendingCount, SEQUENCE, id.sequence());
      set(pendingCount, DELIVERED_AT, deliveredAt);
      set(pendingCount++, DELIVERIES, deliveries);
    }
  }

  private void readOwned(ByteString owner) {
    long count = in.length();
    if (count == 0 || !tryReserve(owner.size() + RdbLimits.CONSUMER_BYTES)) {
      in.skip(count * RdbStreamReader.ID_BYTES);
      return;
    }
    owners.add(owner);
    for (long i = 0; i < count; i++) {
      int index = indexOf(RdbStreamReader.rawId(in));
      if (index < 0 || get(index, OWNER) != 0) {
        throw in.formatError("a consumer has an entry that is not pending, or is another's");
      }
      set(index, OWNER, owners.size());
    }
  }

  private boolean tryReserve(int bytes) {
    bufferedBytes += bytes;
    if (bufferedBytes > out.limits.maxConsumerGroupBytes()) {
      out.reject(out.limits.tooManyPendingMessage());
    }
    return !out.isRejected();
  }

  private int indexOf(TreeStream.Id id) {
    int from = 0;
    int to = pendingCount;
    while (from < to) {
      int middle = (from + to) >>> 1;
      int order = id(middle).compareTo(id);
      if (order == 0) {
        return middle;
      }
      from = order < 0 ? middle + 1 : from;
      to = order < 0 ? to : middle;
    }
    return -1;
  }

  private TreeStream.Id id(int index) {
    return new TreeStream.Id(get(index, MILLIS), get(index, SEQUENCE));
  }

  private long get(int index, int field) {
    return chunks
        .get(index / ENTRIES_PER_CHUNK)[index % ENTRIES_PER_CHUNK * FIELDS_PER_ENTRY + field];
  }

  private void set(int index, int field, long value) {
    chunks.get(index / ENTRIES_PER_CHUNK)[index % ENTRIES_PER_CHUNK * FIELDS_PER_ENTRY + field] =
        value;
  }
}
