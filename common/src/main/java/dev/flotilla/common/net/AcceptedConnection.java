package dev.flotilla.common.net;

import io.netty.channel.Channel;
import java.net.InetAddress;

/** A connection in an {@link AcceptQueue}, from which nothing has been read. */
interface AcceptedConnection {
  /** The result of {@link #closedAfterNanos} while the client is not known to have closed. */
  long OPEN = -1;

  /** Its result after a reset, whose time the kernel does not record. Jedis closes that way. */
  long RESET = -2;

  InetAddress address();

  /** Returns how long after its last byte the client has closed the connection. */
  long closedAfterNanos();

  /** Returns a channel that is not registered with an event loop yet, and now owns the socket. */
  Channel toChannel();

  void close();
}
