package dev.flotilla.system.machines;

import static dev.flotilla.system.machines.ThreeMachines.MACHINES;
import static dev.flotilla.system.machines.ThreeMachines.STEPS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.tls.CertificateIdentity;
import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.system.cluster.HostTools;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Causes incidents on the machines of docs/start/three-machines.md, and repairs each with the
 * commands that {@code flotilla status} prints.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class IncidentsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String DATA = "/var/lib/flotilla";

  @TempDir private static Path folder;
  @AutoClose private static ThreeMachines cluster;

  @BeforeAll
  static void start() throws IOException {
    cluster = ThreeMachines.start(folder, ThreeMachines.debianPackage(folder), STEPS.subList(0, 1));
    // This machine gets a disk that the test can fill.
    cluster
        .machine(2)
        .run(
            "mount -n -t tmpfs -o size=1g,mode=750 tmpfs %1$s && chown flotilla: %1$s"
                .formatted(DATA));
    for (String step : STEPS.subList(1, STEPS.size())) {
      cluster.follow(step);
    }
    cluster.operate("flotilla set greeting hello");
    awaitHealthy();
  }

  @Test
  @Order(0)
  void everyCommandOnAServerFitsTheInstallation() {
    LinuxMachine machine = cluster.machine(1);
    String classFile = EveryCommand.class.getName().replace('.', '/') + ".class";
    HostTools.run(
        "install",
        "-D",
        "target/test-classes/" + classFile,
        machine.file("/tmp/" + classFile).toString());
    String checksums = "sha256sum /etc/flotilla/cluster.yaml /etc/flotilla/tls/*";
    String before = machine.run(checksums);
    for (String user : List.of("root", "nobody")) {
      String printed =
          machine.run(
              """
              install -d -o %1$s /tmp/%1$s && cd /tmp/%1$s &&
              setpriv --reuid %1$s --regid "$(id -g %1$s)" --clear-groups /opt/flotilla/runtime/bin/java \
                -XX:TieredStopAtLevel=1 -Dflotilla.backupPlugins=/opt/flotilla/lib/backup \
                -cp '/opt/flotilla/lib/*:/tmp' %2$s </dev/null\
              """
                  .formatted(user, EveryCommand.class.getName()));
      assertThat(printed.split("(?m)^\\$ ", -1))
          .as(user)
          .hasSizeGreaterThan(100)
          .anyMatch(run -> run.startsWith("stop") && run.contains("systemctl stop"))
          .anyMatch(run -> run.startsWith("restart --rolling") && run.contains("--exec"))
          .anyMatch(run -> run.startsWith("export") && run.contains("no admin key"))
          .filteredOn(run -> !run.startsWith("logs\n"))
          .allSatisfy(run ->
              assertThat(run)
                  .doesNotContainPattern("Exception|chown|with: flotilla (up|start|cert create)"));
    }
    assertThat(machine.run(checksums)).isEqualTo(before);
    assertThat(machine.run("find " + DATA + " -ignore_readdir_race -user root")).isEmpty();
  }

  @Test
  @Order(1)
  void stoppedServices() {
    cluster.machine(2).run("systemctl stop flotilla-node@n2");
    String remedy = "start n2 on " + cluster.address(2);
    List<String> commands = awaitFinding(remedy);
    assertThat(cluster.machine(1).run("flotilla status"))
        .as("a server needs no option")
        .contains(remedy, commands.getFirst());
    assertThat(cluster.machine(1).attempt("setpriv --reuid nobody flotilla status").text())
        .contains("permission denied", "sudo");
    commands.forEach(cluster::operate);
    awaitHealthy();

    cluster.killBalancer(1);
    awaitFinding("b1: this balancer is down").forEach(cluster::operate);
    awaitHealthy();
  }

  @Test
  @Order(2)
  void filesOfTheWrongOwner() {
    LinuxMachine machine = cluster.machine(1);
    machine.run("systemctl stop flotilla-node@n1");
    HostTools.Ran asRoot = machine.attempt("timeout 60 flotilla node n1");
    assertThat(asRoot.exit()).as(asRoot.text()).isEqualTo(78);
    assertThat(asRoot.text()).contains("systemctl start flotilla-node@n1");

    machine.run("chown -R root " + DATA + "/n1/wal");
    List<String> commands = awaitFinding("start n1 on " + cluster.address(1));
    commands.forEach(cluster::operate);
    String advice = "As root on this machine: ";
    eventually(() -> {
      assertThat(cluster.operate(commands.getLast())).contains("belongs to root", advice);
      assertThat(machine.attempt("systemctl is-active flotilla-node@n1").exit()).isNotZero();
    });
    String journal = cluster.operate(commands.getLast());
    machine.run(
        journal
            .substring(journal.lastIndexOf(advice) + advice.length())
            .lines()
            .toList()
            .getFirst());
    awaitHealthy();
  }

  @Test
  @Order(3)
  void aFullDisk() {
    // Half of the default of limits.disk-reserve-bytes stays free.
    cluster
        .machine(2)
        .run(
            "fallocate -l $(( $(df --output=avail -B1 %1$s | tail -n 1) - (32 << 20) )) %1$s/forgotten.tar"
                .formatted(DATA));
    String usage = cluster.operate(awaitFinding("folder on " + cluster.address(2)).getFirst());

    // The runbook leaves the choice among the files outside the node's directory to the operator.
    String largest =
        usage
            .lines()
            .map(line -> line.substring(line.indexOf('\t') + 1))
            .filter(file -> file.startsWith(DATA + "/") && !file.startsWith(DATA + "/n2"))
            .findFirst()
            .orElseThrow();
    cluster.machine(2).run("rm " + largest);
    awaitHealthy();
  }

  @Test
  @Order(4)
  void expiredCertificates() throws IOException {
    CertificateDirectory tls = new CertificateDirectory(cluster.operatorFile("shop/tls"));
    for (Map.Entry<String, X509Certificate> old : tls.issuedCertificates().entrySet()) {
      tls.issue(
          old.getKey(),
          CertificateIdentity.of(old.getValue()).getFirst(),
          CertificateDirectory.addresses(old.getValue()),
          Duration.ofDays(1),
          Instant.now().minus(Duration.ofDays(2)));
    }
    for (int machine : MACHINES) {
      cluster.operate(
          "cd ~/shop/tls; for f in n%1$d.* balancer-b%1$d.*; do ssh root@%2$s \"cat >/etc/flotilla/tls/$f\" <$f; done"
              .formatted(machine, cluster.address(machine)));
      // A connection lasts as long as the certificate with which it was opened.
      cluster.machine(machine).run("systemctl restart flotilla-node@n" + machine);
    }
    List<String> commands =
        awaitFinding("n1, n2(,| and) n3.* each has a certificate that has expired");
    assertThat(cluster.attempt("flotilla status").text())
        .doesNotContain("systemctl start flotilla-node");
    commands.forEach(cluster::operate);
    awaitHealthy();
  }

  @Test
  @Order(5)
  void aDeadMachine() throws IOException {
    cluster.kill(3);
    List<String> commands =
        awaitFinding(
            "shares with b3.*flotilla setup add, then flotilla setup remove " + cluster.address(3));
    assertThat(cluster.attempt(commands.getFirst()).exit()).as("ssh fails").isEqualTo(255);

    cluster.follow("Add a machine");
    cluster.follow("Replace a machine");
    awaitHealthy();
    assertThat(cluster.operatorFile("shop/cluster.yaml")).content().doesNotContain("n3", "b3");
  }

  /** Waits for a finding whose text contains the pattern, and returns the commands below it. */
  private static List<String> awaitFinding(String pattern) {
    return Awaitility.await(pattern)
        .atMost(TIMEOUT)
        .until(
            () ->
                cluster
                    .attempt("flotilla status")
                    .text()
                    .lines()
                    .dropWhile(line -> !line.matches(".*" + pattern + ".*"))
                    .skip(1)
                    .takeWhile(line -> !line.contains("docs/operate/runbook.md"))
                    .map(String::strip)
                    .toList(),
            commands -> !commands.isEmpty());
  }

  /** Findings about slowness are ignored, because all machines share the test's cores and disk. */
  private static void awaitHealthy() {
    eventually(() -> {
      String status = cluster.operate("flotilla status");
      assertThat(status)
          .doesNotContainPattern("runbook.md: (?!FlotillaNodeDegraded|FlotillaSlowFsync)")
          .doesNotContain("is down", "is stopped");
      assertThat(cluster.operate("flotilla health && flotilla get greeting")).contains("hello");
    });
  }

  private static void eventually(Runnable assertion) {
    Awaitility.await().atMost(TIMEOUT).untilAsserted(assertion::run);
  }
}
