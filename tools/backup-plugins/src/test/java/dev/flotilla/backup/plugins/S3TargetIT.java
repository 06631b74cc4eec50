package dev.flotilla.backup.plugins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.plugin.S3Settings;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.testing.SeaweedServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every client has a fixed region, fixed credentials and an endpoint on loopback. */
final class S3TargetIT extends TargetContract {
  private static final AtomicInteger PREFIXES = new AtomicInteger();

  private static SeaweedServer server;

  @BeforeAll
  static void start(@TempDir Path temp) throws IOException {
    Optional<Path> program = SeaweedServer.find();
    assumeTrue(program.isPresent(), SeaweedServer.MISSING);
    server = new SeaweedServer(program.get(), temp);
  }

  @AfterAll
  static void stop() {
    if (server != null) {
      server.close();
    }
  }

  private static Target open(URI endpoint, String bucket, String secret) throws IOException {
    return S3Target.open(
        new S3Settings(
            bucket,
            "test/" + PREFIXES.incrementAndGet() + "/",
            SeaweedServer.REGION,
            endpoint,
            true,
            new S3Settings.AccessKey(SeaweedServer.ACCESS_KEY, secret, null)));
  }

  @Override
  Target target() throws IOException {
    return open(server.endpoint(), SeaweedServer.BUCKET, SeaweedServer.SECRET_KEY);
  }

  @Test
  void listsMoreThanOnePage() throws IOException {
    List<String> names = IntStream.range(0, 1001).mapToObj("g/%04d"::formatted).toList();
    try (Target target = target();
        ExecutorService threads = Executors.newFixedThreadPool(4)) {
      new OrderedExecutor(threads, 4)
          .forEach(
              names,
              name -> {
                target.put(name, new byte[0]);
                return name;
              },
              (_, _) -> {});
      assertThat(target.list("g/")).map(Target.ObjectInfo::name).isEqualTo(names);
    }
  }

  @Test
  void aWrongSecretOrBucketIsNamed() throws IOException {
    try (Target target = open(server.endpoint(), SeaweedServer.BUCKET, "wrong")) {
      assertThatThrownBy(target::directories).hasMessageContaining("SignatureDoesNotMatch");
      assertThatThrownBy(() -> target.put("g/a", new byte[1])).isInstanceOf(IOException.class);
    }
    try (Target target = open(server.endpoint(), "absent", SeaweedServer.SECRET_KEY)) {
      assertThatThrownBy(target::directories).hasMessageContaining("NoSuchBucket");
    }
  }

  @Test
  void aServerThatIsDownIsNamed() throws IOException {
    // Bound and never listening, so that nothing else can have the port.
    try (Socket closed = new Socket()) {
      closed.bind(new InetSocketAddress("127.0.0.1", 0));
      try (Target target =
          open(URI.create("http://127.0.0.1:" + closed.getLocalPort()), "b", "secret")) {
        assertThatThrownBy(() -> target.get("g/a"))
            .isInstanceOf(IOException.class)
            .hasMessageContaining("Connection refused");
      }
    }
  }
}
