package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.DataRecord.PartsId;
import dev.flotilla.kv.record.PartEdits;
import dev.flotilla.kv.record.PartStore;
import dev.flotilla.proto.kv.v1.PartEdit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** The parts of one key as a transaction sees them: the stored ones, and its edits on top. */
final class EditedParts {
  private final PartStore store;
  private final int slot;
  private final PartsId id;
  private final int maxPartBytes;
  private final List<PartEdit> edits = new ArrayList<>();

  /** By number; null = deleted. */
  private final Map<Long, @Nullable ByteString> changed = new HashMap<>();

  EditedParts(PartStore store, int slot, PartsId id, int maxPartBytes) {
    this.store = store;
    this.slot = slot;
    this.id = id;
    this.maxPartBytes = maxPartBytes;
  }

  /** Null if there is no such part. */
  @Nullable ByteString get(long number) {
    return changed.containsKey(number) ? changed.get(number) : store.get(slot, id, number);
  }

  /**
   * Returns why the edit is invalid, or null once it is added.
   *
   * @param rewritten gets the size of a part that is spliced
   */
  @Nullable String add(PartEdit edit, IntConsumer rewritten) {
    ByteString before = null;
    if (edit.getSplicesCount() > 0) {
      before = get(edit.getNumber());
      if (before == null || !PartEdits.fit(edit.getSplicesList(), before.size())) {
        return "the splices do not fit the part " + Long.toUnsignedString(edit.getNumber());
      }
      rewritten.accept(before.size());
    }
    ByteString after = PartEdits.apply(edit, before);
    if (after != null && after.size() > maxPartBytes) {
      return "a part has up to " + maxPartBytes + " bytes";
    }
    changed.put(edit.getNumber(), after);
    edits.add(edit);
    return null;
  }

  /** The list itself, which further edits join. */
  List<PartEdit> edits() {
    return edits;
  }
}
