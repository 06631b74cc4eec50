package dev.flotilla.raft.node;

import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;

/**
 * The marker file {@value #NAME} in a node's folder. It exists from the bootstrap request until the
 * first replicas are created. It is lost with the disk, so it cannot bootstrap a group twice.
 */
public final class BootstrapMarker {
  private static final String NAME = "BOOTSTRAP";

  private BootstrapMarker() {}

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
