package dev.flotilla.launcher.certs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.common.tls.CertificateFiles;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An open connection ends when the authority of the peer's certificate is removed. */
final class RemovedAuthorityTest {
  private static final String CLUSTER =
      """
      cluster: shop
      groups: [{name: g1, nodes: [n1]}]
      nodes: [{name: n1, grpc: "127.0.0.1:7001"}]
      """;

  private record Connection(EmbeddedChannel client, EmbeddedChannel server) {}

  @TempDir private Path temp;
  private final List<Credentials> loaded = new ArrayList<>();
  private final List<EmbeddedChannel> channels = new ArrayList<>();

  @AfterEach
  void close() {
    channels.forEach(EmbeddedChannel::finishAndReleaseAll);
    loaded.forEach(Credentials::close);
  }

  private void cert(String... arguments) {
    List<String> all = new ArrayList<>(List.of("cert"));
    all.addAll(List.of(arguments));
    all.addAll(List.of("--cluster", temp.resolve("cluster.yaml").toString()));
    CommandRun run = new CommandRun();
    assertThat(run.run(all.toArray(String[]::new))).as(run::err).isZero();
  }

  private CertificateFiles files(String directory) {
    return ClusterConfig.Tls.inDirectory(temp.resolve(directory)).files("n1");
  }

  private void copyTo(String machine) throws IOException {
    Path directory = Files.createDirectory(temp.resolve(machine));
    try (var files = Files.list(temp.resolve("tls"))) {
      for (Path file : files.toList()) {
        Files.copy(file, directory.resolve(file.getFileName()));
      }
    }
  }

  private Credentials load(String directory) throws IOException {
    loaded.add(Credentials.load(files(directory)));
    return loaded.getLast();
  }

  /** Completes a handshake in memory. */
  private Connection connect(SslContext from, SslContext to) {
    SslHandler accepting = to.newHandler(ByteBufAllocator.DEFAULT);
    SslHandler connecting = from.newHandler(ByteBufAllocator.DEFAULT, "127.0.0.1", 7001);
    EmbeddedChannel server = new EmbeddedChannel(accepting);
    EmbeddedChannel client = new EmbeddedChannel(connecting);
    channels.addAll(List.of(client, server));
    for (int flight = 0; flight < 4; flight++) {
      deliver(client, server);
      deliver(server, client);
    }
    assertThat(accepting.handshakeFuture().isSuccess()).isTrue();
    assertThat(connecting.handshakeFuture().isSuccess()).isTrue();
    return new Connection(client, server);
  }

  private static void deliver(EmbeddedChannel from, EmbeddedChannel to) {
    from.runPendingTasks();
    while (!from.outboundMessages().isEmpty()) {
      to.writeInbound(from.outboundMessages().remove());
    }
  }

  private static boolean keeps(Credentials credentials, EmbeddedChannel channel) {
    credentials.closeIfInvalid(channel);
    return channel.isOpen();
  }

  @Test
  void onlyTheConnectionsOfItsCertificatesAreClosed() throws IOException {
    Files.writeString(temp.resolve("cluster.yaml"), CLUSTER);
    cert("create");
    cert("renew", "ca");
    copyTo("earlier");
    copyTo("padded");
    cert("renew");
    copyTo("renewed");
    // A certificate of the new authority in the chain does not vouch for the first one.
    Files.writeString(
        files("padded").certificate(),
        Files.readString(files("renewed").certificate()),
        StandardOpenOption.APPEND);
    Credentials own = load("tls");
    Credentials earlier = load("earlier");
    Credentials renewed = load("renewed");
    SslContext anonymous =
        SslContextBuilder.forClient().trustManager(files("renewed").authorities().toFile()).build();
    List<EmbeddedChannel> untrusted =
        List.of(
            connect(earlier.forClient(), own.forServer()).server(),
            connect(load("padded").forClient(), own.forServer()).server(),
            connect(own.forClient(), earlier.forServer()).client());
    List<EmbeddedChannel> trusted =
        List.of(
            connect(renewed.forClient(), own.forServer()).server(),
            connect(own.forClient(), renewed.forServer()).client(),
            connect(anonymous, own.forPublicServer("http/1.1")).server());
    assertThat(untrusted).allMatch(channel -> keeps(own, channel));
    assertThat(trusted).allMatch(channel -> keeps(own, channel));

    cert("revoke", "ca");

    await()
        .pollInSameThread()
        .atMost(Duration.ofSeconds(15))
        .until(() -> untrusted.stream().noneMatch(channel -> keeps(own, channel)));
    assertThat(trusted).allMatch(channel -> keeps(own, channel));
  }
}
