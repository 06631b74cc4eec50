package dev.flotilla.launcher.setup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.common.tls.Pem;
import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.config.ClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the setup steps that need no running cluster. {@code ThreeMachinesIT} covers all steps. */
final class SetupCommandTest {
  private static final String CREATE = "create 10.0.0.1 10.0.0.2 10.0.0.3";

  @TempDir private Path folder;

  private Path file() {
    return folder.resolve("cluster.yaml");
  }

  private String setup(int exitCode, String arguments) {
    CommandRun run = new CommandRun();
    List<String> words = new ArrayList<>(List.of(("setup " + arguments).split(" ")));
    words.addAll(List.of("--cluster", file().toString()));
    assertThat(run.run(words.toArray(String[]::new))).as(run::err).isEqualTo(exitCode);
    return run.out() + run.err();
  }

  private MachineBundle bundle(String address) throws IOException {
    return MachineBundle.read(Files.newInputStream(folder.resolve("bundles/" + address + ".zip")));
  }

  private void edit(String regex, String replacement) throws IOException {
    Files.writeString(file(), Files.readString(file()).replaceAll(regex, replacement));
  }

  @Test
  void aBundleHasOnlyItsMachinesKeysAndARepeatChangesNothing() throws IOException {
    setup(0, CREATE);
    MachineBundle bundle = bundle("10.0.0.2");
    assertThat(bundle.files())
        .containsOnlyKeys(
            "cluster.yaml",
            "tls/ca.crt",
            "tls/n2.crt",
            "tls/n2.key",
            "tls/balancer-b2.crt",
            "tls/balancer-b2.key");
    assertThat(bundle.machine().balancer().ports()).containsKeys("redis", "redis-sentinel");
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(folder.resolve("bundles/10.0.0.2.zip"))))
        .isEqualTo("rw-------");

    for (String repeat :
        List.of(CREATE, "create", "create 10.0.0.3,10.0.0.1,10.0.0.2", "add 10.0.0.2")) {
      setup(0, repeat);
      assertThat(bundle("10.0.0.2").files()).isEqualTo(bundle.files());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          create                            | flotilla setup create ADDRESS
          finish                            | There is no
          add db4                           | There is no
          create db1 db2                    | two machines would stop
          create db1 db2 DB1                | given twice
          create fd00::1 [fd00:0::1] db3    | given twice
          create db1 db2 root@db3           | without a user or a port
          create db1 db2 10.0.0.3:7001      | without a user or a port
          create db1 db2 10.0.0.300         | found 10.0.0.300
          create db1 db2 ../db3             | found ../db3
          create db1 db2 localhost          | cannot reach
          create db1 db2 127.0.0.2          | cannot reach
          create db1 db2 0.0.0.0            | cannot reach
          create db1 db2 fe80::1            | cannot reach
          create db1 db2 db3 --name my/shop | --name
          create db1 db2 db3 --groups 0     | 1 to 99
          create db1 db2 db3 --groups 100   | 1 to 99
          """)
  void wrongArgumentsWriteNothing(String arguments, String message) {
    assertThat(setup(ExitCode.USAGE, arguments)).contains(message);
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void anEarlierClusterIsNeverOverwritten() throws IOException {
    setup(0, CREATE);
    String before = Files.readString(file());
    assertThat(setup(ExitCode.BAD_CONFIGURATION, "create 10.0.0.1 10.0.0.2 10.0.0.4"))
        .contains("setup add");
    assertThat(setup(ExitCode.BAD_CONFIGURATION, CREATE + " --name other"))
        .contains("the cluster production");
    assertThat(setup(ExitCode.BAD_CONFIGURATION, "remove 10.0.0.3"))
        .contains("First add the replacement");
    assertThat(setup(ExitCode.NOT_FOUND, "remove 10.0.0.4")).contains("has no machine");
    Files.delete(folder.resolve("tls/ca.key"));
    assertThat(setup(ExitCode.BAD_CONFIGURATION, "add 10.0.0.4")).contains("no ca.key");
    assertThat(file()).hasContent(before);

    Files.delete(file());
    assertThat(setup(ExitCode.BAD_CONFIGURATION, CREATE)).contains("an earlier cluster file");
  }

  @Test
  void aListOfMachinesMayComeFromWindows() throws IOException {
    assertThat(setup(0, "create \uFEFFdb1\r db2\r\ndb3\r \r")).contains("Windows line ends");
    setup(0, "add db4\r");
    assertThat(bundle("db4").config().nodes())
        .extracting(node -> node.grpc().advertise().host())
        .containsExactly("db1", "db2", "db3", "db4");
  }

  @Test
  void theNumberOfGroupsIsAdvisedAndMayChangeUntilTheClusterIsInitialised() throws IOException {
    assertThat(setup(0, CREATE)).contains("1 group,", "3 if each machine has 2 cores", "12 with 8");
    setup(0, "add 10.0.0.4");
    assertThat(setup(0, "create --groups 4")).doesNotContain("cores");
    ClusterConfig config = bundle("10.0.0.1").config();
    assertThat(config.groups(GroupKind.KV))
        .extracting(ClusterConfig.Group::nodes)
        .containsExactly(List.of(1, 2, 3), List.of(1, 2, 4), List.of(1, 3, 4), List.of(2, 3, 4));
    assertThat(config.etcdGroup()).isPresent();

    Files.writeString(folder.resolve("tls/root.token"), "token");
    setup(0, "create --groups 4");
    assertThat(setup(ExitCode.BAD_CONFIGURATION, "create --groups 12"))
        .contains("flotilla groups add");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRemovedNodeLeavesTheFileAndKeepsItsNumber(boolean byEarlierRelease) throws IOException {
    setup(0, "create db1 db2 db3 db4 --groups 2");
    edit("g2, nodes: .*", "g2, nodes: [n1, n2, n3, n4]}");
    if (byEarlierRelease) {
      Files.writeString(
          file(), ClusterFileText.remove(Files.readString(file()), "balancers", "b4"));
    } else {
      new SetupDirectory(file(), Clock.systemUTC()).remove(bundle("db4").machine());
    }
    setup(0, "remove db4");

    assertThat(file()).content().doesNotContain("n4", "db4");
    assertThat(bundle("db1").config().groups())
        .allSatisfy(group -> assertThat(group.nodes()).containsExactlyInAnyOrder(1, 2, 3));
    assertThat(setup(0, "add db5")).contains("n5 and b5");
  }

  @Test
  void aCorrectedAddressGetsNewCertificates() throws IOException {
    setup(0, CREATE);
    String key = bundle("10.0.0.1").text("tls/n1.key");
    edit("10.0.0.3", "10.0.0.33");
    setup(0, "create");

    assertThat(bundle("10.0.0.1").text("tls/n1.key")).isEqualTo(key);
    assertThat(bundle("10.0.0.33").machine().node().name()).isEqualTo("n3");
    for (String name : List.of("tls/n3.crt", "tls/balancer-b3.crt")) {
      assertThat(CertificateDirectory.addresses(Pem.certificates(folder.resolve(name)).getFirst()))
          .contains("10.0.0.33");
    }
  }

  @Test
  void machinesMayHaveHostNamesAndIpv6Addresses() throws IOException {
    setup(0, "create DB1.example.com [FD00:0::2] db3 db4 db5 db6 db7 --name 007");
    ClusterConfig.Endpoint named = bundle("db1.example.com").machine().node().grpc();
    assertThat(named.advertise()).hasToString("db1.example.com:7001");
    assertThat(named.listen().isWildcard()).isTrue();
    MachineBundle second = bundle("fd00::2");
    assertThat(second.machine().node().grpc().listen()).hasToString("[fd00::2]:7001");
    assertThat(second.config().clusterId()).isEqualTo("007");
    assertThat(second.config().groupNamed("g2").nodes()).containsExactly(4, 5, 6);

    setup(0, "add fd00::2");
    assertThat(bundle("fd00::2").files()).isEqualTo(second.files());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "  ", "    "})
  void addingAndRemovingKeepTheOperatorsEdits(String indent) throws IOException {
    setup(0, CREATE);
    edit(":6379", ":6380");
    edit("    etcd: .*", "# no etcd");
    edit("(?m)^  ", indent);
    edit("\\z", "\n# Ours.\ntimings:\n  heartbeat: 60ms");
    setup(0, "add db4");
    MachineBundle added = bundle("db4");
    assertThat(added.machine().balancer().ports()).doesNotContainKey("etcd");
    assertThat(added.text("cluster.yaml"))
        .contains("db4:6380", "\n# Ours.\ntimings:\n  heartbeat: 60ms");

    MachineBundle removed = bundle("10.0.0.3");
    new SetupDirectory(file(), Clock.systemUTC()).remove(removed.machine());
    setup(0, "remove 10.0.0.3");
    assertThat(folder.resolve("bundles/10.0.0.3.zip")).doesNotExist();
    assertThat(bundle("db4").files()).containsKey("tls/ca.crl");
    assertThat(bundle("db4").config().balancers())
        .extracting(ClusterConfig.NamedBalancer::name)
        .containsExactly("b1", "b2", "b4");

    assertThat(setup(0, "add 10.0.0.3")).contains("n3 and b3");
    assertThat(bundle("10.0.0.3").text("tls/n3.key")).isNotEqualTo(removed.text("tls/n3.key"));
  }
}
