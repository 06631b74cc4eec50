package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.TestCluster;
import dev.flotilla.testing.Checkout;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.MockProxy;
import dev.flotilla.testing.MockS3;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the aspects of backup targets that need real processes: environment variables, signals and
 * the long-running service.
 */
final class BackupTargetsIT {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final Path COMPANY =
      Checkout.ROOT.resolve("tools/backup-plugins/src/test/resources/company");

  @TempDir static Path data;
  private static TestCluster cluster;

  @TempDir Path temp;
  private final Map<String, String> variables = new HashMap<>();
  private final List<Process> started = new ArrayList<>();
  private MockS3 s3;
  private Path log;

  @BeforeAll
  static void start() throws IOException {
    cluster = ClusterBuilder.in(data.resolve("data")).up("--groups", "1");
  }

  @AfterAll
  static void stop() throws IOException {
    cluster.close();
  }

  @BeforeEach
  void startS3() throws IOException {
    s3 = new MockS3();
    variables.put("AWS_ENDPOINT_URL", s3.endpoint().toString());
    variables.put("AWS_ACCESS_KEY_ID", "id");
    variables.put("AWS_SECRET_ACCESS_KEY", "secret");
    for (String name : List.of("http_proxy", "https_proxy", "no_proxy")) {
      variables.put(name, "");
      variables.put(name.toUpperCase(Locale.ROOT), "");
    }
  }

  @AfterEach
  void stopAll() {
    started.forEach(process -> process.destroyForcibly().onExit().join());
    s3.close();
  }

  private Process begin(String command) throws IOException {
    log = temp.resolve(started.size() + ".log");
    String words =
        command
            .replace("CLUSTER", "-c " + cluster.directory())
            .replace("TEMP", temp.toString())
            .replace("BUCKET", "s3://" + MockS3.BUCKET + "/" + temp.getFileName());
    started.add(TestCluster.begin(log, variables, words.split(" ")));
    return started.getLast();
  }

  private String end(Process process, int exitCode) throws Exception {
    assertThat(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as(Files.readString(log)).isEqualTo(exitCode);
    return Files.readString(log);
  }

  private String run(String command) throws Exception {
    return end(begin(command), ExitCode.DONE);
  }

  private void until(Callable<Boolean> condition) throws Exception {
    await().atMost(PATIENCE).until(() -> condition.call() || !started.getLast().isAlive());
    assertThat(condition.call()).as(Files.readString(log)).isTrue();
  }

  private void untilLogged(String words) throws Exception {
    until(() -> Files.readString(log).contains(words));
  }

  private Process startService(String target) throws Exception {
    Process service =
        begin("backup run " + target + " CLUSTER --spool TEMP/spool --cut-every 200ms");
    untilLogged("is complete");
    return service;
  }

  private void stopService(Process service) throws Exception {
    service.destroy();
    assertThat(end(service, ExitCode.DONE)).contains("the archive has all").doesNotContain("gap");
  }

  private static List<Path> files(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.toList();
    }
  }

  @Test
  void anUnmountedFolderIsAnOutage() throws Exception {
    Path target = temp.resolve("disk");
    Process service = startService("TEMP/disk");
    assertThat(Files.getPosixFilePermissions(files(temp.resolve("spool")).getFirst()))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    Files.move(target, temp.resolve("away"));
    until(() -> Files.exists(target) || Files.readString(log).contains("has vanished"));
    assertThat(target).doesNotExist();
    Files.move(temp.resolve("away"), target);
    untilLogged("works again");
    stopService(service);
    CommandRun verify = new CommandRun();
    assertThat(verify.run("backup", "verify", target.toString())).as(verify::out).isZero();
  }

  @Test
  void anEmptiedBucketIsAnOutage() throws Exception {
    Process service = startService("BUCKET --no-encryption");
    Map<String, byte[]> saved = new HashMap<>();
    // Empty the bucket just before a PUT, when no other PUT is in progress.
    s3.fault =
        request -> {
          if (request.action().equals("PUT") && request.key().contains("/log/")) {
            s3.fault = _ -> null;
            saved.putAll(s3.objects);
            s3.objects.clear();
          }
          return null;
        };
    until(() -> isRefilled(saved) || Files.readString(log).contains("objects have vanished"));
    assertThat(isRefilled(saved)).isFalse();
    s3.objects.putAll(saved);
    untilLogged("works again");
    stopService(service);
    assertThat(run("backup verify BUCKET")).contains("Intact");
  }

  private boolean isRefilled(Map<String, byte[]> saved) {
    return !saved.isEmpty()
        && s3.objects.keySet().stream().noneMatch(key -> key.contains("/objects/"))
        && s3.objects.size() > 3;
  }

