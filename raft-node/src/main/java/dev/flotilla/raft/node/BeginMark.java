package dev.flotilla.raft.node;

import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;

/**
 * The file {@value #NAME} in a node's folder. It exists from when the node was told that its groups
 * are new until it has created their first replicas. A lost disk takes the mark with it, so the
 * mark can never begin a group twice.
 */
public final class BeginMark {
  private static final String NAME = "BEGIN";

  private BeginMark() {}

  /** Durable on return. */
  static void set(Disk disk) throws IOException {
    DiskFiles.createMarker(disk, NAME);
  }

  public static boolean isSet(Disk disk) throws IOException {
    return disk.exists(NAME);
  }

  /** Durable on return. */
  public static void clear(Disk disk) throws IOException {
    disk.delete(NAME);
    disk.syncDirectory("");
  }
}
