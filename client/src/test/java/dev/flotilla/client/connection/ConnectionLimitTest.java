package dev.flotilla.client.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.common.net.Network;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

final class ConnectionLimitTest {
  private static final int MOST = 3;

  private final Network network = new Network(1, MOST, 1 << 20);
  private final List<AutoCloseable> opened = new ArrayList<>();

  @AfterEach
  void closeEverything() throws Exception {
    for (AutoCloseable each : opened.reversed()) {
      each.close();
    }
    network.close();
  }

  private int server() throws IOException {
    ScriptedNode node = new ScriptedNode(network, 0, ScriptedNode.Exchange::answerAll);
    opened.add(node);
    return node.port();
  }

  private Socket openSocket(int port) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    opened.add(socket);
    return socket;
  }

  /** A server sends its settings on an accepted connection, and closes a refused one. */
  private static boolean isTaken(Socket socket) throws IOException {
    return socket.getInputStream().read() >= 0;
  }

  @Test
  void connectionsBeyondTheLimitAreClosedWhicheverServerTheyCameTo() throws IOException {
    int first = server();
    int second = server();
    assertThat(isTaken(openSocket(first))).isTrue();
    assertThat(isTaken(openSocket(second))).isTrue();
    assertThat(isTaken(openSocket(first))).isTrue();
    assertThat(isTaken(openSocket(second))).isFalse();
    assertThat(network.refusedConnections()).isEqualTo(1);
  }

  @Test
  @EnabledOnOs(OS.LINUX) // other systems have only one loopback address
  void oneAddressLeavesRoomForOthers() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    Network larger = new Network(1, 8, 1 << 20);
    ScriptedNode node = new ScriptedNode(larger, 0, ScriptedNode.Exchange::answerAll);
    opened.addAll(List.of(larger, node));
    for (int i = 0; i < 8; i++) {
      assertThat(isTaken(openSocket(node.port()))).isEqualTo(i < 6);
    }
    try (Socket other = new Socket(loopback, node.port(), InetAddress.ofLiteral("127.0.0.2"), 0)) {
      assertThat(isTaken(other)).isTrue();
    }
  }

  @Test
  void closingAConnectionAdmitsANewOne() throws IOException {
    int port = server();
    Socket leaving = openSocket(port);
    assertThat(isTaken(leaving)).isTrue();
    for (int i = 1; i < MOST; i++) {
      assertThat(isTaken(openSocket(port))).isTrue();
    }
    assertThat(isTaken(openSocket(port))).isFalse();
    leaving.close();
    await().until(() -> isTaken(openSocket(port)));
  }
}
