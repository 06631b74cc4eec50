package dev.flotilla.raft.transport;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A TCP proxy on loopback. After forwarding {@code maxBytes}, a connection stalls but stays open.
 */
final class StallingProxy implements AutoCloseable {
  private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final Duration delay;
  private volatile boolean hasStalled;

  StallingProxy(int targetPort, long maxBytes) throws IOException {
    this(targetPort, maxBytes, Duration.ZERO);
  }

  /**
   * @param delay the delay before each chunk is forwarded
   */
  StallingProxy(int targetPort, long maxBytes, Duration delay) throws IOException {
    this.delay = delay;
    Thread.ofVirtual()
        .start(() -> {
          try {
            while (!server.isClosed()) {
              Socket from = server.accept();
              Socket to = new Socket(InetAddress.getLoopbackAddress(), targetPort);
              sockets.addAll(List.of(from, to));
              Thread.ofVirtual().start(() -> forward(from, to, maxBytes));
              Thread.ofVirtual().start(() -> forward(to, from, maxBytes));
            }
          } catch (IOException e) {
            // closed
          }
        });
  }

  private void forward(Socket from, Socket to, long maxBytes) {
    byte[] buffer = new byte[8_192];
    try {
      for (long total = 0; total < maxBytes; ) {
        int count = from.getInputStream().read(buffer);
        if (count < 0) {
          to.close();
          return;
        }
        Thread.sleep(delay);
        to.getOutputStream().write(buffer, 0, count);
        total += count;
      }
      hasStalled = true;
    } catch (IOException | InterruptedException e) {
      // closed
    }
  }

  int port() {
    return server.getLocalPort();
  }

  boolean hasStalled() {
    return hasStalled;
  }

  @Override
  public void close() throws IOException {
    server.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
