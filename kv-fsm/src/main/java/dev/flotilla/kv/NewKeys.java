package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.proto.kv.v1.Batch;
import dev.flotilla.proto.kv.v1.Command;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the keys of a write batch that definitely do not exist yet, with one short scan of the
 * index that lists the keys of all slots in order. This optimization affects no result. It avoids
 * point lookups, which are half the cost of loading new keys.
 *
 * <p>The scan is attempted only if the keys are in ascending order, as exported keys are. Unordered
 * keys are rarely close together, and a scan between them could pass many tombstones.
 */
final class NewKeys {
  /** The smallest batch for which a scan, which costs as much as many lookups, is worthwhile. */
  static final int MIN_PUTS = 64;

  /** The scan is abandoned once it has found one stored key per this many puts. */
  private static final int PUTS_PER_STORED_KEY = 4;

  private NewKeys() {}

  /** Returns a mutable set with some or all of the batch's put keys that have no record yet. */
  static Set<ByteString> of(Batch batch, KvState state) {
    List<ByteString> ascending = new ArrayList<>();
    for (Command command : batch.getCommandsList()) {
      if (command.hasPut()) {
        ByteString key = command.getPut().getKey();
        if (!ascending.isEmpty() && RangeOrder.BYTES.compare(key, ascending.getLast()) < 0) {
          return new HashSet<>();
        }
        ascending.add(key);
      }
    }
    if (ascending.size() < MIN_PUTS) {
      return new HashSet<>();
    }
    Set<ByteString> keys = new HashSet<>(ascending);
    byte[] end = KeyCodec.orderedIndexKey(ascending.getLast());
    int[] remaining = {ascending.size() / PUTS_PER_STORED_KEY};
    // Scan the index from the batch's first key through its last.
    state.scanWithinPrefix(
        KeyCodec.orderedIndexKey(ascending.getFirst()),
        Arrays.copyOf(end, end.length + 1),
        (stored, _) -> {
          keys.remove(KeyCodec.userKeyOfIndexKey(stored));
          return --remaining[0] > 0;
        });
    return remaining[0] > 0 ? keys : new HashSet<>();
  }
}
