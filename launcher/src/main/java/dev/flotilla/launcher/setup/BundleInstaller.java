package dev.flotilla.launcher.setup;

import dev.flotilla.control.cluster.Installation;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.layout.LayoutFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Installs a {@link MachineBundle}, and starts the node and balancer as systemd services. */
record BundleInstaller(ServiceHost host, MachineBundle bundle) {
  private static final String NAME_VARIABLE = "FLOTILLA_BALANCER_NAME=";

  /**
   * Installs the files and starts the services. A running cluster member is not restarted, because
   * its groups may need it for a quorum.
   *
   * @param newAuthority whether to accept a bundle from a different certificate authority
   * @return the services that are still running with the previous cluster file
   */
  List<String> install(boolean behindNat, boolean newAuthority)
      throws IOException, InterruptedException {
    UserPrincipal user = host.serviceUser();
    InstallChecks checks = new InstallChecks(host, bundle);
    if (!behindNat) {
      checks.requireOwnAddress();
    }
    checks.requireNoOtherData();
    if (!newAuthority) {
      checks.requireSameAuthority();
    }
    Map<String, Map<String, HostPort>> services = services();
    List<String> running = new ArrayList<>();
    for (var service : services.entrySet()) {
      if (host.isActive(service.getKey())) {
        running.add(service.getKey());
      } else {
        host.requireFree(service.getValue());
      }
    }
    boolean isChanged =
        !readInstalled(MachineBundle.CLUSTER_FILE).equals(bundle.text(MachineBundle.CLUSTER_FILE));
    // Only a node that has joined the cluster has a layout file.
    boolean isMember = LayoutFile.read(host.path(bundle.machine().node().directory())).isPresent();
    writeFiles(user);
    for (String unit : services.keySet()) {
      host.systemctl("enable", "--now", unit);
      if (isChanged && !isMember && running.remove(unit)) {
        host.systemctl("restart", unit);
      }
    }
    for (var service : services.entrySet()) {
      if (!running.contains(service.getKey())) {
        for (HostPort address : service.getValue().values()) {
          host.awaitListening(service.getKey(), address);
        }
      }
    }
    return isChanged ? running : List.of();
  }

  /** Returns the listen addresses of each systemd unit, keyed by unit and then by setting name. */
  private Map<String, Map<String, HostPort>> services() {
    ClusterMachine machine = bundle.machine();
    Map<String, Map<String, HostPort>> services = new LinkedHashMap<>();
    services.put(
        Installation.nodeUnit(machine.node().name()), listenAddresses(machine.nodeEndpoints()));
    services.put(Installation.balancerUnit(), listenAddresses(machine.balancer().ports()));
    return services;
  }

  private static Map<String, HostPort> listenAddresses(
      Map<String, ClusterConfig.Endpoint> endpoints) {
    Map<String, HostPort> listenAddresses = new TreeMap<>();
    endpoints.forEach((key, endpoint) -> listenAddresses.put(key, endpoint.listen()));
    return listenAddresses;
  }

  private void writeFiles(UserPrincipal user) throws IOException {
    String variables =
        readInstalled("balancer.env").replaceAll("(?m)^" + NAME_VARIABLE + ".*\\R?", "");
    PrivateFile.write(
        path("balancer.env"),
        NAME_VARIABLE + bundle.machine().balancer().name() + "\n" + variables,
        PrivateFile.SECRET);
    if (bundle.text(MachineBundle.CRL_FILE).isEmpty()) {
      // An existing CRL belongs to an earlier CA.
      Files.deleteIfExists(path(MachineBundle.CRL_FILE));
    }
    for (String name : bundle.files().keySet()) {
      if (name.endsWith(".key")) {
        PrivateFile.write(
            path(name),
            bundle.text(name).getBytes(StandardCharsets.UTF_8),
            PrivateFile.SECRET,
            user);
      } else {
        PrivateFile.write(path(name), bundle.text(name), PrivateFile.PUBLIC);
      }
    }
  }

  private String readInstalled(String name) throws IOException {
    return Files.exists(path(name)) ? Files.readString(path(name)) : "";
  }

  private Path path(String name) {
    return host.path(MachineBundle.DIRECTORY).resolve(name);
  }
}
