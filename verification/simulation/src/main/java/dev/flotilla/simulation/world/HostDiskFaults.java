package dev.flotilla.simulation.world;

import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.env.SimulatedDisk.Operation;
import dev.flotilla.raft.env.StorageError;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Injects faults into a simulated host's disk operations. Faults are suspended while an invariant
 * check reads the disk.
 */
public final class HostDiskFaults implements SimulatedDisk.Faults {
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

  private static final long STALL_NANOS = 700_000_000L;

  private final Host host;
  private long syncNanos;
  private int operationsUntilPowerCut;
  private int syncsUntilFailure;
  private int readsUntilFailure;
  private @Nullable StorageError engineError;
  private boolean suspended;

  HostDiskFaults(Host host) {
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
    operationsUntilPowerCut = operations;
  }

  public void failSyncAfter(int syncs) {
    syncsUntilFailure = syncs;
  }

  public void failReadAfter(int reads) {
    readsUntilFailure = reads;
  }

  public void setEngineError(@Nullable StorageError error) {
    engineError = error;
  }

  /** Returns the error for a call of a storage engine, if any. A stall only delays the call. */
  public @Nullable StorageError beforeEngineCall() {
    if (suspended || !host.isInPass()) {
      return null;
    }
    if (engineError == StorageError.STALL) {
      if (host.clock().diskDelayNanos() < MAX_WAIT_NANOS) {
        host.clock().addDelay(STALL_NANOS);
      }
      return null;
    }
    if (engineError == StorageError.DISK_FAILURE) {
      host.recordStorageFailure();
    }
    return engineError;
  }

  void heal() {
    engineError = null;
    syncNanos = 0;
    operationsUntilPowerCut = 0;
    syncsUntilFailure = 0;
    readsUntilFailure = 0;
  }

  void setSuspended(boolean value) {
    suspended = value;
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
        // A real node answers roll calls (the balancers' quorum checks for cached reads) on other
        // threads while it waits for the disk. To imitate that, the simulator holds some roll calls
        // back, and delivers them here, in the middle of a sync.
        host.delayedRollCalls.release();
        if (syncNanos > 0 && host.clock().diskDelayNanos() < MAX_WAIT_NANOS) {
          host.clock().addDelay(syncNanos);
        }
        if (syncsUntilFailure > 0 && --syncsUntilFailure == 0) {
          host.recordStorageFailure();
          throw new IOException(path + ": input/output error on sync");
        }
      }
      case READ -> {
        if (readsUntilFailure > 0 && --readsUntilFailure == 0) {
          host.recordStorageFailure();
          throw new IOException(path + ": input/output error on read");
        }
      }
      case OPEN, LIST, CREATE_DIRECTORY -> {}
    }
  }

  private void maybeCutPower() {
    if (operationsUntilPowerCut > 0 && --operationsUntilPowerCut == 0) {
      host.losePowerDuringIo();
      throw new PowerCut();
    }
  }
}
