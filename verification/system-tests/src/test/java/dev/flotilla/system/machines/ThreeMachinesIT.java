package dev.flotilla.system.machines;

import static dev.flotilla.system.machines.ThreeMachines.MACHINES;
import static dev.flotilla.system.machines.ThreeMachines.STEPS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.HostTools;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows docs/start/three-machines.md, on machines that have only the package. */
final class ThreeMachinesIT {
  private static final String REDIS = "redis-cli --tls --cacert ~/shop/tls/ca.crt -h ";
  private static final String APP = "REDISCLI_AUTH=$(cat ~/shop/tls/app.token) ";
  private static final String INSTALL = "flotilla setup install";

  private static Path deb;

  @TempDir private Path folder;

  @BeforeAll
  static void pack(@TempDir Path packages) {
    deb = ThreeMachines.debianPackage(packages);
  }

  @Test
  void everyStepCanBeRepeatedAndAMachineReplaced() throws IOException {
    try (ThreeMachines cluster = ThreeMachines.start(folder, deb, STEPS)) {
      assertThat(cluster.operate(REDIS + "10.0.0.1 get greeting")).contains("NOAUTH");
      assertThat(cluster.follow("5. Connect an application"))
          .startsWith("OK\nhello\n")
          .contains("\n6379\n");
      for (int machine : MACHINES) {
        assertThat(cluster.machine(machine).attempt("java -version").exit()).isEqualTo(127);
        assertThat(
                cluster
                    .machine(machine)
                    .run("find /etc/flotilla /root /tmp -name '*.key' -printf '%f %u %m\\n'")
                    .lines())
            .containsExactlyInAnyOrder(
                "n" + machine + ".key flotilla 600", "balancer-b" + machine + ".key flotilla 600");
      }
      cluster.follow("Back up");
      eventually(
          () -> assertThat(cluster.operate("flotilla status")).containsIgnoringCase("backup"));
      eventually(() ->
          assertThat(cluster.machine(1).run("cat /var/log/flotilla-backup.log"))
              .contains("is complete"));
      String processes = cluster.machine(1).run("cat /run/units/*");
      repeatEachStep(cluster);
      replaceAtAnotherAddress(cluster);
      replaceAtTheSameAddress(cluster);

      String certificate = HostTools.read(cluster.machine(1).file("/etc/flotilla/tls/n1.crt"));
      cluster.follow("Renew the certificates");
      assertThat(cluster.machine(1).file("/etc/flotilla/tls/n1.crt"))
          .content()
          .isNotEqualTo(certificate);
      repeatTheBackupStep(cluster);
      assertThat(cluster.machine(1).run("cat /run/units/*"))
          .as("nothing has restarted")
          .isEqualTo(processes);

      // Only the two replacements are left, so both must have the data and vote.
      eventually(() -> cluster.operate("flotilla restart check n1"));
      cluster.kill(1);
      eventually(() ->
          assertThat(cluster.operate(REDIS + "10.0.0.4 getset greeting hello"))
              .isEqualTo("hello\n"));
    }
  }

  private static void repeatEachStep(ThreeMachines cluster) throws IOException {
    String checksums = "cksum ~/shop/cluster.yaml ~/shop/*/*";
    String before = cluster.operate(checksums);
    StringBuilder printed = new StringBuilder();
    for (String step : STEPS) {
      printed.append(cluster.follow(step));
    }
    assertThat(printed)
        .contains(
            "already initialised",
            String.join(" ", cluster.sentinels()),
            ThreeMachines.MASTER_NAME,
            cluster.token());
    assertThat(cluster.operate(checksums)).isEqualTo(before);
  }

  private static void repeatTheBackupStep(ThreeMachines cluster) throws IOException {
    Path installed = cluster.machine(1).file("/etc/flotilla/tls/backup.crt");
    String renewed = HostTools.read(cluster.operatorFile("shop/tls/backup.crt"));
    assertThat(installed).content().isNotEqualTo(renewed);
    cluster.follow("Back up");
    assertThat(installed).hasContent(renewed);
    assertThat(cluster.machine(1).run("stat -c '%U %a' /etc/flotilla/tls/backup.key"))
        .isEqualTo("flotilla 600\n");
  }

  private static void replaceAtAnotherAddress(ThreeMachines cluster) throws IOException {
    String asOldMachine =
        "curl -fsS --cacert shop/tls/ca.crt --cert n3.crt --key n3.key https://10.0.0.1:8081/metrics -o /dev/null";
    cluster.operate("cp shop/tls/n3.* . && " + asOldMachine);
    cluster.kill(3);
    String start = "ssh root@" + cluster.address(3) + " systemctl start flotilla-node@n3";
    assertRefused(cluster, "flotilla members add g1 n3", 1, start);
    assertRefused(cluster, "flotilla members add g1 n4", 2, "flotilla setup add");
    cluster.follow("Add a machine");
    assertRefused(cluster, "flotilla setup remove 10.0.0.2", 1, "still runs");
    cluster.follow("Replace a machine");
    cluster.operate("flotilla setup add 10.0.0.4 && flotilla setup remove 10.0.0.3");
    assertThat(cluster.operate("flotilla status && flotilla balancers"))
        .contains("n2", "n4", "b4")
        .doesNotContain("n3", "b3");
    eventually(
        () -> assertThat(cluster.attempt(asOldMachine).exit()).as("it is revoked").isNotZero());
  }

