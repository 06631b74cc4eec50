package dev.flotilla.launcher.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.env.NodeIdentityFile;
import dev.flotilla.server.config.HostPort;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BundleInstallerTest {
  @TempDir private Path root;
  @TempDir private Path operator;

  private final Set<String> active = new LinkedHashSet<>();
  private final List<String> restarted = new ArrayList<>();

  /** The machine db1, in a temporary directory. */
  private final class Host implements ServiceHost {
    @Override
    public Path path(Path absolute) {
      return Path.of(root + absolute.toString());
    }

    @Override
    public UserPrincipal serviceUser() throws IOException {
      return Files.getOwner(Files.createDirectories(etc("tls")));
    }

    @Override
    public boolean hasAddress(MachineAddress address) {
      return address.host().equals("db1");
    }

    @Override
    public void requireFree(Map<String, HostPort> addresses) {}

    @Override
    public boolean isActive(String unit) {
      return active.contains(unit);
    }

    @Override
    public void systemctl(String... arguments) {
      (arguments[0].equals("restart") ? restarted : active).add(arguments[arguments.length - 1]);
    }

    @Override
    public void awaitListening(String unit, HostPort address) {}
  }

  private Path etc(String name) {
    return root.resolve("etc/flotilla").resolve(name);
  }

  private MachineBundle bundle(String folder, int machine) throws IOException {
    SetupDirectory directory =
        new SetupDirectory(operator.resolve(folder + "/cluster.yaml"), Clock.systemUTC());
    directory.create(
        "shop", Stream.of("db1", "db2", "db3").map(MachineAddress::new).toList(), null);
    return MachineBundle.read(
        Files.newInputStream(directory.bundle(directory.writeBundles().get(machine - 1))));
  }

  private void install(MachineBundle bundle) throws Exception {
    new BundleInstaller(new Host(), bundle).install(false, false);
  }

  private void force(MachineBundle bundle) throws Exception {
    new BundleInstaller(new Host(), bundle).install(true, true);
  }

  private void createData(String cluster, int node) throws IOException {
    Path folder = Files.createDirectories(root.resolve("var/lib/flotilla/n" + node));
    NodeIdentityFile.openOrCreate(new NioDisk(folder), cluster, node, new Random(1), List.of());
  }

  @Test
  void aRepeatKeepsTheOperatorsVariablesAndRestartsNothing() throws Exception {
    install(bundle("a", 1));
    createData("shop", 1);
    Files.writeString(etc("balancer.env"), "FLOTILLA_MEMORY=2GiB\n", StandardOpenOption.APPEND);
    install(bundle("a", 1));

    assertThat(active).containsExactly("flotilla-node@n1", "flotilla-balancer");
    assertThat(restarted).isEmpty();
    assertThat(etc("balancer.env")).hasContent("FLOTILLA_BALANCER_NAME=b1\nFLOTILLA_MEMORY=2GiB\n");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(etc("tls/n1.key"))))
        .isEqualTo("rw-------");
  }

  @Test
  void aCorrectionBeforeTheClusterIsInitialisedTakesEffectAtOnce() throws Exception {
    install(bundle("a", 1));
    Files.writeString(
        operator.resolve("a/cluster.yaml"), "reads: {lease: true}", StandardOpenOption.APPEND);
    install(bundle("a", 1));
    assertThat(restarted).containsExactlyElementsOf(active);
  }

  @Test
  void anotherMachinesBundleIsRefused() {
    assertThatThrownBy(() -> install(bundle("a", 2))).hasMessageContaining("is for db2");
    assertThat(etc("tls")).isEmptyDirectory();
    assertThat(active).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"other, 1", "shop, 2"})
  void noOptionInstallsOverAnotherNodesData(String cluster, int node) throws IOException {
    createData(cluster, node);
    assertThatThrownBy(() -> force(bundle("a", 1)))
        .hasMessageContaining("has the data of cluster %s, node %s", cluster, node);
    assertThat(etc("tls")).isEmptyDirectory();
  }

  @Test
  void aClusterWithTheSameNameIsToldApartByItsAuthority() throws Exception {
    createData("shop", 1);
    assertThatThrownBy(() -> install(bundle("a", 1))).hasMessageContaining("authority");
    force(bundle("a", 1));
    assertThatThrownBy(() -> install(bundle("b", 1))).hasMessageContaining("authority");

    new CertificateDirectory(operator.resolve("a/tls")).createAuthority("shop", Instant.now());
    install(bundle("a", 1));
    assertThat(etc("tls/ca.crt")).hasSameTextualContentAs(operator.resolve("a/tls/ca.crt"));
  }

  @Test
  void anOldBundleDoesNotUndoARevocation() throws Exception {
    for (String holder : List.of("n2", "n3")) {
      MachineBundle old = bundle("a", 1);
      new CertificateDirectory(operator.resolve("a/tls")).revoke(holder, Instant.now());
      install(bundle("a", 1));
      assertThatThrownBy(() -> install(old)).hasMessageContaining("outdated");
    }
  }

  @Test
  void aDamagedBundleOrOneWithFurtherFilesIsRefused() throws IOException {
    MachineBundle bundle = bundle("a", 1);
    byte[] flipped = bundle.toZip();
    flipped[200] ^= 1;
    byte[] truncated = Arrays.copyOf(bundle.toZip(), flipped.length / 2);
    bundle.files().put("../further", "text");
    for (byte[] wrong : List.of(new byte[0], flipped, truncated, bundle.toZip())) {
      assertThatThrownBy(() -> MachineBundle.read(new ByteArrayInputStream(wrong)))
          .hasMessageContaining("damaged");
    }
  }
}
