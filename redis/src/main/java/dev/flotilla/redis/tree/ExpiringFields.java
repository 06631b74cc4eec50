package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.common.expiry.FieldExpiry;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a hash that have a deadline (expiration time), stored in two counted B+trees: one
 * by name, and one by deadline. A field has expired if its deadline is at or below the hash's
 * <i>watermark</i>, and is physically removed later. Expired fields sort first by deadline, so they
 * can be skipped by rank without being read.
 */
final class ExpiringFields {
  /** The expired fields whose pages are prefetched on a miss, for the following commands. */
  private static final int REMOVAL_READ_AHEAD = 64;

  private record Deadline(long atMillis, ByteString name) {}

  private final PageStore store;

  private final Tree byName;
  private final Tree byDeadline;

  /**
   * The offset to add to each stored deadline. Restoring a backup can raise it, so that fields keep
   * their remaining TTLs.
   */
  private final long restoreShiftMillis;

  private long watermark;
  private long expiredCount;

  ExpiringFields(PageStore store) {
    FieldExpiry header = Objects.requireNonNullElse(store.root.fieldExpiry, FieldExpiry.NONE);
    store.root.addAuxiliaryTrees();
    this.store = store;
    // Tree 0 holds the fields without a deadline. The last argument is the size up to which the
    // tree is stored inline in the key's value.
    byName = new Tree(store, 1, store.sizes.hashRootBytes() / 2);
    byDeadline = new Tree(store, 2);
    restoreShiftMillis = header.shift();
    watermark = header.watermark();
    expiredCount = header.expiredFields();
  }

  /** Returns the number of fields that have not expired. */
  long size() {
    return Math.max(0, byName.size() - expiredCount);
  }

  /** Returns the number of expired fields that are still stored. */
  long expiredCount() {
    return expiredCount;
  }

  long watermark() {
    return watermark;
  }

  long bytes() {
    return byName.bytes();
  }

  /** Returns whether both trees are stored entirely in the key's value, without separate pages. */
  boolean isInRoot() {
    return byName.root().isLeaf() && byDeadline.root().isLeaf();
  }

  private boolean isLive(HashField field) {
    return field.expiresAtMillis() > watermark;
  }

  @Nullable HashField get(ByteString name) {
    HashField field = byName.find(name.toByteArray()).read(this::field);
    return field != null && isLive(field) ? field : null;
  }

  /** Stores a field whose deadline is above the watermark. Returns whether one was live. */
  boolean put(HashField field) {
    byte[] name = field.name().toByteArray();
    TreePath path = byName.find(name);
    HashField old = path.read(this::fieldWithoutValue);
    byte[] key = key(field.expiresAtMillis(), field.name());
    byName.put(path, name, field.value().concat(ByteString.copyFrom(key, 0, Long.BYTES)));
    if (old != null && old.expiresAtMillis() == field.expiresAtMillis()) {
      return true;
    }
    byDeadline.put(byDeadline.find(key), key, ByteString.EMPTY);
    return old != null && removeDeadline(old);
  }

  /** Removes a field even if it has expired, and returns whether it was live. */
  boolean remove(ByteString name) {
    TreePath path = byName.find(name.toByteArray());
    HashField old = path.read(this::fieldWithoutValue);
    byName.remove(path);
    return old != null && removeDeadline(old);
  }

  private boolean removeDeadline(HashField field) {
    byDeadline.remove(byDeadline.find(key(field.expiresAtMillis(), field.name())));
    if (!isLive(field)) {
      expiredCount = Math.max(0, expiredCount - 1);
    }
    return isLive(field);
  }

  /** Expires all fields that are due by raising the watermark, in logarithmic time. */
  void expireUpTo(long nowMillis) {
    watermark = nowMillis;
    expiredCount = byDeadline.find(key(nowMillis + 1, ByteString.EMPTY)).rank();
    store.markRootChanged();
  }

  /** Removes up to {@code count} expired fields, or fewer if their leaves are oversized. */
  void removeExpired(int count) {
    long bytesLeft = (long) count * store.sizes.pageBytes();
    long removed = 0;
    for (Deadline due : deadlines().sizeLimitedRange(0, Math.min(count, expiredCount))) {
      TreePath path = byName.find(due.name.toByteArray());
      bytesLeft -= path.leafBytes();
      byName.remove(path);
      removed++;
      if (bytesLeft < 0) {
        break;
      }
    }
    byDeadline.removeRange(0, removed);
    expiredCount -= removed;
    if (store.hasMissingPages() && count < REMOVAL_READ_AHEAD && bytesLeft >= 0) {
      var _ =
          lookUp(
              deadlines().sizeLimitedRange(0, Math.min(REMOVAL_READ_AHEAD, expiredCount)),
              (long) REMOVAL_READ_AHEAD * store.sizes.pageBytes());
    }
  }

  /** Returns all live fields, in no particular order. */
  List<HashField> all() {
    return expiredCount > size()
        ? range(0, size())
        : fields().range(0, Long.MAX_VALUE, PagePrefetch.RANGE).stream()
            .filter(this::isLive)
            .toList();
  }

