package dev.flotilla.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeChannels;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Changes a name's address as the restart of a pod does. Java reads its cache settings once, so the
 * lookups run in a JVM of their own, in which those settings turn the cache off.
 */
final class NameCacheIT {
  /** gRPC's own resolver would keep an address for 30 seconds. */
  private static final Duration LESS_THAN_GRPC_CACHE = Duration.ofSeconds(20);

  @TempDir private Path temp;

  @Test
  void onlyTheConfiguredCacheKeepsAnswers() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djdk.net.hosts.file=" + Files.createFile(temp.resolve("hosts")),
                "-Dsun.net.inetaddr.ttl=0",
                "-Dsun.net.inetaddr.negative.ttl=0",
                "-cp",
                System.getProperty("java.class.path"),
                NameCacheIT.class.getName())
            .redirectErrorStream(true)
            .start();

    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
        .contains("new name found: true", "new address reached: true");
  }

  public static void main(String[] arguments) throws Exception {
    Main.limitNameCache();
    Path hosts = Path.of(System.getProperty("jdk.net.hosts.file"));
    assertThat(isKnown("new.test")).isFalse();
    Files.writeString(hosts, "127.0.0.2 new.test moved.test\n");
    System.out.println("new name found: " + isKnown("new.test"));

    try (Network network = new Network(1);
        NodeChannels channels = new NodeChannels(network)) {
      Server server = network.serverBuilder(new InetSocketAddress("127.0.0.1", 0)).build().start();
      String address = "moved.test:" + server.getPort();
      ManagedChannel channel = channels.channelTo(address);
      await().until(() -> channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE);
      Files.writeString(hosts, "127.0.0.1 moved.test\n");
      await()
          .atMost(LESS_THAN_GRPC_CACHE)
          .until(() -> channels.channelTo(address).getState(true) == ConnectivityState.READY);
      System.out.println("new address reached: true");
    } finally {
      // The server's thread would keep this JVM alive.
      Runtime.getRuntime().halt(0);
    }
  }

  private static boolean isKnown(String name) {
    try {
      return InetAddress.getAllByName(name).length > 0;
    } catch (UnknownHostException _) {
      return false;
    }
  }
}
