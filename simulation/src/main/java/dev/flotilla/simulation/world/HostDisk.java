package dev.flotilla.simulation.world;

import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.env.SimulatedDisk.Operation;
import java.io.IOException;

/**
 * Injects faults into a simulated host's disk operations. Faults are suspended while an invariant
 * check reads the disk.
 */
public final class HostDisk implements SimulatedDisk.Faults {
  /**
   * Signals a power loss in the middle of a disk operation. Extends {@link Error} so that the node
   * does not catch it.
   */
  static final class PowerCut extends Error {
    private static final long serialVersionUID = 1L;

    PowerCut() {
      super("power cut", null, false, false);
    }
  }

  /**
   * Caps the total fsync delay of one loop iteration or node start. Each is a single simulation
   * event, so its delay cannot be shortened when the fault ends.
   */
  private static final long MAX_WAIT_NANOS = 10_000_000_000L;

  private final Host host;
  private long syncNanos;
  private int operationsToPowerCut;
  private int syncsToFailure;
  private int readsToFailure;
  private boolean suspended;

  HostDisk(Host host) {
    this.host = host;
  }

  public void setSyncNanos(long nanos) {
    syncNanos = nanos;
  }

  public long syncNanos() {
    return syncNanos;
  }

  public boolean isSlow() {
    return syncNanos > 0;
  }

  /** Cuts the power before the Nth write, sync, rename or delete from now, or never if N is 0. */
  public void cutPowerAfter(int operations) {
    operationsToPowerCut = operations;
  }

  public void failSyncAfter(int syncs) {
    syncsToFailure = syncs;
  }

  public void failReadAfter(int reads) {
    readsToFailure = reads;
  }

  void heal() {
    syncNanos = 0;
    operationsToPowerCut = 0;
    syncsToFailure = 0;
    readsToFailure = 0;
  }

  void setSuspended(boolean now) {
    suspended = now;
  }

  @Override
  public void before(Operation operation, String path) throws IOException {
    if (suspended) {
      return;
    }
    switch (operation) {
      case WRITE, TRUNCATE, RENAME, DELETE, SYNC_DIRECTORY, CREATE -> maybeCutPower();
      case SYNC -> {
        maybeCutPower();
        host.rollCalls.release();
        if (syncNanos > 0 && host.clock().diskDelayNanos() < MAX_WAIT_NANOS) {
          host.clock().waitInside(syncNanos);
        }
        if (syncsToFailure > 0 && --syncsToFailure == 0) {
          host.storageFailed();
          throw new IOException(path + ": input/output error on sync");
        }
      }
      case READ -> {
        if (readsToFailure > 0 && --readsToFailure == 0) {
          host.storageFailed();
          throw new IOException(path + ": input/output error on read");
        }
      }
      case OPEN, LIST, CREATE_DIRECTORY -> {}
    }
  }

  private void maybeCutPower() {
    if (operationsToPowerCut > 0 && --operationsToPowerCut == 0) {
      host.losePowerDuringIo();
      throw new PowerCut();
    }
  }
}
