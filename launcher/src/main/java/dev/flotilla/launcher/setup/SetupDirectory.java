package dev.flotilla.launcher.setup;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.common.text.TextFile;
import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.connect.BootstrapChecks;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterDocument;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.server.node.PrivateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The directory on the operator's machine in which {@code flotilla setup} keeps its state: the
 * cluster file and the subdirectories {@code tls} and {@code bundles}.
 */
final class SetupDirectory {
  private static final String DEFAULT_NAME = "production";
  private static final int MAX_MACHINES = 99;
  private static final Duration CERTIFICATE_LIFETIME = Duration.ofDays(365);
  private static final Pattern REMOVED_LINE = Pattern.compile("(?m)^n(\\d{1,5}) (\\S+)$");

  private final Path file;
  private final CertificateDirectory certificates;
  private final Clock clock;

  SetupDirectory(Path clusterFile, Clock clock) {
    this.file = clusterFile.toAbsolutePath().normalize();
    this.certificates = new CertificateDirectory(file.resolveSibling(ClusterConfig.Tls.DIRECTORY));
    this.clock = clock;
  }

  Path file() {
    return file;
  }

  Path tlsDirectory() {
    return certificates.path();
  }

  Path bundle(ClusterMachine machine) {
    return bundles().resolve(machine.address() + ".zip");
  }

  private Path bundles() {
    return file.resolveSibling("bundles");
  }

  /** Reads the cluster file without the environment's overrides, which the machines lack. */
  ClusterConfig config() throws IOException {
    if (!Files.exists(file)) {
      throw CommandFailure.usage(
          "There is no " + file + ".",
          "Name your cluster file with --cluster. For a new cluster, run: flotilla setup create ADDRESS ADDRESS ADDRESS");
    }
    if (certificates.hasAuthority() && !Files.exists(tlsDirectory().resolve("ca.key"))) {
      throw BootstrapChecks.preconditionFailed(
          tlsDirectory() + " has no ca.key.",
          "Run this command in the directory that flotilla setup create wrote.");
    }
    return parse(TextFile.read(file));
  }

  private ClusterConfig parse(String text) {
    ClusterConfig config =
        ClusterYaml.parse(file.toString(), text, file.resolveSibling(""), Overrides.none());
    ClusterConfig.Tls tls = config.security().tls();
    if (tls == null
        || !tls.directory().equals(tlsDirectory())
        || ClusterMachine.all(config).isEmpty()) {
      throw BootstrapChecks.preconditionFailed(
          file + " is not a cluster file of flotilla setup.",
          "Such a file has the line \"tls: tls\", and a balancer b1 for the node n1, and so on.");
    }
    return config;
  }

  private void save(String text) throws IOException {
    var _ = parse(text);
    PrivateDirectory.create(file.resolveSibling(""));
    PrivateFile.write(file, text, PrivateFile.PUBLIC);
  }

  /**
   * Writes the cluster file if it does not exist. An existing file must match the arguments, except
   * that its groups may change until the cluster is initialised.
   */
  void create(@Nullable String name, List<MachineAddress> addresses, @Nullable Integer groups)
      throws IOException {
    if (groups != null && (groups < 1 || groups > GroupCount.MAX)) {
      throw CommandFailure.usage(
          "--groups: expected 1 to %s, found %s.".formatted(GroupCount.MAX, groups), "");
    }
    if (Set.copyOf(addresses).size() < addresses.size()) {
      throw CommandFailure.usage("An address is given twice.", "Each machine needs its own.");
    }
    if (Files.exists(file) || addresses.isEmpty()) {
      requireMatchesFile(name, addresses);
      if (groups != null && groups != groups()) {
        changeGroups(groups);
      }
    } else if (certificates.hasAuthority()) {
      throw BootstrapChecks.preconditionFailed(
          tlsDirectory() + " has the certificates of an earlier cluster file.",
          "Copy that file back from /etc/flotilla of a machine, or use an empty directory.");
    } else if (addresses.size() < ClusterFileText.VOTERS_PER_GROUP
        || addresses.size() > MAX_MACHINES) {
      throw CommandFailure.usage(
          "Expected 3 to %s addresses, found %s.".formatted(MAX_MACHINES, addresses.size()),
          "Writes need a majority, so two machines would stop when either fails. For one machine, run: flotilla up --single --expose --secure");
    } else if (name != null && !ClusterDocument.isValidName(name)) {
      throw CommandFailure.usage(
          "--name: expected letters, digits, dots and dashes, found " + name + ".", "");
    } else {
      save(
          ClusterFileText.create(
              name == null ? DEFAULT_NAME : name,
              addresses,
              groups == null ? GroupCount.byDefault(addresses.size()) : groups));
    }
  }

  /** Returns the number of slot-owning groups in the cluster file. */
  int groups() throws IOException {
    return config().groups(GroupKind.KV).size();
  }

  /** Returns whether {@code flotilla setup finish} has run in this directory. */
  boolean isFinished() {
    return InitialUsers.NAMES.stream()
        .anyMatch(user -> Files.exists(InitialUsers.tokenFile(tlsDirectory(), user)));
  }

  private void changeGroups(int groups) throws IOException {
    if (isFinished()) {
      throw BootstrapChecks.preconditionFailed(
          "the cluster is initialised, so its file no longer decides its groups.",
          "To add a group, see: flotilla groups add --help");
    }
    save(ClusterFileText.withGroups(TextFile.read(file), config(), groups));
  }

