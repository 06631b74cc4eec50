package dev.flotilla.kv.engine;

import java.util.function.BiConsumer;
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
   * Visits entries from a key (inclusive) on, until the visitor returns false. The visitor must not
   * write to the engine.
   */
  void scan(byte[] from, Visitor visitor);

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
  }
}
