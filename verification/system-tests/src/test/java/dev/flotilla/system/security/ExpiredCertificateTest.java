package dev.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.client.v1.ReplyBatch;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No connection outlives the certificate of its peer, whichever side notices. */
@Tag("slow")
final class ExpiredCertificateTest {
  private static final Duration LIFETIME = Duration.ofDays(1);

  @TempDir private Path folder;
  private volatile Instant now = Instant.now();

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anOpenStreamEndsWhenTheCertificateExpires(boolean serverNotices) throws Exception {
    Path file =
        Files.writeString(
            folder.resolve("c.yaml"), "{\"peers\":[{\"id\":1,\"address\":\"127.0.0.1:7001\"}]}");
    ClusterConfig config = ClusterYaml.read(file, Overrides.of(List.of(), Map.of()));
    Path tls = folder.resolve("tls");
    new CertificateDirectory(tls)
        .createMissing(config, CertificateNames.all(config), List.of(), LIFETIME, now);
    ClusterConfig.Tls files = ClusterConfig.Tls.inDirectory(tls);
    InstantSource moved = () -> now;
    InstantSource real = InstantSource.system();
    String node = config.nodes().getFirst().name();
    CompletableFuture<Void> open = new CompletableFuture<>();
    CompletableFuture<Status> end = new CompletableFuture<>();
    try (Credentials own = Credentials.load(files.files(node), serverNotices ? moved : real);
        Credentials admin = Credentials.load(files.files("admin"), serverNotices ? real : moved);
        Network serving = new Network(1).with(own);
        Network calling = new Network(1).with(admin)) {
      Server server =
          serving
              .serverBuilder(new InetSocketAddress("127.0.0.1", 0))
              .addService(
                  new ClientGrpc.ClientImplBase() {
                    @Override
                    public StreamObserver<RequestBatch> exchange(StreamObserver<ReplyBatch> out) {
                      open.complete(null);
                      return untilError(new CompletableFuture<>());
                    }
                  })
              .build()
              .start();
      ManagedChannel channel =
          calling
              .channelBuilder(
                  NodeAddress.parse("127.0.0.1:" + server.getPort()), calling.nextLoop())
              .build();
      try {
        ClientGrpc.newStub(channel).withWaitForReady().exchange(untilError(end));
        open.get(1, TimeUnit.MINUTES);
        assertThat(end).isNotDone();
        now = now.plus(LIFETIME).plusSeconds(60);
        assertThat(end.get(30, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
      } finally {
        channel.shutdownNow();
        server.shutdownNow();
      }
    }
  }

  private static <M> StreamObserver<M> untilError(CompletableFuture<Status> end) {
    return new StreamObserver<>() {
      @Override
      public void onNext(M message) {}

      @Override
      public void onError(Throwable failure) {
        end.complete(Status.fromThrowable(failure));
      }

      @Override
      public void onCompleted() {}
    };
  }
}