  private void requireMatchesFile(@Nullable String name, List<MachineAddress> addresses)
      throws IOException {
    ClusterConfig config = config();
    List<MachineAddress> known =
        ClusterMachine.all(config).stream().map(ClusterMachine::address).toList();
    if ((name != null && !name.equals(config.clusterId()))
        || (!addresses.isEmpty() && !Set.copyOf(known).equals(Set.copyOf(addresses)))) {
      throw BootstrapChecks.preconditionFailed(
          "%s already describes the cluster %s on %s.".formatted(file, config.clusterId(), known),
          "To change its machines, use flotilla setup add and remove. To correct an address, edit that file and repeat this command. Another cluster needs another directory.");
    }
  }

  Optional<ClusterMachine> machine(MachineAddress address) throws IOException {
    return ClusterMachine.all(config()).stream()
        .filter(machine -> machine.address().equals(address))
        .findFirst();
  }

  /** Returns whether the cluster has or had a machine at the address. */
  boolean knows(MachineAddress address) throws IOException {
    return node(address).isPresent() || removedNodes().containsKey(address);
  }

  /** Returns the ids of the removed nodes, which no machine at another address may get. */
  private Map<MachineAddress, Integer> removedNodes() throws IOException {
    Map<MachineAddress, Integer> removed = new HashMap<>();
    if (Files.exists(removedFile())) {
      REMOVED_LINE
          .matcher(TextFile.read(removedFile()))
          .results()
          .forEach(line ->
              removed.put(new MachineAddress(line.group(2)), Integer.valueOf(line.group(1))));
    }
    return removed;
  }

  private Path removedFile() {
    return file.resolveSibling("removed.txt");
  }

  /** Returns the node at an address. Release 0.6 left the nodes of removed machines in the file. */
  private Optional<ClusterConfig.Node> node(MachineAddress address) throws IOException {
    return config().nodes().stream()
        .filter(node -> ClusterMachine.addressOf(node).equals(address))
        .findFirst();
  }

  /** Adds a machine to the cluster file if it is absent. A removed one gets its number back. */
  ClusterMachine add(MachineAddress address) throws IOException {
    if (machine(address).isEmpty()) {
      ClusterConfig config = config();
      ClusterMachine template = ClusterMachine.all(config).getLast();
      Optional<ClusterConfig.Node> previousNode = node(address);
      Map<MachineAddress, Integer> removed = removedNodes();
      int highest = removed.values().stream().reduce(config.nodes().getLast().id(), Math::max);
      int number =
          previousNode
              .map(ClusterConfig.Node::id)
              .orElse(removed.getOrDefault(address, highest + 1));
      String text = TextFile.read(file);
      if (previousNode.isEmpty()) {
        text = ClusterFileText.add(text, "nodes", "n" + number, address, template.nodeEndpoints());
      }
      save(
          ClusterFileText.add(
              text,
              "balancers",
              ClusterMachine.balancerName(number),
              address,
              template.balancer().ports()));
    }
    return machine(address).orElseThrow();
  }

  /** Revokes a machine's certificates, and removes the machine from the cluster file. */
  void remove(ClusterMachine machine) throws IOException {
    String text =
        ClusterFileText.remove(TextFile.read(file), "balancers", machine.balancer().name());
    for (CertificateNames holder : machine.certificates(config())) {
      if (certificates.issuedCertificates().containsKey(holder.file())) {
        certificates.revoke(holder.file(), clock.instant());
        // Delete the files, or flotilla cert renew would issue a valid certificate again.
        Files.deleteIfExists(tlsDirectory().resolve(holder.file() + ".key"));
        Files.delete(tlsDirectory().resolve(holder.file() + ".crt"));
      }
    }
    Files.deleteIfExists(bundle(machine));
    save(text);
    removeNode(machine.address());
  }

  /** Removes the node of a machine whose balancer is removed already, if the file has that node. */
  void removeNode(MachineAddress address) throws IOException {
    ClusterConfig.Node node = node(address).orElse(null);
    if (node == null) {
      return;
    }
    List<String> others =
        ClusterMachine.all(config()).stream().map(machine -> machine.node().name()).toList();
    String text = ClusterFileText.removeNode(TextFile.read(file), node.name(), others);
    String earlier = Files.exists(removedFile()) ? TextFile.read(removedFile()) : "";
    PrivateFile.write(
        removedFile(), earlier + "n" + node.id() + " " + address + "\n", PrivateFile.PUBLIC);
    save(text);
  }

  /** Writes every machine's bundle, after issuing the certificates that are missing or outdated. */
  List<ClusterMachine> writeBundles() throws IOException {
    ClusterConfig config = config();
    List<ClusterMachine> machines = ClusterMachine.all(config);
    List<CertificateNames> holders =
        new ArrayList<>(List.of(CertificateNames.of(config, ProcessCredentials.ADMIN)));
    machines.forEach(machine -> holders.addAll(machine.certificates(config)));
    certificates.createMissing(config, holders, List.of(), CERTIFICATE_LIFETIME, clock.instant());
    for (CertificateNames holder : holders) {
      if (!certificates.isUsable(holder)) {
        certificates.issue(
            holder.file(),
            holder.identity(),
            holder.addresses(),
            CERTIFICATE_LIFETIME,
            clock.instant());
      }
    }
    PrivateDirectory.create(bundles());
    for (ClusterMachine machine : machines) {
      PrivateFile.write(
          bundle(machine),
          MachineBundle.of(file, config, machine).toZip(),
          PrivateFile.SECRET,
          null);
    }
    return machines;
  }
}
