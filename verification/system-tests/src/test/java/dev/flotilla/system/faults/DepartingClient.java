package dev.flotilla.system.faults;

import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.common.net.Network;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** A client whose one connection to a local node passes through a proxy that can end it. */
final class DepartingClient implements AutoCloseable {
  enum Departure {
    CLOSE,
    RESET,
    HALF_CLOSE,
    SILENCE
  }

  final NodeClient client;
  private final ServerSocket proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  private final Socket toNode;
  private volatile boolean reads = true;
  private volatile boolean sends = true;

  DepartingClient(int nodePort, String clusterId, Network network) throws IOException {
    toNode = new Socket(InetAddress.getLoopbackAddress(), nodePort);
    Thread.startVirtualThread(() -> {
      try (proxy) {
        Socket fromClient = proxy.accept();
        Thread.startVirtualThread(() -> copy(toNode, fromClient));
        Thread.startVirtualThread(() -> copy(fromClient, toNode));
      } catch (IOException _) {
        // The test has ended.
      }
    });
    String address = "127.0.0.1:" + proxy.getLocalPort();
    client = new NodeClient(address, NodeClient.Options.of(clusterId), network);
  }

  private void copy(Socket from, Socket to) {
    byte[] buffer = new byte[8 << 10];
    try {
      for (int length; (length = from.getInputStream().read(buffer)) > 0; ) {
        if (!(to.equals(toNode) ? sends : reads)) {
          return;
        }
        to.getOutputStream().write(buffer, 0, length);
      }
    } catch (IOException _) {
      // One side has left.
    }
  }

  void stopReading() {
    reads = false;
  }

  void leave(Departure departure) throws IOException {
    sends = false;
    switch (departure) {
      case CLOSE -> toNode.close();
      case RESET -> {
        toNode.setSoLinger(true, 0);
        toNode.close();
      }
      case HALF_CLOSE -> toNode.shutdownOutput();
      case SILENCE -> {}
    }
  }

  @Override
  public void close() throws IOException {
    client.close();
    toNode.close();
    proxy.close();
  }
}