  @Test
  void aRoleReachesACompanysServerThroughAProxyAndOutlastsItsErrors() throws Exception {
    try (MockS3 company = MockS3.withTls(COMPANY.resolve("server.p12"));
        MockProxy proxy = new MockProxy(company.endpoint(), "user:p@ss")) {
      variables.put("AWS_ENDPOINT_URL", company.endpoint().toString());
      variables.put("AWS_ACCESS_KEY_ID", "");
      variables.put("AWS_SECRET_ACCESS_KEY", "");
      variables.put("AWS_ROLE_ARN", "arn:aws:iam::1:role/backup");
      variables.put(
          "AWS_WEB_IDENTITY_TOKEN_FILE", Files.writeString(temp.resolve("token"), "t").toString());
      variables.put("AWS_CA_BUNDLE", COMPANY.resolve("authority.pem").toString());
      variables.put("HTTPS_PROXY", "http://user:p%40ss@" + proxy.address());
      AtomicInteger errors = new AtomicInteger(4);
      company.fault =
          request ->
              request.action().equals("PUT") && errors.getAndDecrement() > 0
                  ? MockS3.Answer.INTERNAL
                  : null;
      assertThat(run("backup create BUCKET --no-encryption CLUSTER"))
          .contains("is complete", temp.getFileName() + " at " + company.endpoint())
          .contains("InternalError");
      assertThat(company.keysOf("STS")).containsExactly("t");
      assertThat(proxy.passed).hasSameSizeAs(company.requests);
    }
  }

  @Test
  void aBucketThatLetsNothingBeReplacedOrDeletedTakesBackupsAndTheLog() throws Exception {
    s3.modes.addAll(List.of(MockS3.Mode.values()));
    run("backup create BUCKET --no-encryption CLUSTER");
    s3.objects.keySet().stream()
        .filter(key -> key.contains("/objects/"))
        .forEach(key -> s3.classes.put(key, "GLACIER"));
    assertThat(end(begin("restore BUCKET CLUSTER --dry-run"), ExitCode.FAILED)).contains("GLACIER");
    Process service = startService("BUCKET --no-encryption --no-read-back --prune-every 1s");
    until(() -> s3.objects.keySet().stream().filter(key -> key.contains("/log/")).count() > 10);
    stopService(service);
    run("restore BUCKET CLUSTER --dry-run");
    s3.thawed.addAll(s3.classes.keySet());
    assertThat(run("backup verify BUCKET")).contains("Intact: 2 backups");
  }

  /**
   * Starts the command and returns once it has written decrypted data to the directory and is
   * blocked on a download.
   */
  private Process beginAndStall(String command, Path work) throws Exception {
    CountDownLatch stalled = new CountDownLatch(1);
    s3.fault =
        request -> {
          if (request.key().contains("/objects/") && Files.exists(work)) {
            try (Stream<Path> files = Files.walk(work)) {
              if (files.anyMatch(file -> file.toString().contains("/states/"))) {
                stalled.countDown();
                new CountDownLatch(1).await();
              }
            }
          }
          return null;
        };
    Process process = begin(command);
    until(() -> stalled.getCount() == 0);
    return process;
  }

  @Test
  void noSignalLeavesDecryptedDataBehind() throws Exception {
    run("backup key create TEMP/key");
    variables.put("FLOTILLA_BACKUP_KEY", temp.resolve("key").toString());
    run("backup create BUCKET CLUSTER");
    Path work = temp.resolve("work");
    String restore = "restore BUCKET CLUSTER --dry-run --work-dir TEMP/work";
    String verify = "backup verify BUCKET --deep --work-dir TEMP/work";
    record Stop(String command, int signal) {}
    for (Stop stop : List.of(new Stop(restore, 15), new Stop(verify, 2), new Stop(restore, 1))) {
      Process process = beginAndStall(stop.command(), work);
      new ProcessBuilder("kill", "-" + stop.signal(), "" + process.pid()).start().waitFor();
      assertThat(end(process, 128 + stop.signal())).doesNotContain("error");
      assertThat(work).isEmptyDirectory();
    }

    beginAndStall(restore, work).destroyForcibly().waitFor();
    assertThat(work).isNotEmptyDirectory();
    s3.fault = _ -> null;
    run(verify);
    assertThat(work).isEmptyDirectory();

    Path restoring = temp.resolve("new/restoring");
    Process up =
        beginAndStall(
            "up --groups 1 --restore BUCKET --data-dir TEMP/new --base-port " + FreePorts.base(),
            restoring);
    up.destroy();
    assertThat(up.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(files(restoring)).containsExactly(restoring.resolve("PENDING"));
  }
}
