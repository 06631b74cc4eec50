package dev.flotilla.launcher.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.plugin.S3Settings;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.launcher.archive.ProgressDisplay;
import dev.flotilla.launcher.archive.TargetOptions;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/**
 * Tests how the backup commands resolve and validate options before contacting a target or a
 * cluster.
 */
final class BackupOptionsTest {
  private static final Map<String, String> KEYS =
      Map.of("AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "hidden");

  @TempDir Path temp;

  private static S3Settings settings(
      Map<String, String> environment, String target, String... arguments) {
    return CommandLine.populateCommand(new TargetOptions(environment), arguments)
        .s3Settings(target);
  }

  @Test
  void neitherRegionNorCredentialsAreEverLookedUp() {
    assertThatThrownBy(() -> settings(KEYS, "s3://bucket")).hasMessageContaining("region");
    assertThatThrownBy(() -> settings(Map.of(), "s3://bucket", "--s3-region=r"))
        .hasMessageContaining("AWS_ACCESS_KEY_ID is not set");
    S3Settings amazon = settings(KEYS, "s3://bucket/a/b/", "--s3-region=r");
    assertThat(amazon)
        .isEqualTo(
            new S3Settings(
                "bucket",
                "a/b/",
                "r",
                null,
                false,
                new S3Settings.AccessKey("id", "hidden", null)));
    assertThat(amazon.toString()).doesNotContain("hidden");
    assertThat(amazon.location()).isEqualTo("s3://bucket/a/b");
  }

  @Test
  void aCustomEndpointUsesPathStyleAddressing() {
    S3Settings other = settings(KEYS, "s3://bucket/", "--s3-endpoint=http://127.0.0.1:9000");
    assertThat(other.pathStyle()).isTrue();
    assertThat(other.prefix()).isEmpty();
    assertThat(other.region()).isEqualTo("us-east-1");
    assertThatThrownBy(() -> settings(KEYS, "s3://bucket", "--s3-endpoint=host:9000"))
        .hasMessageContaining("https://HOST");
    assertThatThrownBy(() -> settings(KEYS, "s3://")).hasMessageContaining("s3://BUCKET/PREFIX");
  }

  @Test
  void environmentVariablesSetTheProxyCaBundleAndWebIdentityRole() {
    Map<String, String> pod =
        Map.of(
            "AWS_ROLE_ARN", "arn:r\n",
            "AWS_WEB_IDENTITY_TOKEN_FILE", "/token",
            "AWS_CA_BUNDLE", "/ca.pem",
            "HTTPS_PROXY", "u:hidden@proxy",
            "no_proxy", ".test");
    S3Settings other = settings(pod, "s3://bucket", "--s3-endpoint=http://127.0.0.1:1");
    assertThat(other.networkOptions())
        .isEqualTo(new S3Settings.NetworkSettings("/ca.pem", "", "u:hidden@proxy", ".test"));
    assertThat(other.credentials())
        .isEqualTo(
            new S3Settings.WebIdentity("arn:r", "flotilla-backup", "/token", other.endpoint()));
    assertThat(other.toString()).doesNotContain("hidden");
  }

  @Test
  void serverSideEncryptionIsAskedForByOptionOrVariable() {
    String server = "--s3-endpoint=http://127.0.0.1:1";
    assertThat(settings(KEYS, "s3://bucket", server, "--s3-sse=aes256").sse())
        .isEqualTo(new S3Settings.ServerSideEncryption("AES256", null));
    Map<String, String> pod = new HashMap<>(KEYS);
    pod.put("FLOTILLA_BACKUP_SSE_KMS_KEY", "alias/backups\n");
    assertThat(settings(pod, "s3://bucket", server).sse())
        .isEqualTo(new S3Settings.ServerSideEncryption("aws:kms", "alias/backups"));
    assertThatThrownBy(() -> settings(pod, "s3://bucket", server, "--s3-sse=AES256"))
        .hasMessageContaining("takes no --s3-sse-kms-key");
    assertThatThrownBy(() -> settings(KEYS, "s3://bucket", server, "--s3-sse=yes"))
        .hasMessageContaining("expected AES256");
  }

  private void assertRefused(int exitCode, String message, String command) {
    CommandRun run = new CommandRun();
    assertThat(run.run(("backup " + command.replace("DIR", temp.toString())).split(" ")))
        .as(run::err)
        .isEqualTo(exitCode);
    assertThat(run.err()).contains(message);
    assertThat(temp).isEmptyDirectory();
  }

  @Test
  void badInputIsRefusedAndCreatesNothing() {
    assertRefused(
        ExitCode.USAGE,
        "needs --key or --no-encryption",
        "create s3://bucket --s3-endpoint=http://127.0.0.1:1");
    assertRefused(ExitCode.USAGE, "contradicts", "create DIR/b --key DIR/k --no-encryption");
    assertRefused(ExitCode.USAGE, "Expected a folder or s3://", "create gs://bucket");
    assertRefused(ExitCode.USAGE, "either --keep or --drop", "prune DIR/b");
    assertRefused(ExitCode.USAGE, "such as 30s", "prune DIR/b --keep 0d");
    assertRefused(ExitCode.USAGE, "needs --drop", "prune DIR/b --keep 1d --allow-last");
    assertRefused(ExitCode.USAGE, "--cut-every", "run DIR/b --cut-every 5m");
    assertRefused(ExitCode.USAGE, "--spool-limit", "run DIR/b --spool-limit much");
    assertRefused(ExitCode.NOT_FOUND, "has no backup", "list DIR/b");
    assertRefused(ExitCode.NOT_FOUND, "has no backup", "verify DIR/b");
    assertRefused(ExitCode.FAILED, "No cluster runs", "create DIR/b -c DIR/none");
  }

  @Test
  void aLongStepShowsBytesAndTimeLeftAndAShortOneNothing() {
    CommandRun run = new CommandRun();
    AtomicLong nanos = new AtomicLong();
    ProgressMeter meter = ProgressDisplay.meter(run.terminal, nanos::get);
    meter.begin("short", 100);
    nanos.addAndGet(Duration.ofSeconds(9).toNanos());
    meter.advance(100);
    meter.begin("copying", 400 << 20);
    nanos.addAndGet(Duration.ofSeconds(20).toNanos());
    meter.advance(100 << 20);
    meter.end();
    assertThat(run.err().lines()).containsExactly("copying: 100 MiB of 400 MiB, 60 s left");
  }

  @ParameterizedTest
  @CsvSource({"FLOTILLA_BACKUP_KEY, ''", "FLOTILLA_BACKUP_KEY_FILE, k", "FLOTILLA_BAKUP_KEY, k"})
  void anEmptyOrMisspeltKeyDoesNotTurnEncryptionOff(String variable, String value) {
    TargetOptions options = new TargetOptions(Map.of(variable, value), temp);
    WriteOptions plain = CommandLine.populateCommand(new WriteOptions(), "--no-encryption");

    assertThatThrownBy(() -> new WriteOptions().open(options, "b")).hasMessageContaining(variable);
    plain.open(options, "b").close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"FLOTILLA_BACKUP_SSE", "FLOTILLA_BACKUP_SSE_KMS_KEY"})
  void anEmptyVariableDoesNotTurnServerSideEncryptionOff(String variable) {
    TargetOptions options = new TargetOptions(Map.of(variable, " "), temp);

    assertThatThrownBy(() -> new WriteOptions().open(options, "b")).hasMessageContaining(variable);
  }

  @Test
  void otherVariablesDoNotAskForAKey() {
    Map<String, String> others =
        Map.of(
            "FLOTILLA_BACKUP_DIR",
            "b",
            "FLOTILLA_BACKUP_SSE",
            "aws:kms",
            "FLOTILLA_BACKUP_SSE_KMS_KEY",
            "k");

    new WriteOptions().open(new TargetOptions(others, temp), "b").close();
  }

  @Test
  void aServiceWithAnUnclearRetentionStartsAndSaysThatItPrunesNothing() {
    CommandRun run = new CommandRun();
    run.run("backup", "run", temp + "/b", "--keep", "6m", "-c", temp + "/none");

    assertThat(run.out()).contains("nothing is pruned", "write 6min");
    assertThat(run.err()).contains("No cluster runs");
  }
}
