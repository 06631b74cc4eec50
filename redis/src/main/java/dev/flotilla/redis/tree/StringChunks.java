package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A large string: a B+tree of chunks, each with at most one overflow page and some {@link
 * ChunkPatches}. Whatever no chunk covers reads as zeros, and so does a page that is not loaded
 * yet. A script or a pipeline therefore discovers all the pages of one level in one run.
 */
final class StringChunks {
  private static final ByteString ZEROS = UnsafeByteOperations.unsafeWrap(new byte[64 << 10]);

  /** The heap of the pieces that a read returns for one patch and the zeros before it. */
  private static final int PATCH_HEAP_BYTES = 128;

  /** A leaf's entry. The reference to the page has no tail. */
  private record Chunk(Overflow.@Nullable Reference page, ChunkPatches patches) {
    int pageBytes() {
      return page == null ? 0 : page.bytes();
    }

    int end() {
      return Math.max(pageBytes(), patches.end());
    }
  }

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
    if (size < 1
        || size > ValueLimits.MAX_REDIS_BYTES
        || chunkBytes < 1
        || chunkBytes > ChunkPatches.MAX_CHUNK_BYTES) {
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

  long heapBytes() {
    return Math.min(size, tree.bytes() + tree.size() * ChunkPatches.MAX_COUNT * PATCH_HEAP_BYTES);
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
          if (streams && store.hasMissingPages()) {
            return false;
          } else if (streams && leaf.isReference(index)) {
            store.overflow().streamChunks(leaf, index);
          }
          long start = leaf.numberInKey(index, 0, Integer.BYTES) * chunkBytes;
          return visit(
              chunk(leaf, index),
              Math.clamp(from - start, 0, chunkBytes),
              Math.clamp(to - start, 0, chunkBytes),
              (offset, bytes) -> visitor.visit((int) start + offset, bytes));
        };
    TreePath first = tree.find(key(from / chunkBytes));
    TreePath last = tree.find(key((to - 1) / chunkBytes));
    if (first.reachesLeaf() && last.reachesLeaf()) {
      new TreeWalk(tree, first.rank(), last.rank() + (last.found ? 1 : 0), chunks)
          .visitAll(PagePrefetch.NONE);
    }
  }

  /** Visits a range of one chunk, with offsets that count from the chunk's start. */
  private boolean visit(Chunk chunk, int from, int to, StoredString.Visitor visitor) {
    int pageEnd = Math.min(to, chunk.pageBytes());
    if (chunk.page != null && from < pageEnd) {
      ByteString content = store.overflow().readChunk(chunk.page, pageEnd - from);
      if (!content.isEmpty() && !visitor.visit(from, chunk.patches.read(content, from, pageEnd))) {
        return false;
      }
    }
    ChunkPatches rest = chunk.patches.between(Math.max(from, pageEnd), to);
    for (int i = 0; i < rest.count(); i++) {
      if (!visitor.visit(rest.offset(i), rest.value(i))) {
        return false;
      }
    }
    return true;
  }

  private Chunk chunk(Page leaf, int index) {
    if (!leaf.isReference(index)) {
      return new Chunk(null, ChunkPatches.decode(leaf.value(index), chunkBytes));
    }
    Overflow.Reference page = leaf.reference(index);
    if (page.bytes() > chunkBytes) {
      throw CommandError.unreadableData();
    }
    return new Chunk(page.withTail(ByteString.EMPTY), ChunkPatches.decode(page.tail(), chunkBytes));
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
    Chunk old = path.found ? chunk(path.leaf(), path.index()) : new Chunk(null, ChunkPatches.NONE);
    ChunkPatches patches = old.patches.with(start, piece);
    if (patches != null && old.page != null) {
      tree.putReference(path, key, old.page.withTail(patches.encoded()));
    } else if (patches != null) {
      if (path.found) {
        store.limits.chargePageMemory(-Tree.entryHeapBytes(key, old.patches.encoded().size()));
      }
      tree.put(path, key, patches.encoded());
    } else if (start == 0 && old.end() <= piece.size()) {
      store.overflow().release(path.leaf(), path.index(), path.index() + (path.found ? 1 : 0));
      tree.putReference(path, key, store.overflow().write(piece, chunkBytes, 0));
    } else {
      tree.putReference(path, key, merge(old, start, piece));
    }
  }

  /** Writes a chunk's patches and then a piece into its page. */
  private Overflow.Reference merge(Chunk chunk, int start, ByteString piece) {
    Overflow overflow = store.overflow();
    Overflow.Reference old = chunk.page;
    ByteString before = old == null ? ByteString.EMPTY : overflow.read(old);
    byte[] bytes = new byte[Math.max(chunk.end(), start + piece.size())];
    before.copyTo(bytes, 0);
    chunk.patches.applyTo(bytes, 0);
    piece.copyTo(bytes, start);
    ByteString after = UnsafeByteOperations.unsafeWrap(bytes);
    // A chunk that this command has changed before is counted already.
    boolean isCounted = old != null && overflow.isChanged(old.first());
    store.limits.chargePageMemory(bytes.length - (isCounted ? before.size() : 0));
    return old == null ? overflow.write(after, chunkBytes, 0) : overflow.rewrite(old, after);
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
