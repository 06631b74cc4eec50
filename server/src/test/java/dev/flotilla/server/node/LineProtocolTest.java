package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What {@code echo 'SET user:100 value' | nc localhost 8081} prints. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
@Tag("slow")
class LineProtocolTest {
  private static final List<NodeInstance> NODES = new ArrayList<>();
  private static final List<NodeResources> RESOURCES = new ArrayList<>();
  @TempDir private static Path temp;
  private static int leaderPort;

  /** The only voter of its group stays the leader, however busy the machine is. */
  @BeforeAll
  static void start() throws IOException {
    leaderPort = startGroup(1).getFirst();
    await().atMost(60, TimeUnit.SECONDS).until(() -> say(leaderPort, "GET a\n").contains("value"));
  }

  /** Returns the HTTP ports of the nodes. */
  private static List<Integer> startGroup(int nodes) throws IOException {
    int base = FreePorts.base();
    String peers =
        IntStream.range(0, nodes)
            .mapToObj(id -> "{\"id\":%d,\"address\":\"127.0.0.1:%d\"}".formatted(id, base + 1 + id))
            .collect(Collectors.joining(","));
    ClusterConfig config =
        ClusterYaml.parse(
            "config.json",
            "{\"peers\":[" + peers + "]}",
            Files.createDirectory(temp.resolve("group-of-" + nodes)),
            Overrides.none());
    NodeResources resources = NodeResources.create(config, config.nodes());
    RESOURCES.add(resources);
    for (ClusterConfig.Node node : config.nodes()) {
      NODES.add(
          new NodeInstance(
              config,
              node,
              resources,
              false,
              (_, _, failure) -> {
                throw new AssertionError(failure);
              }));
    }
    return config.nodes().stream().map(node -> node.http().listen().port()).toList();
  }

  @AfterAll
  static void stop() throws IOException {
    for (NodeInstance node : NODES) {
      node.shutdown(0);
    }
    NODES.clear();
    for (NodeResources resources : RESOURCES) {
      resources.close();
    }
    RESOURCES.clear();
  }

  private static String say(int port, String text) {
    return say(port, text.getBytes(StandardCharsets.UTF_8));
  }

  /** Sends the bytes, and returns everything received until the node closes the connection. */
  private static String say(int port, byte[] bytes) {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      socket.getOutputStream().write(bytes);
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void theLeaderExecutesCommands() {
    assertThat(say(leaderPort, "SET user:100 value\n")).isEqualTo("{\"status\":\"OK\"}\n");
    assertThat(say(leaderPort, "GET user:100\r\n")).isEqualTo("{\"value\":\"value\"}\n");
    assertThat(say(leaderPort, "DELETE user:100\n")).isEqualTo("{\"status\":\"OK\"}\n");
    assertThat(say(leaderPort, "GET user:100\n")).isEqualTo("{\"value\":null}\n");
    assertThat(say(leaderPort, "DELETE user:100\n")).isEqualTo("{\"status\":\"OK\"}\n");
  }

  @Test
  void aValueIsTheRestOfTheLine() {
    for (String value : List.of("two words ", "", "HTTP/1.1", "\"quoted\" \\ \u00fc \u0001")) {
      say(leaderPort, "SET rest " + value + "\n");
      assertThat(say(leaderPort, "get rest\n"))
          .isEqualTo("{\"value\":\"%s\"}\n".formatted(json(value)));
    }
  }

  private static String json(String value) {
    return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\u0001", "\\u0001");
  }

  @Test
  void aFollowerNamesThePortOfTheLeader() throws IOException {
    List<Integer> ports = startGroup(3);
    await()
        .atMost(60, TimeUnit.SECONDS)
        .untilAsserted(() -> {
          List<String> answers = ports.stream().map(port -> say(port, "SET a b\n")).toList();
          String done = "{\"status\":\"OK\"}\n";
          assertThat(answers).contains(done);
          int leader = ports.get(answers.indexOf(done));
          String hint = "{\"error\":\"NOT_LEADER\",\"leader_hint\":\"127.0.0.1:" + leader + "\"}\n";
          assertThat(answers).containsExactlyInAnyOrder(done, hint, hint);
        });
  }

  @Test
  void theLastLineNeedsNoEnd() throws IOException {
    try (Socket socket = new Socket("127.0.0.1", leaderPort)) {
      socket.getOutputStream().write("GET nothing".getBytes(StandardCharsets.UTF_8));
      socket.shutdownOutput();
      assertThat(socket.getInputStream().readAllBytes()).asString().isEqualTo("{\"value\":null}\n");
    }
  }

  @Test
  void otherLinesAreExplained() {
    for (String line :
        List.of("", "SET a", "GET", "GET a b", "GET ", "PING", "DELETE a b", " GET a")) {
      assertThat(say(leaderPort, line + "\n"))
          .as(line)
          .startsWith("{\"error\":\"BAD_REQUEST\",\"outcome\":\"not_applied\",");
    }
    assertThat(say(leaderPort, new byte[] {'G', 'E', 'T', ' ', (byte) 0xff, '\n'}))
        .contains("BAD_REQUEST", "UTF-8");
    assertThat(say(leaderPort, "GET " + "k".repeat(5_000) + "\n")).contains("TOO_LARGE");
    assertThat(say(leaderPort, "SET k " + "v".repeat(ValueLimits.MAX_BYTES + 1) + "\n"))
        .contains("TOO_LARGE");
    assertThat(say(leaderPort, "SET k " + "v".repeat(8 << 20) + "\n"))
        .contains("TOO_LARGE", "longer than any command");
    String largest = "v".repeat(1 << 20);
    assertThat(say(leaderPort, "SET k " + largest + "\n")).isEqualTo("{\"status\":\"OK\"}\n");
    assertThat(say(leaderPort, "GET k\n")).isEqualTo("{\"value\":\"" + largest + "\"}\n");
  }

  @Test
  void aLargeValueNeedsRoomAndASmallOneDoesNot() throws IOException {
    say(leaderPort, "SET large " + "v".repeat(100_000) + "\n");
    say(leaderPort, "SET small v\n");
    List<Socket> unfinished = new ArrayList<>();
    try {
      // The node reads these sockets asynchronously, and may reject one that races with the GET. So
      // keep opening more until they hold all large buffers.
      await()
          .atMost(60, TimeUnit.SECONDS)
          .pollInSameThread()
          .untilAsserted(() -> {
            for (int i = 0; i < HttpPort.MAX_LARGE_BUFFERS; i++) {
              unfinished.add(new Socket("127.0.0.1", leaderPort));
              unfinished
                  .getLast()
                  .getOutputStream()
                  .write("x".repeat(100_000).getBytes(StandardCharsets.UTF_8));
            }
            assertThat(say(leaderPort, "GET large\n")).contains("OVERLOADED", "not_applied");
          });
      assertThat(say(leaderPort, "GET small\n")).isEqualTo("{\"value\":\"v\"}\n");
    } finally {
      for (Socket each : unfinished) {
        each.close();
      }
    }
    await()
        .atMost(60, TimeUnit.SECONDS)
        .until(() -> say(leaderPort, "GET large\n").contains("vvv"));
  }

  @Test
  void thePortSpeaksHttpToo() {
    assertThat(say(leaderPort, "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n"))
        .startsWith("HTTP/1.1 200 OK\r\n");
  }
}
