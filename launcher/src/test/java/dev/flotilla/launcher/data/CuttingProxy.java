package dev.flotilla.launcher.data;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicLong;

/** Forwards a number of bytes to and from a port of loopback, and then closes every connection. */
final class CuttingProxy implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final AtomicLong bytesLeft;
  private final Runnable onCut;

  CuttingProxy(int port, long bytes, Runnable onCut) throws IOException {
    this.bytesLeft = new AtomicLong(bytes);
    this.onCut = onCut;
    Thread.startVirtualThread(() -> {
      try {
        while (true) {
          Socket client = listener.accept();
          Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
          Thread.startVirtualThread(() -> forward(client, server));
          Thread.startVirtualThread(() -> forward(server, client));
        }
      } catch (IOException e) {
        // The listener was closed.
      }
    });
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  private void forward(Socket from, Socket to) {
    byte[] buffer = new byte[1 << 16];
    try (from;
        to) {
      to.setTcpNoDelay(true);
      for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
        long allowed = bytesLeft.getAndAdd(-count);
        to.getOutputStream().write(buffer, 0, Math.clamp(allowed, 0, count));
        if (allowed < count) {
          close();
          onCut.run();
          return;
        }
      }
    } catch (IOException e) {
      // One side has left.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
