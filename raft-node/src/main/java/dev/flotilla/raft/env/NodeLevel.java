package dev.flotilla.raft.env;

import dev.flotilla.common.level.Levels;
import java.io.IOException;
import java.util.function.BooleanSupplier;

/**
 * The version state of a running node during rolling upgrades and restores. Thread-safe.
 *
 * <p>An upgrade first raises the <b>format</b> of the data directory, after which no earlier
 * release can open it. The <b>feature level</b> rises once the whole cluster is upgraded, after
 * which the node refuses peers of an earlier release. Both numbers are durable and never decrease.
 *
 * <p>The <b>generation</b> is a random number chosen by each restore from a backup, or 0 in a
 * cluster that was never restored. Nodes of different generations refuse each other.
 */
public final class NodeLevel {
  private interface Change {
    void apply(NodeIdentityFile file) throws IOException;
  }

  @FunctionalInterface
  private interface Store {
    void save(Change change) throws IOException;
  }

  private final Store store;
  private volatile int format;
  private volatile int level;
  private volatile long generation;
  private volatile BooleanSupplier isEmpty = () -> false;

  private NodeLevel(int format, int level, long generation, Store store) {
    this.format = format;
    this.level = level;
    this.generation = generation;
    this.store = store;
  }

  /**
   * Returns an instance backed by the directory's identity file, which stores all three values. The
   * values may be raised only after the node has recovered its log at startup.
   */
  public static NodeLevel of(Disk disk, NodeIdentityFile file) {
    NodeIdentity owner = file.identity();
    return new NodeLevel(
        file.format(),
        file.level(),
        file.generation(),
        // Read the file again, because the node's startup may have changed it meanwhile.
        change ->
            change.apply(
                NodeIdentityFile.find(disk, owner.clusterId(), owner.node())
                    .orElseThrow(() -> new NodeIdentityException("IDENTITY is gone"))));
  }

  /** Returns an instance at the minimum level that stores nothing. */
  public static NodeLevel inMemory() {
    return new NodeLevel(Levels.MINIMUM, Levels.MINIMUM, 0, _ -> {});
  }

  public long generation() {
    return generation;
  }

  /** Lets the node join another generation while it has no data. */
  public void allowGenerationChangeWhile(BooleanSupplier nodeIsEmpty) {
    isEmpty = nodeIsEmpty;
  }

  /** Records a generation if the node has no data. Returns whether the node now belongs to it. */
  public synchronized boolean joinGeneration(long requested) throws IOException {
    if (requested != generation && requested != 0 && isEmpty.getAsBoolean()) {
      store.save(file -> file.setGeneration(requested));
      generation = requested;
    }
    return requested == generation;
  }

  public int format() {
    return format;
  }

  public int level() {
    return level;
  }

  /** Raises the format, which prevents a downgrade to releases that do not support it. */
  public void raiseFormat(int requested) throws IOException {
    raise(requested, level);
  }

  /** Records that the cluster has reached a feature level. The format rises with it. */
  public void raiseLevel(int reached) throws IOException {
    if (reached > level) {
      raise(reached, reached);
    }
  }

  private synchronized void raise(int minFormat, int minLevel) throws IOException {
    if (minFormat > Levels.NEWEST) {
      throw new IllegalArgumentException(
          "this version knows levels up to " + Levels.NEWEST + ", not " + minFormat);
    }
    int newFormat = Math.max(format, minFormat);
    int newLevel = Math.max(level, minLevel);
    if (newFormat != format || newLevel != level) {
      store.save(file -> file.raise(newFormat, newLevel));
      format = newFormat;
      level = newLevel;
    }
  }
}
