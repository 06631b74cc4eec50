package dev.flotilla.launcher.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.raft.env.DirectoryLock;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.LocalLayout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PreflightTest {
  @TempDir Path directory;

  @Test
  void aTakenPortIsNamedWithItsHolder() throws IOException {
    assumeThat(Files.isReadable(Path.of("/proc/net/tcp"))).isTrue();
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      int port = socket.getLocalPort();
      assertThatExceptionOfType(CommandFailure.class)
          .isThrownBy(() ->
              Preflight.requireFreePorts(
                  Map.of("n1 grpc", new HostPort("127.0.0.1", port)), "Choose another."))
          .withMessageStartingWith(
              "A port is taken:\n  port " + port + " (n1 grpc, 127.0.0.1:" + port)
          .withMessageContaining("held by pid " + ProcessHandle.current().pid() + " (java)")
          .satisfies(e -> {
            assertThat(e.exitCode()).isEqualTo(ExitCode.FAILED);
            assertThat(e.advice()).isEqualTo("Choose another.");
          });
    }
  }

  @Test
  void everyTakenPortIsListed() throws IOException {
    try (ServerSocket one = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ServerSocket two = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThatExceptionOfType(CommandFailure.class)
          .isThrownBy(() ->
              Preflight.requireFreePorts(
                  Map.of(
                      "a", new HostPort("127.0.0.1", one.getLocalPort()),
                      "b", new HostPort("127.0.0.1", two.getLocalPort())),
                  ""))
          .withMessageStartingWith("2 ports are taken:")
          .withMessageContaining("port " + one.getLocalPort())
          .withMessageContaining("port " + two.getLocalPort());
    }
  }

  @Test
  void anAddressThatOthersReachNeedsTlsOrConsent() {
    ClusterConfig open = new LocalLayout(8080, 1, 1).config("c", directory);
    Map<String, HostPort> here = Map.of("n1 grpc", new HostPort("127.0.0.1", 7001));
    Preflight.requireTlsIfExposed(open, here);
    for (String host : List.of("0.0.0.0", "::", "10.0.0.1")) {
      Map<String, HostPort> wanted = Map.of("n1 grpc", new HostPort(host, 7001));
      assertThatExceptionOfType(CommandFailure.class)
          .isThrownBy(() -> Preflight.requireTlsIfExposed(open, wanted))
          .satisfies(e -> {
            assertThat(e.exitCode()).isEqualTo(ExitCode.BAD_CONFIGURATION);
            assertThat(e.advice()).contains("flotilla cert create", "--insecure");
          });
      ClusterConfig.Admin admin = ClusterConfig.Admin.LOOPBACK;
      Preflight.requireTlsIfExposed(
          open.with(new ClusterConfig.Security(admin, true, null, null)), wanted);
      Preflight.requireTlsIfExposed(
          open.with(
              new ClusterConfig.Security(
                  admin, false, ClusterConfig.Tls.inDirectory(directory), null)),
          wanted);
    }
  }

  @Test
  void aFreePortPasses() throws IOException {
    int port;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = socket.getLocalPort();
    }
    Preflight.requireFreePorts(Map.of("n1 http", new HostPort("127.0.0.1", port)), "");
  }

  @Test
  void aDirectoryInUseNamesItsHolderAndStaysLocked() throws Exception {
    try (DirectoryLock _ = new DataDirectory(directory).lock(Duration.ZERO)) {
      for (int i = 0; i < 2; i++) {
        assertThatExceptionOfType(CommandFailure.class)
            .isThrownBy(() -> new DataDirectory(directory).lock(Duration.ZERO))
            .withMessageContaining(
                "in use by another flotilla (pid " + ProcessHandle.current().pid() + ")");
      }
    }
    new DataDirectory(directory).lock(Duration.ZERO).close();
  }

  @Test
  void anAddressOfAnotherMachineIsNotCalledAPortInUse() {
    Map<String, String> problems =
        Map.of(
            "no.such.host.invalid",
            "no.such.host.invalid:26500: unknown host no.such.host.invalid (n1 grpc).",
            "192.0.2.1",
            "192.0.2.1:26500 is not an address of this machine (n1 grpc).");
    problems.forEach((host, problem) ->
        assertThatExceptionOfType(CommandFailure.class)
            .isThrownBy(
                () -> Preflight.requireFreePorts(Map.of("n1 grpc", new HostPort(host, 26_500)), ""))
            .withMessage(problem)
            .satisfies(e -> assertThat(e.exitCode()).isEqualTo(ExitCode.BAD_CONFIGURATION)));
  }

  /** 192.0.2.1 is reserved for documentation; the check only tries to bind it. */
  @Test
  void anAddressThatIsNotUpYetIsAwaitedAndItsAbsenceAllowsARestart() throws Exception {
    Map<String, HostPort> wanted = new HashMap<>(Map.of("grpc", new HostPort("192.0.2.1", 7_001)));
    List<String> warnings = new ArrayList<>();
    AtomicLong nanos = new AtomicLong();
    Poller never = new Poller(nanos::get, millis -> nanos.addAndGet(millis * 1_000_000));
    assertThatThrownBy(() -> Preflight.awaitAddresses(wanted, never, warnings::add))
        .isInstanceOfSatisfying(
            CommandFailure.class, e -> assertThat(e.exitCode()).isEqualTo(ExitCode.FAILED));
    assertThat(warnings).singleElement().asString().contains("is not an address of this machine");

    Poller comesUp =
        new Poller(nanos::get, _ -> wanted.put("grpc", new HostPort("127.0.0.1", 7_001)));
    Preflight.awaitAddresses(wanted, comesUp, warnings::add);
    assertThat(warnings).hasSize(2);
  }
}
