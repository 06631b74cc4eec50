package dev.flotilla.launcher.setup;

import dev.flotilla.control.cluster.Installation;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.cluster.Preflight;
import dev.flotilla.launcher.connect.BootstrapChecks;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The {@link ServiceHost} with this machine's real file system, interfaces and systemd. */
final class SystemdHost implements ServiceHost {
  private static final Duration SYSTEMCTL_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_CHECKS = 120;
  private static final int POLL_MILLIS = 200;
  private static final String INSTALL_ADVICE =
      "Install the Debian package, or the archive as docs/operate/systemd.md says.";

  @Override
  public Path path(Path absolute) {
    return absolute;
  }

  @Override
  public UserPrincipal serviceUser() throws IOException {
    Path tls = MachineBundle.DIRECTORY.resolve(ClusterConfig.Tls.DIRECTORY);
    if (!Files.isDirectory(tls)) {
      throw BootstrapChecks.preconditionFailed("this machine has no " + tls + ".", INSTALL_ADVICE);
    }
    if (!Files.isWritable(tls)) {
      throw BootstrapChecks.preconditionFailed(
          "only root can install a bundle.", "Repeat the command with sudo.");
    }
    try {
      return tls.getFileSystem()
          .getUserPrincipalLookupService()
          .lookupPrincipalByName(Installation.SERVICE_USER);
    } catch (UserPrincipalNotFoundException e) {
      throw BootstrapChecks.preconditionFailed(
          "this machine has no user flotilla.", INSTALL_ADVICE);
    }
  }

  @Override
  public boolean hasAddress(MachineAddress address) throws IOException {
    try {
      for (InetAddress resolved : InetAddress.getAllByName(address.host())) {
        if (resolved.isLoopbackAddress() || NetworkInterface.getByInetAddress(resolved) != null) {
          return true;
        }
      }
      return false;
    } catch (UnknownHostException e) {
      throw BootstrapChecks.preconditionFailed(
          "this machine cannot resolve " + address + ".",
          "Every machine must find all names in DNS or /etc/hosts.");
    }
  }

  @Override
  public void requireFree(Map<String, HostPort> addresses) {
    Preflight.requireFreePorts(
        addresses,
        "Nothing was changed. Stop that program, or change the port in your cluster file and repeat flotilla setup create.");
  }

  @Override
  public boolean isActive(String unit) throws InterruptedException {
    return runSystemctl("is-active", unit);
  }

  @Override
  public void systemctl(String... arguments) throws InterruptedException {
    if (!runSystemctl(arguments)) {
      throw CommandFailure.failed(
          "The files are installed, but systemctl " + String.join(" ", arguments) + " failed.",
          "Fix the cause, and repeat the command.");
    }
  }

  private static boolean runSystemctl(String... arguments) throws InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("systemctl")
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    builder.command().addAll(List.of(arguments));
    Process process;
    try {
      process = builder.start();
    } catch (IOException e) {
      throw CommandFailure.failed(
          "This command needs systemd: " + e.getMessage(),
          "To start the processes yourself, see docs/operate/security.md.",
          e);
    }
    try {
      return process.waitFor(SYSTEMCTL_TIMEOUT) && process.exitValue() == 0;
    } finally {
      process.destroy();
    }
  }

  @Override
  public void awaitListening(String unit, HostPort address) throws InterruptedException {
    for (int check = 0; check < MAX_CHECKS && isActive(unit); check++) {
      if (Poller.SYSTEM.until(() -> isListening(address), CHECK_INTERVAL, POLL_MILLIS)) {
        return;
      }
    }
    throw CommandFailure.failed(
        "The files are installed, but %s does not listen on %s.".formatted(unit, address),
        "See why with: journalctl -u " + unit);
  }

  private static boolean isListening(HostPort address) {
    try (Socket socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(
              address.isWildcard() ? "localhost" : address.host(), address.port()),
          POLL_MILLIS);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
