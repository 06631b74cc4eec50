package dev.flotilla.balancer.redis;

import dev.flotilla.net.Network;

/** Reserves a connection's memory with admission control, and tracks use beyond that. */
final class ConnectionMemory {
  /** The memory of the commands in the session's queue. */
  long unansweredBytes;

  private final RedisClient client;
  private final GateShare share;
  private final SpareMemory spare;
  private final CommandReader reader;
  private long overdraftBytes;

  ConnectionMemory(RedisClient client, GateShare share, SpareMemory spare, CommandReader reader) {
    this.client = client;
    this.share = share;
    this.spare = spare;
    this.reader = reader;
  }

  long usedBytes() {
    long input = reader.backlogBytes() + reader.commandBytes() + unansweredBytes;
    return input + client.session.keptBytes() + client.connection.unreadBytes();
  }

  /** Commands count twice: one that is arriving grows, and one that is running is forwarded. */
  boolean tryHold() {
    return share.tryHold(usedBytes() + reader.commandBytes() + unansweredBytes);
  }

  /**
   * Whether the connection may finish one command without a memory reservation.
   *
   * @param inTurn whether all connections that have waited longer have just been retried
   */
  boolean mayBorrow(boolean inTurn) {
    return inTurn ? spare.tryBorrow(this) : spare.isBorrower(this);
  }

  /** Whether {@link #settle} would close no connection. */
  boolean fits() {
    return tryHold() || spare.hasRoom(usedBytes() - share.heldBytes() - overdraftBytes);
  }

  boolean isOverdrawn() {
    return overdraftBytes > 0;
  }

  /** Adjusts the reservation to the current use. An excess may close this or other connections. */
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
    return client.noEvict;
  }

  void evict() {
    Network.execute(client.loop.eventLoop, () -> client.connection.close(CloseReason.OVERDRAFT));
  }

  void close() {
    spare.stopBorrowing(this);
    spare.setOverdraft(this, 0);
    share.close();
  }
}
