package dev.flotilla.launcher.setup;

import dev.flotilla.server.config.HostPort;
import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.Map;

/** The machine on which a bundle is installed. */
interface ServiceHost {
  /** Where this process finds one of the machine's absolute paths. */
  Path path(Path absolute);

  /**
   * The user that the services run as.
   *
   * @throws CommandFailure if the package is not installed, or this process is not root's
   */
  UserPrincipal serviceUser() throws IOException;

  boolean hasAddress(MachineAddress address) throws IOException;

  /**
   * @throws CommandFailure naming each address that cannot be bound
   */
  void requireFree(Map<String, HostPort> addresses);

  boolean isActive(String unit) throws IOException, InterruptedException;

  /**
   * @throws CommandFailure unless {@code systemctl} succeeds
   */
  void systemctl(String... arguments) throws IOException, InterruptedException;

  /**
   * @throws CommandFailure if the service exits or takes too long
   */
  void awaitListening(String unit, HostPort address) throws IOException, InterruptedException;
}