  /** Returns a range of the live fields, ranked by deadline. */
  List<HashField> range(long from, long to) {
    return lookUp(
        deadlines().range(expiredCount + from, expiredCount + to, PagePrefetch.RANGE),
        Long.MAX_VALUE);
  }

  /** Returns a prefix of {@link #range} that is limited in bytes. */
  List<HashField> sizeLimitedRange(long from, long to) {
    return lookUp(
        deadlines().sizeLimitedRange(expiredCount + from, expiredCount + to),
        TreeReader.SLICE_BYTES);
  }

  List<HashField> at(long rank) {
    return lookUp(deadlines().at(new long[] {expiredCount + rank}), Long.MAX_VALUE);
  }

  Slice<HashField> scan(long cursor, long count) {
    Slice<HashField> slice = size() == 0 ? new Slice<>(0, List.of()) : fields().scan(cursor, count);
    return new Slice<>(slice.cursor(), slice.items().stream().filter(this::isLive).toList());
  }

  /** Looks up these deadlines' fields, until the leaves visited exceed {@code maxLeafBytes}. */
  private List<HashField> lookUp(List<Deadline> deadlines, long maxLeafBytes) {
    List<HashField> found = new ArrayList<>(deadlines.size());
    long leafBytes = 0;
    long bytes = 0;
    for (int i = 0; i < deadlines.size() && leafBytes <= maxLeafBytes; i++) {
      TreePath path = byName.find(deadlines.get(i).name.toByteArray());
      leafBytes += path.leafBytes();
      if (path.found) {
        bytes += path.leaf().entryBytes(path.index());
        store.limits.checkElementLimits(found.size() + 1L, bytes);
        found.add(field(path.leaf(), path.index()));
      }
    }
    return found;
  }

  /**
   * Returns the expiry header to store in the hash's root, or null if no field with a deadline is
   * stored. The header's first field, the expiry time of the whole key, is left 0, because the Raft
   * group that stores the key sets it on each write.
   */
  @Nullable FieldExpiry header(boolean hasPersistentFields) {
    watermark = expiredCount == 0 ? 0 : watermark;
    if (byDeadline.size() == 0) {
      return null;
    }
    // If every field has a deadline, the whole key expires with the last one.
    long emptyAt = hasPersistentFields ? 0 : deadlineAt(byDeadline.size() - 1);
    return new FieldExpiry(
        0,
        emptyAt,
        size() == 0 ? 0 : deadlineAt(expiredCount),
        watermark,
        restoreShiftMillis,
        expiredCount);
  }

  private long deadlineAt(long rank) {
    Deadline found = byDeadline.at(rank, PagePrefetch.NONE).read(this::deadline);
    return found == null ? 0 : found.atMillis;
  }

  private TreeReader<HashField> fields() {
    return new TreeReader<>(byName, this::field);
  }

  private TreeReader<Deadline> deadlines() {
    return new TreeReader<>(byDeadline, this::deadline);
  }

  private HashField field(Page leaf, int index) {
    if (leaf.isReference(index) && !isLive(fieldWithoutValue(leaf, index))) {
      return fieldWithoutValue(leaf, index);
    }
    ByteString value = store.value(leaf, index);
    return new HashField(
        leaf.key(index),
        value.substring(0, value.size() - Long.BYTES),
        decodeDeadline(leaf.trailingLongOfValue(index)));
  }

  private HashField fieldWithoutValue(Page leaf, int index) {
    return new HashField(
        leaf.key(index), ByteString.EMPTY, decodeDeadline(leaf.trailingLongOfValue(index)));
  }

  /** Returns a field's deadline, or 0 if the field is absent or has expired. */
  long deadlineOf(ByteString name) {
    HashField field = byName.find(name.toByteArray()).read(this::fieldWithoutValue);
    return field != null && isLive(field) ? field.expiresAtMillis() : 0;
  }

  /** Returns the length of a field's value, or -1 if the field is absent or has expired. */
  int valueLength(ByteString name) {
    TreePath path = byName.find(name.toByteArray());
    return path.found && isLive(fieldWithoutValue(path.leaf(), path.index()))
        ? path.leaf().fullValueLength(path.index()) - Long.BYTES
        : -1;
  }

  private Deadline deadline(Page leaf, int index) {
    return new Deadline(
        decodeDeadline(leaf.numberInKey(index, 0, Long.BYTES)), leaf.keyFrom(index, Long.BYTES));
  }

  private long decodeDeadline(long stored) {
    return (stored ^ Long.MIN_VALUE) + restoreShiftMillis;
  }

  private byte[] key(long atMillis, ByteString name) {
    byte[] key = new byte[Long.BYTES + name.size()];
    PageBytes.putFixed(key, 0, Long.BYTES, (atMillis - restoreShiftMillis) ^ Long.MIN_VALUE);
    name.copyTo(key, Long.BYTES);
    return key;
  }
}
