package dev.flotilla.common.net;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/** Detects connections from this machine. */
public final class LocalCaller {
  private LocalCaller() {}

  /** Whether the remote end has a loopback address, or the same address as the local end. */
  public static boolean isLocal(@Nullable SocketAddress remote, @Nullable SocketAddress local) {
    InetAddress caller = address(remote);
    return caller != null && (caller.isLoopbackAddress() || caller.equals(address(local)));
  }

  private static @Nullable InetAddress address(@Nullable SocketAddress end) {
    if (!(end instanceof InetSocketAddress socket) || socket.getAddress() == null) {
      return null;
    }
    try {
      // Converts an IPv4-mapped address such as ::ffff:127.0.0.1 to IPv4.
      return InetAddress.getByAddress(socket.getAddress().getAddress());
    } catch (UnknownHostException impossible) {
      return null;
    }
  }
}
