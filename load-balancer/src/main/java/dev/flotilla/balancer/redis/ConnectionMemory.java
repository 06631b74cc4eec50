package dev.flotilla.balancer.redis;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Keeps what a connection holds in the gate, and beyond it, in line with what it uses. */
final class ConnectionMemory {
  private final GateShare share;
  private final SpareMemory spare;
  private final LongSupplier commandBytes;
  private final LongSupplier otherBytes;
  private final BooleanSupplier spared;
  private final Runnable eviction;
  private long overdraftBytes;

  /**
   * @param commandBytes of the commands that are arriving or running
   * @param otherBytes of all else that it keeps
   * @param spared whether others are closed first; any thread may ask
   * @param eviction closes the connection
   */
  ConnectionMemory(
      GateShare share,
      SpareMemory spare,
      LongSupplier commandBytes,
      LongSupplier otherBytes,
      BooleanSupplier spared,
      Runnable eviction) {
    this.share = share;
    this.spare = spare;
    this.commandBytes = commandBytes;
    this.otherBytes = otherBytes;
    this.spared = spared;
    this.eviction = eviction;
  }

  long usedBytes() {
    return commandBytes.getAsLong() + otherBytes.getAsLong();
  }

  /** Commands count twice: one that is arriving grows, and one that is running is forwarded. */
  boolean tryHold() {
    return share.tryHold(2 * commandBytes.getAsLong() + otherBytes.getAsLong());
  }

  /**
   * Whether it may finish one command without the gate.
   *
   * @param inTurn whether all connections that have waited longer have just had their chance
   */
  boolean mayBorrow(boolean inTurn) {
    return inTurn ? spare.tryBorrow(this) : spare.isBorrower(this);
  }

  /** Whether {@link #settle} would close nobody. */
  boolean fits() {
    return tryHold() || spare.hasRoom(usedBytes() - share.heldBytes() - overdraftBytes);
  }

  boolean isOverdrawn() {
    return overdraftBytes > 0;
  }

  /** This may close the connection, or others. */
  void settle() {
    long overdraft = 0;
    if (tryHold()) {
      spare.stopBorrowing(this);
    } else {
      overdraft = Math.max(0, usedBytes() - share.heldBytes());
    }
    if (overdraft != overdraftBytes) {
      overdraftBytes = overdraft;
      spare.setOverdraft(this, overdraft);
    }
  }

  boolean isSpared() {
    return spared.getAsBoolean();
  }

  void evict() {
    eviction.run();
  }

  void close() {
    spare.stopBorrowing(this);
    spare.setOverdraft(this, 0);
    share.close();
  }
}
