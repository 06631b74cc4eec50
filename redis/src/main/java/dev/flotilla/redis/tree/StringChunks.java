package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.operation.ValueLimits;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A large string: a B+tree of chunks, each in one overflow page. Whatever no chunk covers reads as
 * zeros, and so does a page that is not loaded yet. A script or a pipeline therefore discovers all
 * the pages of one level in one run.
 */
final class StringChunks {
  private static final ByteString ZEROS = UnsafeByteOperations.unsafeWrap(new byte[64 << 10]);

  private final PageStore store;
  private final Tree tree;
  private final int chunkBytes;
  private int size;

  private StringChunks(PageStore store, int size, int chunkBytes) {
    this.store = store;
    this.tree = new Tree(store, 0);
    this.size = size;
    this.chunkBytes = chunkBytes;
  }

  static StringChunks open(KeyView view, ByteString key) {
    PageStore store = PageStore.open(view, key, KeyType.LARGE_STRING, PageSizes.STANDARD);
    ByteBuffer header = store.root.header.asReadOnlyByteBuffer();
    int size = header.hasRemaining() ? header.getInt() : 0;
    int chunkBytes = header.hasRemaining() ? header.getInt() : 0;
    if (size < 1 || size > ValueLimits.MAX_REDIS_BYTES || chunkBytes < 1) {
      throw CommandError.unreadableData();
    }
    return new StringChunks(store, size, chunkBytes);
  }

  /** Returns an empty string that, when saved, replaces the key and clears its expiry. */
  static StringChunks replacing(KeyView view, ByteString key) {
    PageStore store = PageStore.replacing(view, key, KeyType.LARGE_STRING);
    store.root.seed = view.newStamp(); // lets an export tell a new string from a changed one
    return new StringChunks(store, 0, view.valueSizes().chunkBytes());
  }

  int size() {
    return size;
  }

  boolean hasMissingPages() {
    return store.hasMissingPages();
  }

  ByteString read(int from, int to) {
    store.limits.chargeValueRead(to - from);
    List<ByteString> pieces = new ArrayList<>();
    int[] end = {from};
    scan(
        from,
        to,
        (offset, bytes) -> {
          addZeros(pieces, offset - end[0]);
          end[0] = offset + bytes.size();
          return pieces.add(bytes);
        });
    addZeros(pieces, to - end[0]);
    return ByteString.copyFrom(pieces);
  }

  static void addZeros(List<ByteString> pieces, int count) {
    for (int rest = count; rest > 0; rest -= ZEROS.size()) {
      pieces.add(ZEROS.substring(0, Math.min(rest, ZEROS.size())));
    }
  }

  void scan(int from, int to, StoredString.Visitor visitor) {
    long storedBytes = Math.min(to - from, tree.bytes());
    store.limits.expectValueBytes(storedBytes, /* isWrite= */ false);
    boolean streams =
        store.limits.isLarge()
            && tree.bytes() > Overflow.MIN_STREAMED_BYTES
            && to - from > chunkBytes;
    TreeWalk.EntryVisitor chunks =
        (_, leaf, index) -> {
          Overflow.Reference reference = reference(leaf, index);
          if (streams && store.hasMissingPages()) {
            return false;
          } else if (streams) {
            store.overflow().streamChunks(leaf, index);
          }
          ByteString chunk = store.overflow().read(reference);
          long start = leaf.numberInKey(index, 0, Integer.BYTES) * chunkBytes;
          long first = Math.max(from, start);
          long end = Math.min(to, start + chunk.size());
          return first >= end
              || visitor.visit(
                  (int) first, chunk.substring((int) (first - start), (int) (end - start)));
        };
    TreePath first = tree.find(key(from / chunkBytes));
    TreePath last = tree.find(key((to - 1) / chunkBytes));
    if (first.reachesLeaf() && last.reachesLeaf()) {
      new TreeWalk(tree, first.rank(), last.rank() + (last.found ? 1 : 0), chunks)
          .visitAll(PagePrefetch.NONE);
    }
  }

  private Overflow.Reference reference(Page leaf, int index) {
    if (!leaf.isReference(index) || leaf.fullValueLength(index) > chunkBytes) {
      throw CommandError.unreadableData();
    }
    return leaf.reference(index);
  }

  void grow(int newSize) {
    if (newSize > size) {
      size = newSize;
      store.markRootChanged();
    }
  }

  /** Overwrites a range, which must end within the string. */
  void write(int offset, ByteString bytes) {
    store.limits.expectValueBytes(bytes.size(), /* isWrite= */ true);
    boolean isSparse = bytes.size() > chunkBytes && isSparse(bytes);
    for (int done = 0; done < bytes.size(); ) {
      int start = (offset + done) % chunkBytes;
      int length = Math.min(chunkBytes - start, bytes.size() - done);
      ByteString piece = bytes.substring(done, done + length);
      byte[] key = key((offset + done) / chunkBytes);
      TreePath path = tree.find(key);
      if (path.reachesLeaf() && (path.found || !isSparse || !isZero(piece))) {
        // The few chunks of a sparse value are copied, so that they do not keep all of it alive.
        writeChunk(path, key, start, isSparse ? store.overflow().copyOf(piece) : piece);
      }
      done += length;
    }
  }

  private void writeChunk(TreePath path, byte[] key, int start, ByteString piece) {
    Overflow overflow = store.overflow();
    Overflow.Reference old = path.found ? reference(path.leaf(), path.index()) : null;
    if (start == 0 && (old == null || old.bytes() <= piece.size())) {
      overflow.release(path.leaf(), path.index(), path.index() + (old == null ? 0 : 1));
      tree.putReference(path, key, overflow.write(piece, chunkBytes, 0));
      return;
    }
    ByteString before = old == null ? ByteString.EMPTY : overflow.read(old);
    byte[] bytes = new byte[Math.max(before.size(), start + piece.size())];
    before.copyTo(bytes, 0);
    piece.copyTo(bytes, start);
    ByteString after = UnsafeByteOperations.unsafeWrap(bytes);
    // A chunk that this command has changed before is counted already.
    boolean isCounted = old != null && overflow.isChanged(old.first());
    store.limits.chargePageMemory(bytes.length - (isCounted ? before.size() : 0));
    tree.putReference(
        path,
        key,
        old == null ? overflow.write(after, chunkBytes, 0) : overflow.rewrite(old, after));
  }

  /** Returns whether at least three quarters of the chunks are zeros. */
  private boolean isSparse(ByteString bytes) {
    int allowed = bytes.size() / chunkBytes / 4;
    for (int at = 0; at < bytes.size() && allowed >= 0; at += chunkBytes) {
      allowed -= isZero(bytes.substring(at, Math.min(bytes.size(), at + chunkBytes))) ? 0 : 1;
    }
    return allowed >= 0;
  }

  private static boolean isZero(ByteString chunk) {
    return chunk.byteAt(0) == 0 && Arrays.equals(chunk.toByteArray(), new byte[chunk.size()]);
  }

  private static byte[] key(int chunk) {
    return PageBytes.ofFixed(Integer.BYTES, chunk);
  }

  void save() {
    store.root.header =
        ByteString.copyFrom(
            ByteBuffer.allocate(2 * Integer.BYTES).putInt(size).putInt(chunkBytes).flip());
    store.save();
  }
}
