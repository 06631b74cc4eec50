package dev.flotilla.raft.node;

import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;

/**
 * The marker file {@value #NAME} in a node's data directory, which lets the bootstrap of a new
 * cluster survive a crash. The file exists from the bootstrap request until the first replicas are
 * created. A node that restarts and finds the marker finishes the bootstrap. A node that has lost
 * its disk finds none, and so does not create a second, empty copy of an existing group.
 */
public final class BootstrapMarker {
  private static final String NAME = "BOOTSTRAP";

  private BootstrapMarker() {}

  /** Creates the marker durably. */
  static void set(Disk disk) throws IOException {
    DiskFiles.createMarker(disk, NAME);
  }

  public static boolean isSet(Disk disk) throws IOException {
    return disk.exists(NAME);
  }

  /** Deletes the marker durably. */
  public static void clear(Disk disk) throws IOException {
    disk.delete(NAME);
    disk.syncDirectory("");
  }
}
