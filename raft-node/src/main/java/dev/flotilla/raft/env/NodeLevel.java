package dev.flotilla.raft.env;

import dev.flotilla.proto.level.Levels;
import java.io.IOException;
import java.util.function.BooleanSupplier;

/**
 * How far an upgrade has come on a running node. Both numbers are durable and only rise.
 *
 * <p>The <b>format</b> of the folder rises first: from then on no earlier release opens it. The
 * <b>level</b> rises when the whole cluster has: from then on the node refuses peers of an earlier
 * release.
 *
 * <p>The <b>generation</b> is a random number that each restore draws, and 0 in a cluster that was
 * never restored. Nodes of different generations refuse each other. Thread-safe.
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

  /** The numbers in a folder's identity file. Raise them only after the node has recovered. */
  public static NodeLevel of(Disk disk, NodeIdentityFile file) {
    NodeIdentity owner = file.identity();
    return new NodeLevel(
        file.format(),
        file.level(),
        file.generation(),
        // Read again, because recovery has changed the file since.
        change ->
            change.apply(
                NodeIdentityFile.find(disk, owner.clusterId(), owner.node())
                    .orElseThrow(() -> new NodeIdentityException("IDENTITY is gone"))));
  }

  /** For a node whose cluster records no level. It accepts peers of release 0.1. */
  public static NodeLevel inMemory() {
    return new NodeLevel(Levels.V0_1, Levels.V0_1, 0, _ -> {});
  }

  public long generation() {
    return generation;
  }

  /** Lets the node join another generation while it has no data. */
  public void joinGenerationsWhile(BooleanSupplier nodeIsEmpty) {
    isEmpty = nodeIsEmpty;
  }

  /** Records a restore's generation if the node has no data. Returns whether the node is of it. */
  public synchronized boolean joinGeneration(long wanted) throws IOException {
    if (wanted != generation && wanted != 0 && isEmpty.getAsBoolean()) {
      store.save(file -> file.join(wanted));
      format = Math.max(format, Levels.V0_3);
      generation = wanted;
    }
    return wanted == generation;
  }

  public int format() {
    return format;
  }

  public int level() {
    return level;
  }

  /** Closes the way back to releases that do not know this format. */
  public void raiseFormat(int wanted) throws IOException {
    raise(wanted, level);
  }

  /** Records that the cluster has reached a level. The format rises with it. */
  public void raiseLevel(int reached) throws IOException {
    if (reached > level) {
      raise(reached, reached);
    }
  }

  private synchronized void raise(int wantedFormat, int wantedLevel) throws IOException {
    if (wantedFormat > Levels.NEWEST) {
      throw new IllegalArgumentException(
          "this version knows levels up to " + Levels.NEWEST + ", not " + wantedFormat);
    }
    int newFormat = Math.max(format, wantedFormat);
    int newLevel = Math.max(level, wantedLevel);
    if (newFormat != format || newLevel != level) {
      store.save(file -> file.raise(newFormat, newLevel));
      format = newFormat;
      level = newLevel;
    }
  }
}
