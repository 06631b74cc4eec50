package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.PagedStrings;
import dev.flotilla.kv.record.PartRecord;
import dev.flotilla.kv.record.RecordStore;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Gives watchers the past values of {@linkplain PagedStrings paged strings}, without a copy of the
 * string for each write. Each change of a page, also its deletion, adds an undo record to the
 * string's chain in {@link LargeValues}. A past value is the stored pages with the later changes
 * undone, and is lost like any other large value once these records are evicted.
 *
 * <pre>
 * version = undo-id(8) size(4) parts-prefix
 * undo    = previous-id(8) page(4) same-head(4) same-tail(4) old-bytes
 * </pre>
 */
final class PagedVersions implements RecordStore.PartListener {
  /** The largest history holds fewer whole values of a page's size. */
  private static final int MAX_STRINGS = 1_024;

  /** The limit on the work for one value, which delays the group's other requests. */
  private static final int MAX_UNDOS = 4_096;

  private static final int UNDO_HEADER_BYTES = Long.BYTES + 3 * Integer.BYTES;

  private final LargeValues largeValues;
  private final Function<byte[], byte @Nullable []> store;

  /** The id of each string's newest undo record, by the common prefix of its parts' keys. */
  private final SequencedMap<ByteString, Long> newest = new LinkedHashMap<>();

  PagedVersions(LargeValues largeValues, Function<byte[], byte @Nullable []> store) {
    this.largeValues = largeValues;
    this.store = store;
  }

  /** Must be called when the stored pages have changed without {@link #beforeReplace}. */
  void clear() {
    newest.clear();
  }

  /** Returns the version by which {@link #valueOf} finds the string as it is stored now. */
  ByteString remember(byte[] recordKey, DataRecord string) {
    ByteString prefix =
        prefixOf(
            KeyCodec.part(KeyCodec.slotOf(recordKey), Objects.requireNonNull(string.parts()), 0));
    Long known = newest.get(prefix);
    // An empty record begins a chain, so that no earlier chain of the string ends with its id.
    long id = known != null ? known : largeValues.add(ByteString.EMPTY);
    newest.putLast(prefix, id);
    if (newest.size() > MAX_STRINGS) {
      newest.pollFirstEntry();
    }
    ByteBuffer version = ByteBuffer.allocate(Long.BYTES + Integer.BYTES);
    return ByteString.copyFrom(version.putLong(id).putInt(string.valueBytes()).flip())
        .concat(prefix);
  }

  private static ByteString prefixOf(byte[] partKey) {
    return UnsafeByteOperations.unsafeWrap(partKey, 0, partKey.length - Long.BYTES);
  }

  @Override
  public void beforeReplace(byte[] key, @Nullable PartRecord before, @Nullable PartRecord after) {
    if (!newest.isEmpty()) {
      newest.computeIfPresent(
          prefixOf(key),
          (_, previous) ->
              largeValues.add(
                  undo(previous, KeyCodec.partNumberOf(key), bytesOf(before), bytesOf(after))));
    }
  }

  private static byte[] bytesOf(@Nullable PartRecord page) {
    return page == null ? new byte[0] : page.content().toByteArray();
  }

  private static ByteString undo(long previous, long page, byte[] before, byte[] after) {
    int mismatch = Arrays.mismatch(before, after);
    int head = mismatch < 0 ? before.length : mismatch;
    int tail = 0;
    if (before.length == after.length) {
      while (head + tail < before.length
          && before[before.length - tail - 1] == after[after.length - tail - 1]) {
        tail++;
      }
    }
    int oldBytes = before.length - head - tail;
    ByteBuffer undo = ByteBuffer.allocate(UNDO_HEADER_BYTES + oldBytes);
    undo.putLong(previous).putInt((int) page).putInt(head).putInt(tail).put(before, head, oldBytes);
    return UnsafeByteOperations.unsafeWrap(undo.array());
  }

  /** Returns the value of a version, or null if it is no longer retained. */
  @Nullable ByteString valueOf(ByteString version) {
    ByteBuffer fields = version.asReadOnlyByteBuffer();
    long id = fields.getLong();
    int size = fields.getInt();
    ByteString prefix = ByteString.copyFrom(fields);
    Map<Long, ByteString> undone = new HashMap<>();
    long at = newest.getOrDefault(prefix, 0L);
    for (int steps = 0; at != id; steps++) {
      ByteString undo = largeValues.get(at);
      if (undo == null || undo.isEmpty() || steps == MAX_UNDOS) {
        return null;
      }
      ByteBuffer header = undo.asReadOnlyByteBuffer();
      at = header.getLong();
      long number = header.getInt();
      ByteString later = undone.computeIfAbsent(number, page -> storedPage(prefix, page));
      ByteString head = later.substring(0, header.getInt());
      ByteString tail = later.substring(later.size() - header.getInt());
      undone.put(number, head.concat(undo.substring(UNDO_HEADER_BYTES)).concat(tail));
    }
    return PagedStrings.join(
        size,
        number -> undone.containsKey(number) ? undone.get(number) : storedPage(prefix, number));
  }

  private ByteString storedPage(ByteString prefix, long number) {
    ByteBuffer key = ByteBuffer.allocate(prefix.size() + Long.BYTES);
    prefix.copyTo(key);
    byte[] stored = store.apply(key.putLong(number).array());
    return stored == null ? ByteString.EMPTY : PartRecord.parse(stored).content();
  }
}
