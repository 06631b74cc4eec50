package dev.flotilla.balancer.admission;

import dev.flotilla.memory.Account;
import dev.flotilla.memory.Holdings;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.MemoryPool.Evictable;
import dev.flotilla.memory.MemoryPool.Reservation;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;

/**
 * The memory of one connection beside its large requests: its objects, its small requests and
 * replies, and the output that its socket has not accepted. Confined to its event loop.
 */
public final class ConnectionBuffers {
  /** The estimated heap of an idle connection of HTTP/1.1 or Redis. */
  public static final int IDLE_BYTES = 4 << 10;

  /** The unit in which buffers are counted. */
  private static final int STEP_BYTES = 4 << 10;

  /** So many idle connections are part of {@link dev.flotilla.memory.MemoryPlan#FIXED_BYTES}. */
  private static final int FREE_CONNECTIONS = 256;

  private static final int MIN_WRITE_BYTES = 1 << 10;
  private static final int MAX_WRITE_BYTES = 64 << 10;

  private final AdmissionControl admission;
  private final int idleBytes;
  private final Reservation heap;
  private final Reservation socket;

  /** Counts a new connection until its holdings close. */
  public ConnectionBuffers(
      AdmissionControl admission,
      Holdings holdings,
      Channel channel,
      int idleBytes,
      Evictable connection) {
    this.admission = admission;
    MemoryPool pool = admission.memory;
    String address =
        channel.remoteAddress() instanceof InetSocketAddress remote
            ? remote.getAddress().getHostAddress()
            : null;
    this.idleBytes = admission.connections.incrementAndGet() > FREE_CONNECTIONS ? idleBytes : 0;
    holdings.onClose(admission.connections::decrementAndGet);
    this.heap = holdings.add(pool.open(Account.CONNECTIONS, address).evictWith(connection));
    this.socket = holdings.add(pool.open(Account.SOCKETS));
    setHeapBytes(0);
  }

  public void setHeapBytes(long bytes) {
    heap.resize(idleBytes + (bytes & -STEP_BYTES));
  }

  /**
   * Returns the size of the next write. A write that the socket does not accept stays in direct
   * memory, so writes get smaller as more of them wait.
   */
  public int writeBytes() {
    long freeBytes = admission.memory.freeBytes(Account.SOCKETS);
    return Math.clamp(freeBytes / 64, MIN_WRITE_BYTES, MAX_WRITE_BYTES);
  }

  /** Sets the size of the write that the socket has not accepted yet. */
  public void setBlockedBytes(int bytes) {
    socket.resize(bytes);
  }
}
