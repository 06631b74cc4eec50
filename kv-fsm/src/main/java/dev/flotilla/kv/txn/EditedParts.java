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

/** A transaction's view of one key's parts: the stored parts, overlaid with its edits. */
final class EditedParts {
  private final PartStore store;
  private final int slot;

  /** Identifies the key's set of parts within its slot. */
  private final PartsId id;

  private final int maxPartBytes;
  private final List<PartEdit> edits = new ArrayList<>();

  /**
   * A part's last edit. Few transactions read the result, so it is computed on demand.
   *
   * @param before the result of an earlier edit, or null if this one applies to the stored part
   */
  private record Change(PartEdit edit, @Nullable ByteString before) {}

  private final Map<Long, Change> changed = new HashMap<>();

  EditedParts(PartStore store, int slot, PartsId id, int maxPartBytes) {
    this.store = store;
    this.slot = slot;
    this.id = id;
    this.maxPartBytes = maxPartBytes;
  }

  /** Returns a part's content, or null if the part does not exist. */
  @Nullable ByteString get(long number) {
    Change change = changed.get(number);
    if (change == null) {
      return store.get(slot, id, number);
    }
    PartEdit edit = change.edit;
    if (edit.getSplicesCount() > 0) {
      // The result is kept, because many reads of many splices would take quadratic time.
      ByteString before = change.before != null ? change.before : store.get(slot, id, number);
      edit = PartEdit.newBuilder().setContent(PartEdits.contentAfter(edit, before)).build();
      changed.put(number, new Change(edit, null));
    }
    return edit.getDelete() ? null : edit.getContent();
  }

  /**
   * Adds an edit, and returns an error message if it is invalid, or else null. {@code rewritten}
   * receives the old size of the part if the edit splices it.
   */
  @Nullable String add(PartEdit edit, IntConsumer rewritten) {
    ByteString before = null;
    if (edit.getSplicesCount() > 0) {
      before = get(edit.getNumber());
      if (before == null || !PartEdits.areValidSplices(edit.getSplicesList(), before.size())) {
        return "the splices do not fit the part " + Long.toUnsignedString(edit.getNumber());
      }
      rewritten.accept(before.size());
    }
    if (PartEdits.sizeAfter(edit, before) > maxPartBytes) {
      return "a part has up to " + maxPartBytes + " bytes";
    }
    boolean isFirstEdit = !changed.containsKey(edit.getNumber());
    changed.put(edit.getNumber(), new Change(edit, isFirstEdit ? null : before));
    edits.add(edit);
    return null;
  }

  /** Returns the live list of edits, to which later edits are appended. */
  List<PartEdit> edits() {
    return edits;
  }
}