  private static void replaceAtTheSameAddress(ThreeMachines cluster) throws IOException {
    cluster.machine(2).erase();
    cluster.machine(2).boot();
    cluster.follow(STEPS.getFirst());
    cluster.follow(STEPS.get(2));
    cluster.awaitReady(2);
  }

  @Test
  void mistakesCanBeCorrectedWithHostNamesAndIpv6() throws IOException {
    try (ThreeMachines cluster = ThreeMachines.start(folder, deb, STEPS.subList(0, 1))) {
      for (int number = 1; number <= MachineNetwork.OPERATOR; number++) {
        // Debian gives a machine's own name a loopback address.
        cluster
            .machine(number)
            .run(
                "ip addr add fd00::%s/64 dev eth0 nodad && printf '127.0.0.1 localhost\\n%s db2.test\\n' >/etc/hosts"
                    .formatted(number, number == 2 ? "127.0.1.1" : cluster.address(2)));
      }
      String inShop = "mkdir -p shop; cd shop; ";
      List<String> installs =
          List.of(install(1, "fd00::1"), install(2, "db2.test"), install(3, "10.0.0.3"));

      cluster.operate(inShop + "flotilla setup create --name shop fd00::1 db2.test 10.0.0.33");
      cluster.operate(installs.getFirst());
      assertRefused(cluster, install(3, "10.0.0.33"), 78, "not an address of this machine");
      assertRefused(cluster, install(3, "db2.test"), 78, "is for db2.test");
      assertRefused(
          cluster,
          installs.get(1).replace(INSTALL, "setpriv --reuid nobody " + INSTALL),
          78,
          "sudo");
      assertRefused(
          cluster, inShop + "flotilla setup finish --timeout 1s", 5, "n2 (db2.test:7001)");

      // Another program has Redis's port.
      cluster
          .machine(2)
          .run(
              "perl -MIO::Socket::INET -e '$port = IO::Socket::INET->new(LocalPort => 6379, Listen => 1) or die; fork or sleep'");
      assertRefused(cluster, installs.get(1), 1, "port 6379");

      cluster.operate(
          inShop
              + "sed -i 's/10.0.0.33/10.0.0.3/; s/:6379/:6380/g' cluster.yaml; flotilla setup create");
      installs.forEach(cluster::operate);
      // An existing token with empty nodes looks like a cluster that has lost all of its disks.
      cluster.operate("echo earlier >shop/tls/root.token");
      assertRefused(
          cluster, inShop + "flotilla setup finish --timeout 1s", 78, "initialised before");
      cluster.operate("grep earlier shop/tls/root.token && rm shop/tls/root.token");
      assertThat(cluster.operate(inShop + "flotilla setup finish"))
          .contains("rediss://[fd00::1]:6380");
      assertThat(cluster.operate(APP + REDIS + "fd00::1 -p 6380 set greeting hello"))
          .isEqualTo("OK\n");
      cluster.operate("flotilla nodes --cluster shop/cluster.yaml");

      // The operator loses the directory that holds the CA and both tokens.
      String earlier = "REDISCLI_AUTH=" + cluster.token() + " ";
      cluster.operate(
          "rm -r shop; "
              + inShop
              + "ssh root@10.0.0.1 cat /etc/flotilla/cluster.yaml >cluster.yaml; flotilla setup create");
      assertRefused(cluster, installs.getFirst(), 78, "--new-authority");
      installs.forEach(install -> cluster.operate(install + " --new-authority"));
      cluster.operate(inShop + "flotilla setup finish");
      for (String login : List.of(APP, earlier)) {
        eventually(() ->
            assertThat(cluster.operate(login + REDIS + "db2.test -p 6380 get greeting"))
                .isEqualTo("hello\n"));
      }
    }
  }

  private static String install(int machine, String bundle) {
    return "ssh root@10.0.0.%s %s - < ~/shop/bundles/%s.zip".formatted(machine, INSTALL, bundle);
  }

  private static void assertRefused(
      ThreeMachines cluster, String command, int exitCode, String text) {
    HostTools.Ran ran = cluster.attempt(command);
    assertThat(ran.text()).as(command).contains(text);
    assertThat(ran.exit()).as(ran.text()).isEqualTo(exitCode);
  }

  private static void eventually(Runnable assertion) {
    Awaitility.await().atMost(Duration.ofMinutes(2)).untilAsserted(assertion::run);
  }
}
