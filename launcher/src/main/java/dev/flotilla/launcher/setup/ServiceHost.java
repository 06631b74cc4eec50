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

  /**
   * Returns the user that the services run as.
   *
   * @throws CommandFailure if the Flotilla package is not installed, or this process is not running
   *     as root
   */
  UserPrincipal serviceUser() throws IOException;

  boolean hasAddress(MachineAddress address) throws IOException;

  /**
   * Checks that the addresses, keyed by setting name, can be bound.
   *
   * @throws CommandFailure if any address cannot be bound; the message names each such address
   */
  void requireFree(Map<String, HostPort> addresses);

  boolean isActive(String unit) throws IOException, InterruptedException;

  /**
   * Runs {@code systemctl} with the given arguments.
   *
   * @throws CommandFailure if the command fails
   */
  void systemctl(String... arguments) throws IOException, InterruptedException;

  /**
   * Waits until a systemd unit listens on the address.
   *
   * @throws CommandFailure if the service exits or the wait times out
   */
  void awaitListening(String unit, HostPort address) throws IOException, InterruptedException;
}
