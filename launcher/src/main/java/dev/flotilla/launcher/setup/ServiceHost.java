package dev.flotilla.launcher.setup;

import dev.flotilla.server.config.HostPort;
import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.Map;

/**
 * The operating system of the machine on which {@code flotilla setup install} installs a node and a
 * balancer as systemd services.
 */
interface ServiceHost {
  /** Maps an absolute path of the machine to the path that this process uses to access it. */
  Path path(Path absolute);

  /** Returns the services' user. Fails without the Flotilla package, or unless run as root. */
  UserPrincipal serviceUser() throws IOException;

  boolean hasAddress(MachineAddress address) throws IOException;

  /** Fails unless the addresses, keyed by setting name, can be bound. Names each that cannot. */
  void requireFree(Map<String, HostPort> addresses);

  boolean isActive(String unit) throws IOException, InterruptedException;

  /** Runs {@code systemctl}, and throws {@code CommandFailure} if it fails. */
  void systemctl(String... arguments) throws IOException, InterruptedException;

  /** Waits until a systemd unit listens on the address. Fails if it exits, or on timeout. */
  void awaitListening(String unit, HostPort address) throws IOException, InterruptedException;
}
