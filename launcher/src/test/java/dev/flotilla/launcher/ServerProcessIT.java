package dev.flotilla.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.flotilla.common.tls.Credentials;
import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Compares what a server logs about its libraries, sizes and TLS with what really runs. */
@EnabledOnOs(OS.LINUX)
final class ServerProcessIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** A directory in which not even root can create a file. */
  private static final String READ_ONLY = "/proc";

  private static final String MODERN_CIPHER = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";
  private static final String CBC_CIPHER = "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA";

  @TempDir private Path temp;
  private Path data;
  private ClusterConfig config;
  private Process server;

  @BeforeEach
  void prepare() throws Exception {
    data = Files.createDirectory(temp.resolve("data"));
    config =
        new DataDirectory(data)
            .prepare(new LocalLayout(FreePorts.base(), 1, 1), true, Overrides.none());
    CertificateDirectory.createLocal(config, () -> CertificateNames.all(config));
  }

  @AfterEach
  void stop() throws InterruptedException {
    server.destroyForcibly().waitFor();
  }

  @Test
  void nativeLibrariesLoadWithoutTemporaryDirectory() throws IOException {
    start(List.of("-Djava.io.tmpdir=" + READ_ONLY, "-Dflotilla.native=" + READ_ONLY), "balancer");

    assertThat(Files.readString(process("maps")))
        .contains("netty_transport_native_epoll", "netty_tcnative");
    assertThat(output()).contains("event=native-libraries transport=epoll tls=BoringSSL");
  }

  @Test
  void fallbackIsLoggedAndIsAFinding() {
    start(List.of("-Dio.netty.native.workdir=" + READ_ONLY), "node", "n1");

    assertThat(output()).contains("event=native-libraries transport=NIO tls=JDK");
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          CommandRun status = new CommandRun();
          status.run("status", "--cluster", data.toString());
          assertThat(status.out().replaceAll("\\s+", " "))
              .contains("n1: it runs slower without epoll and BoringSSL", "restart");
        });
  }

  @Test
  void loggedSizesAreTheRealOnes() throws IOException {
    start(
        List.of(
            "-XX:ActiveProcessorCount=16",
            "-Dflotilla.memory=1024",
            "-XX:MaxDirectMemorySize=100m"),
        "node",
        "n1");

    assertThat(threadsNamed("rocksdb:low")).isEqualTo(4);
    assertThat(threadsNamed("rocksdb:high")).isEqualTo(4);
    assertThat(output()).contains("direct=100MiB", "flush-threads=4 compaction-threads=4");
  }

  @Test
  void refusedTls12NamesTheSetting() throws IOException {
    start(List.of(), "balancer");

    assertThat(handshake("TLSv1.3", "TLS_AES_128_GCM_SHA256")).isEqualTo("TLSv1.3");
    assertThatThrownBy(() -> handshake("TLSv1.2", MODERN_CIPHER)).isInstanceOf(SSLException.class);
    await().atMost(TIMEOUT).until(() -> output().contains("tls.min-version"));
  }

  @Test
  void settingPermitsTls12WithModernCiphers() throws IOException {
    start(List.of(), "balancer", "--set", "tls.min-version=1.2");

    assertThat(handshake("TLSv1.2", MODERN_CIPHER)).isEqualTo("TLSv1.2");
    assertThat(handshake("TLSv1.3", "TLS_AES_128_GCM_SHA256")).isEqualTo("TLSv1.3");
    assertThatThrownBy(() -> handshake("TLSv1.2", CBC_CIPHER)).isInstanceOf(SSLException.class);
  }

  private void start(List<String> jvmOptions, String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-Xmx256m", "-XX:+UseSerialGC"));
    command.addAll(jvmOptions);
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Main.class.getName()));
    command.addAll(List.of(arguments));
    command.addAll(List.of("--cluster", data.toString()));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("FLOTILLA_LOG_OUTPUT", "true");
    try {
      server = builder.redirectOutput(temp.resolve("output").toFile()).start();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    await().atMost(TIMEOUT).until(() -> output().contains(" serves") || !server.isAlive());
    assertThat(server.isAlive()).as(output()).isTrue();
  }

  private String output() {
    return read(temp.resolve("output"));
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException _) {
      return ""; // A thread's files vanish when it ends.
    }
  }

  private Path process(String file) {
    return Path.of("/proc", Long.toString(server.pid()), file);
  }

  private long threadsNamed(String name) throws IOException {
    try (Stream<Path> threads = Files.list(process("task"))) {
      return threads.filter(thread -> read(thread.resolve("comm")).startsWith(name)).count();
    }
  }

  /** Returns the protocol that the balancer's HTTP port has agreed to. */
  private String handshake(String protocol, String cipher) throws IOException {
    try (Credentials admin = Credentials.load(config.security().tls().files("admin"));
        SSLSocket socket =
            (SSLSocket)
                admin
                    .sslContext()
                    .getSocketFactory()
                    .createSocket("127.0.0.1", config.balancer().listen().port())) {
      socket.setEnabledProtocols(new String[] {protocol});
      socket.setEnabledCipherSuites(new String[] {cipher});
      socket.startHandshake();
      return socket.getSession().getProtocol();
    }
  }
}
