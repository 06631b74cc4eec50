package dev.flotilla.kv.engine;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An ordered store of byte strings; keys are compared as unsigned bytes. Not thread-safe.
 *
 * <p>Writes are atomic but not durable. After a crash the store is in the state after some {@link
 * #write}, at or after the last {@link #flush}, and never contains part of a write (H36). The
 * caller replays lost writes.
 *
 * <p>Every method throws {@link EngineException} when the disk fails; the engine is unusable
 * afterwards. When the disk is only full, a write or an install throws {@link
 * dev.flotilla.raft.fsm.NoSpaceException}: nothing has changed, and reads still work. Neither side
 * changes arrays that were passed or returned.
 */
public interface KvEngine extends AutoCloseable {
  /** Stands for the value of a key that is deleted or known to be absent. Reads never return it. */
  byte[] ABSENT = new byte[0];

  /** Compares by identity, because a value may be empty. */
  @SuppressWarnings("ReferenceEquality")
  static boolean isAbsent(byte[] value) {
    return value == ABSENT;
  }

  /** Receives entries in the order of their keys. */
  @FunctionalInterface
  interface Visitor {
    /** Returns whether to continue. */
    boolean visit(byte[] key, byte[] value);
  }

  /** Null when absent. */
  byte @Nullable [] get(byte[] key);

  /**
   * Reads many keys at once. A key that is not passed to {@code found} may still be there: the
   * engine may stop at a limit of bytes, and leaves it to {@link #get} to report damage.
   */
  default void getSome(List<byte[]> keys, BiConsumer<byte[], byte[]> found) {
    for (byte[] key : keys) {
      byte[] value = get(key);
      if (value != null) {
        found.accept(key, value);
      }
    }
  }

  /**
   * A hint that these keys are about to be read, before the next write. It changes no result.
   *
   * @param keys called only if the hint is likely to help
   */
  default void willRead(Supplier<List<byte[]>> keys) {}

  /**
   * Visits the entries in {@code [from, to)}, until the visitor returns false. The visitor must not
   * write to the engine.
   *
   * <p>Give the closest bound that is known: to find the next entry, a scan passes all deletion
   * markers up to the bound.
   *
   * @param to null = no bound
   */
  void scan(byte[] from, byte @Nullable [] to, Visitor visitor);

  /** Visits entries from a key (inclusive) on, until the visitor returns false. */
  default void scan(byte[] from, Visitor visitor) {
    scan(from, null, visitor);
  }

  /**
   * Runs a series of scans, which cost less if each begins after the one before. It changes no
   * result. The series must not write, nor start another.
   */
  default void scanSeries(Runnable scans) {
    scans.run();
  }

  /** How many deletion markers scans have passed so far. A visitor may ask. */
  default long skippedMarkers() {
    return 0;
  }

  /**
   * Tells the engine that earlier writes have deleted records of about this size, or made them
   * smaller. A delete alone does not show how much space a compaction would give back.
   */
  default void freed(long bytes) {}

  /** Starts to give back the disk space of all deleted and replaced records. */
  default void reclaimSpace() {}

  /** May be called from any thread. */
  default Usage usage() {
    return new Usage(0, false, 0, Traffic.NONE);
  }

  /**
   * @param diskBytes size of the engine's tables
   * @param reclaiming whether the work of {@link #reclaimSpace} is unfinished
   * @param readSteps records and deletion markers that reads have passed since the start
   */
  record Usage(long diskBytes, boolean reclaiming, long readSteps, Traffic traffic) {}

  /**
   * What writes have cost since the content was opened or installed.
   *
   * @param receivedBytes of the records that were written to the store on disk
   * @param writtenBytes of the tables that flushes and compactions have made of them. The ratio of
   *     the two is the write amplification
   * @param stalls writes that had to wait for a flush or a compaction
   */
  record Traffic(long receivedBytes, long writtenBytes, long stalls) {
    static final Traffic NONE = new Traffic(0, 0, 0);
  }

  /** Applies all operations atomically. */
  void write(KvWrites writes);

  /** Returns when all writes so far are durable. */
  void flush();

  /**
   * Makes all writes so far durable, if possible without blocking.
   *
   * @param durable called by any thread when they are durable; not called when the disk is full
   */
  default void flushAsync(Runnable durable) {
    flush();
    durable.run();
  }

  /**
   * Writes the current content into an existing, empty folder. On return the files and their names
   * are durable. There are no subfolders.
   *
   * @param directory a path on the node's disk
   */
  void checkpoint(String directory);

  /**
   * Replaces the whole content by a checkpoint, durably. The checkpoint's files are kept; other
   * files in the folder are ignored. After a crash the store has the old or the new content, and
   * the call can be repeated.
   *
   * @throws EngineException also when the checkpoint is damaged; the old content is kept
   */
  void install(String directory);

  /**
   * Releases memory and files without a flush, so that the next start sees the same as after a
   * crash.
   */
  @Override
  void close();

  /** Operations that take effect together, in order. */
  interface KvWrites {

    boolean isEmpty();

    /**
     * Passes keys and values to the sink in order; {@link KvEngine#ABSENT} deletes its key. May be
     * called repeatedly, with the same result.
     */
    void replay(BiConsumer<byte[], byte[]> sink);

    /** The size of the records that are known to replace no other, and so make no garbage. */
    default long newBytes() {
      return 0;
    }

    /**
     * Whether the engine lacks this key, and a later write will probably delete it soon.
     *
     * @param key the very array that {@link #replay} has passed
     */
    default boolean isShortLived(byte[] key) {
      return false;
    }
  }
}
