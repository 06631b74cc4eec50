package dev.flotilla.kv.engine;

import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Merges two sorted layers of a store during a scan. An entry of the upper (newer) layer hides an
 * entry of the lower layer with the same key.
 */
public final class MergingIterator {
  private final Iterator<Map.Entry<byte[], byte[]>> upper;
  private final KvEngine.Visitor visitor;
  private final Runnable onTombstone;
  private Map.@Nullable Entry<byte[], byte[]> next;
  private boolean continueScan = true;

  private MergingIterator(
      Iterator<Map.Entry<byte[], byte[]>> upper, KvEngine.Visitor visitor, Runnable onTombstone) {
    this.onTombstone = onTombstone;
    this.upper = upper;
    this.visitor = visitor;
    advance();
  }

  /**
   * Visits the entries of both sources in the order of their keys, until the visitor returns false.
   *
   * @param upper entries in the order of their keys; {@link KvEngine#ABSENT} marks a deleted key
   * @param lower runs a scan from the same key as {@code upper}
   */
  public static void scan(
      Iterator<Map.Entry<byte[], byte[]>> upper,
      Consumer<KvEngine.Visitor> lower,
      KvEngine.Visitor visitor) {
    scan(upper, lower, visitor, () -> {});
  }

  /** Also calls {@code onTombstone} for each tombstone in the upper layer. */
  static void scan(
      Iterator<Map.Entry<byte[], byte[]>> upper,
      Consumer<KvEngine.Visitor> lower,
      KvEngine.Visitor visitor,
      Runnable onTombstone) {
    MergingIterator merge = new MergingIterator(upper, visitor, onTombstone);
    lower.accept(merge::visitLower);
    merge.drainUpper();
  }

  /** Returns a view of the entries in {@code [from, to)}. A null {@code to} means no bound. */
  public static NavigableMap<byte[], byte[]> range(
      NavigableMap<byte[], byte[]> entries, byte[] from, byte @Nullable [] to) {
    if (to == null) {
      return entries.tailMap(from, true);
    }
    return entries.subMap(from, true, Arrays.compareUnsigned(from, to) < 0 ? to : from, false);
  }

  private boolean visitLower(byte[] key, byte[] value) {
    while (continueScan && next != null) {
      int order = Arrays.compareUnsigned(next.getKey(), key);
      if (order > 0) {
        break;
      }
      visitUpper(next);
      if (order == 0) {
        return continueScan;
      }
    }
    continueScan = continueScan && visitor.visit(key, value);
    return continueScan;
  }

  private void drainUpper() {
    while (continueScan && next != null) {
      visitUpper(next);
    }
  }

  private void visitUpper(Map.Entry<byte[], byte[]> entry) {
    if (KvEngine.isAbsent(entry.getValue())) {
      onTombstone.run();
    } else {
      continueScan = visitor.visit(entry.getKey(), entry.getValue());
    }
    advance();
  }

  private void advance() {
    next = upper.hasNext() ? upper.next() : null;
  }
}
