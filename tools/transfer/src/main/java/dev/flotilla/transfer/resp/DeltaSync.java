package dev.flotilla.transfer.resp;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Updates the copy of a large Redis collection during a live migration, by writing only the
 * elements that differ. Keyspace notifications identify keys but not elements, so both sides are
 * still read in full, except for the old entries of a stream that has only grown or been trimmed.
 */
public final class DeltaSync {
  /** The state of the copy after the sync. */
  public enum Result {
    WAS_EQUAL,
    UPDATED,
    /** The copy still differs, probably because the source changed while it was read. */
    DIFFERS,
    /** A delta could not be applied, so the whole key must be copied. */
    FAILED
  }

  /** The collection size at which two sets of element hashes take a quarter of the heap. */
  static final int MAX_ELEMENTS = (int) Math.min(1 << 29, Runtime.getRuntime().maxMemory() / 64);

  private static final long MAX_SURPLUS_BYTES = 16 << 20;
  private static final int ELEMENT_OVERHEAD_BYTES = 128;

  private final RespKey original;

  private final ByteString name;
  private final KeyType type;
  private final RedisLink target;
  private final RespWriter writer;
  private final ElementHashes sourceHashes = new ElementHashes(MAX_ELEMENTS);

  /** The elements that only the target has. */
  private final List<Element> surplus = new ArrayList<>();

  private long surplusBytes;

  /**
   * Whether a stream entry that is pending in one of the source's consumer groups has already been
   * trimmed from the copy, in which case XCLAIM cannot make it pending there.
   */
  private boolean needsTrimmedEntry;

  /** The cursor or stream id at which both sides' reads begin, or null if no entry can follow. */
  private @Nullable String firstPagePosition = ElementPage.START;

  private DeltaSync(RespKey original, KeyType type, RedisLink target, RespWriter writer) {
    this.original = original;
    this.name = original.name();
    this.type = type;
    this.target = target;
    this.writer = writer;
  }

  /**
   * Syncs one key. {@code keepsOldEntries} means that a stream's existing entries are known to be
   * unchanged, apart from trimming.
   */
  public static Result run(
      RespKey original, boolean keepsOldEntries, RedisLink target, RespWriter writer) {
    KeyType type = original.type();
    // List elements have no identity by which they could be matched.
    return type == null || type == KeyType.STRING || type == KeyType.LIST
        ? Result.FAILED
        : new DeltaSync(original, type, target, writer)
            .run(keepsOldEntries && type == KeyType.STREAM);
  }

  private Result run(boolean skipsOldEntries) {
    RespKey copy = openCopy();
    if (copy.type() != type || (!skipsOldEntries && original.size() > MAX_ELEMENTS)) {
      return Result.FAILED;
    }
    if (skipsOldEntries) {
      firstPagePosition = ElementPage.after(copy.stream().header().lastId());
    }
    ElementHashes targetHashes = new ElementHashes(MAX_ELEMENTS);
    read(copy, element -> targetHashes.add(hash(element)));
    if (!targetHashes.sortAndDeduplicate()) {
      return Result.FAILED;
    }
    boolean hasSameMetadata = original.matchesMetadata(copy);
    writeMissing(targetHashes, hasSameMetadata, copy);
    if (!sourceHashes.sortAndDeduplicate() || hasFailed()) {
      return Result.FAILED;
    }
    return hasSameMetadata && sourceHashes.hasSameHashes(targetHashes)
        ? Result.WAS_EQUAL
        : removeSurplusAndVerify();
  }

  private void writeMissing(ElementHashes targetHashes, boolean hasSameMetadata, RespKey copy) {
    writer.copyExpiry(original, copy);
    TreeStream.Id oldest = copy.stream().firstId();
    Consumer<Element> write =
        element -> {
          long hash = hash(element);
          sourceHashes.add(hash);
          if (targetHashes.indexOf(hash) < 0) {
            writer.add(name, type, element);
            needsTrimmedEntry |=
                element instanceof Element.Pending pending
                    && oldest != null
                    && pending.id().compareTo(oldest) < 0;
          }
        };
    original.readPages(firstPagePosition, write);
    boolean setsHeader = type == KeyType.STREAM && !hasSameMetadata;
    if (setsHeader) {
      writer.setStreamHeader(name, original.stream().header());
    }
    original.readConsumerGroups(write);
    if (setsHeader) {
      // Trimming comes last, because only an entry that exists can become pending.
      TreeStream.Id first = original.stream().firstId();
      writer.send(
          name, "XTRIM", name, first == null ? "MAXLEN" : "MINID", first == null ? "0" : first);
    }
    writer.flush();
  }

  private Result removeSurplusAndVerify() {
    BitSet matched = new BitSet();
    RespKey copy = openCopy();
    read(
        copy,
        element -> {
          int index = sourceHashes.indexOf(hash(element));
          if (index >= 0) {
            matched.set(index);
          } else if (surplusBytes <= MAX_SURPLUS_BYTES) {
            surplus.add(element);
            surplusBytes += element.bytes() + ELEMENT_OVERHEAD_BYTES;
          }
        });
    if (surplusBytes > MAX_SURPLUS_BYTES || copy.type() != type) {
      return Result.FAILED;
    }
    // A surplus stream entry above the source's highest deleted id was not deleted there, but
    // trimmed during the read. Removing it with XDEL would raise the copy's highest deleted id
    // above the source's, which XSETID cannot undo. So leave the entry for the key's next sync to
    // trim.
    TreeStream.Id maxDeleted = original.stream().header().maxDeletedId();
    // The count of added entries is -1 if the source does not report it.
    boolean leavesEntries =
        original.stream().header().entriesAdded() >= 0
            && surplus.removeIf(element ->
                element instanceof Element.Entry entry && entry.id().compareTo(maxDeleted) > 0);
    surplus.reversed().forEach(element -> writer.remove(name, element));
    writer.flush();
    if (hasFailed()) {
      return Result.FAILED;
    }
    return !leavesEntries
            && matched.cardinality() == sourceHashes.size()
            && original.matchesMetadata(surplus.isEmpty() ? copy : openCopy())
        ? Result.UPDATED
        : Result.DIFFERS;
  }

  private boolean hasFailed() {
    // The type becomes null if the source's key turns out to be absent or unreadable.
    return needsTrimmedEntry || original.type() == null || !writer.failures().isEmpty();
  }

  private RespKey openCopy() {
    return original.reopenAt(target);
  }

  private void read(RespKey copy, Consumer<Element> elements) {
    copy.readPages(firstPagePosition, elements);
    copy.readConsumerGroups(elements);
  }

  /** Hashes an element without its position (0), because the comparison ignores order. */
  private long hash(Element element) {
    return ElementHashes.hash(type, element, 0);
  }
}
