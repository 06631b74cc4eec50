package dev.flotilla.system.client;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Queue;

/** A TCP proxy to a local port that can drop responses. */
final class Relay implements AutoCloseable {
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();

  volatile boolean losesAnswers;

  /** Whether any response data has been dropped. */
  volatile boolean hasLost;

  private final ServerSocket server = new ServerSocket(0, 100, HERE);
  private final Queue<Socket> sockets = new ArrayDeque<>();

  Relay(int port) throws IOException {
    Thread.startVirtualThread(() -> accept(port));
  }

  String url() {
    return "http://127.0.0.1:" + server.getLocalPort();
  }

  private void accept(int port) {
    try {
      while (true) {
        Socket client = server.accept();
        add(client);
        Socket target = new Socket(HERE, port);
        add(target);
        Thread.startVirtualThread(() -> copy(client, target, false));
        Thread.startVirtualThread(() -> copy(target, client, true));
      }
    } catch (IOException closed) {
      cut();
    }
  }

  private void copy(Socket from, Socket to, boolean answers) {
    byte[] buffer = new byte[16 << 10];
    boolean broken = false;
    try (from;
        to) {
      to.setTcpNoDelay(true);
      for (int count; (count = from.getInputStream().read(buffer)) >= 0; ) {
        broken |= answers && losesAnswers;
        if (broken) {
          hasLost = true;
        } else {
          to.getOutputStream().write(buffer, 0, count);
        }
      }
    } catch (IOException cut) {
      // Both sockets are closed, which ends the other direction too.
    }
  }

  private synchronized void add(Socket socket) {
    sockets.add(socket);
  }

  /** Closes the open connections and stops dropping responses. */
  synchronized void cut() {
    for (Socket socket = sockets.poll(); socket != null; socket = sockets.poll()) {
      close(socket);
    }
    losesAnswers = false;
  }

  @Override
  public void close() {
    close(server);
    cut();
  }

  private static void close(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
