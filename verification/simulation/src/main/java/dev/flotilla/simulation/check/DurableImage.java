package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.env.NodeIdentity;
import dev.flotilla.raft.env.NodeIdentityFile;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.log.BackgroundWork;
import dev.flotilla.raft.log.GroupLog;
import dev.flotilla.raft.log.LogIdentity;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.log.WriteAheadLog;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A simulated node's WAL as it would be after an immediate power loss that discards all unsynced
 * data.
 */
final class DurableImage implements AutoCloseable {
  private final WriteAheadLog log;
  private final int node;

  DurableImage(Host host, WalOptions options) {
    node = host.id();
    SimulatedDisk image = host.disk().durableImage();
    try {
      NodeIdentity identity =
          NodeIdentityFile.openOrCreate(
                  image, World.CLUSTER, node, new SplittableRandom(0), List.of("wal"))
              .identity();
      log =
          WriteAheadLog.open(
              image,
              "wal",
              // The incarnation is the random id of the node's data directory.
              new LogIdentity(node, identity.incarnation()),
              options,
              BackgroundWork.INLINE);
    } catch (IOException e) {
      throw unreadable(node, e);
    }
  }

  HardState hardState(int group) {
    return log.group(group).map(GroupLog::hardState).orElse(HardState.INITIAL);
  }

  /**
   * Returns whether the group's log contains the entry, or its base (compaction point) covers it.
   */
  boolean contains(int group, long index, long term) {
    GroupLog stored = log.group(group).orElse(null);
    if (stored == null || index > stored.lastIndex()) {
      return false;
    }
    return index <= stored.base().index() || stored.read(index, index, 1).getFirst().term() == term;
  }

  @Override
  public void close() {
    try {
      log.close();
    } catch (IOException e) {
      throw unreadable(node, e);
    }
  }

  static Violation unreadable(int node, IOException cause) {
    return new Violation("what is durable can be read", "n" + node, cause);
  }
}
