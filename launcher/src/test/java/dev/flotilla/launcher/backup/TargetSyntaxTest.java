package dev.flotilla.launcher.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.launcher.archive.OpenArchive;
import dev.flotilla.launcher.archive.TargetOptions;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/**
 * Tests the parsing of backup targets. No remote target is contacted, and every endpoint is on
 * loopback.
 */
final class TargetSyntaxTest {
  private static final String GENERATION = "0123456789abcdef";

  @TempDir Path temp;

  private static TargetOptions options(String... arguments) {
    return CommandLine.populateCommand(
        new TargetOptions(
            Map.of(
                "AWS_ACCESS_KEY_ID", "id",
                "AWS_SECRET_ACCESS_KEY", "secret",
                "AWS_ENDPOINT_URL", "http://127.0.0.1:1")),
        arguments);
  }

  private static void assertRefused(TargetOptions options, String target, String words) {
    assertThatThrownBy(() -> options.open(target).close())
        .isInstanceOfSatisfying(
            CommandFailure.class,
            failure -> {
              assertThat(failure.text() + " " + failure.advice()).contains(words);
              assertThat(failure.exitCode()).isEqualTo(ExitCode.USAGE);
            });
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          s3:acme/db | s3://acme/db
          s3:/acme/db | s3://acme/db
          s3//acme/db | s3://acme/db
          s3:///acme/db | s3://acme/db
          S3://acme/db | s3://acme/db
          s3a://acme/db | s3://acme/db
          arn:aws:s3:::acme/db | s3://acme/db
          gs://acme/db | s3://acme/db --s3-endpoint https://storage.googleapis.com
          b2:acme/db | --s3-endpoint
          https://127.0.0.1:1/acme/db | s3://acme/db --s3-endpoint https://127.0.0.1:1
          s3:https://127.0.0.1:1/acme/db | s3://acme/db --s3-endpoint https://127.0.0.1:1
          s3://127.0.0.1:1/acme/db | s3://acme/db --s3-endpoint https://127.0.0.1:1
          s3://acme/db?region=west | --s3-region
          s3://acme/a/../db | without . and ..
          file:///srv/db | Write /srv/db
          user@host:/srv/db | Mount
          host:backups | ./host:backups
          10.0.0.12:/export | Mount
          \\\\nas\\backups | Mount
          ~/x | $HOME/x
          $BACKUPS/db | variable
          ' s3://acme/db' | space
          '/srv/db ' | space
          """)
  void aMisspeltTargetIsRefusedWithAHintInsteadOfBecomingALocalFolder(String target, String words) {
    assertRefused(options(), target, words);
  }

  @Test
  void optionsOfS3DoNotGoWithAFolder() {
    for (String option :
        List.of(
            "--s3-endpoint=http://127.0.0.1:1",
            "--s3-region=r",
            "--s3-virtual-host",
            "--s3-credentials=container")) {
      assertRefused(options(option), "acme/db", "s3://acme/db");
    }
  }

  @Test
  void aTargetThatIsPlainlyAPathIgnoresOptionsOfS3WithAWarning() {
    for (String target : List.of(temp.resolve("new").toString(), "./none", "../none")) {
      CommandRun run = new CommandRun();
      assertThat(run.run("backup", "list", target, "--s3-region", "eu-west-1"))
          .isEqualTo(ExitCode.NOT_FOUND);
      assertThat(run.err()).startsWith("warning: --s3-region").contains("has no backup");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"host:backups", "s3:acme/db", "~/x", "$BACKUPS/db", "acme/db"})
  void anExistingBackupFolderWithAnAmbiguousNameOpensWithAWarning(String name) throws IOException {
    Files.createDirectories(temp.resolve(name).resolve(GENERATION));
    StringWriter err = new StringWriter();
    TargetOptions options = new TargetOptions(Map.of(), temp);
    new CommandLine(options).setErr(new PrintWriter(err, true)).parseArgs("--s3-region=r");

    try (OpenArchive open = options.open(name)) {
      assertThat(open.archive().store().location()).isEqualTo(temp.resolve(name).toString());
    }

    assertThat(err.toString()).startsWith("warning: ").hasLineCount(1);
    assertThatThrownBy(() -> new WriteOptions().open(options, name))
        .as("new backups would not be where their owner expects them")
        .isInstanceOf(CommandFailure.class);
  }

  @Test
  void backupsThatAreInANodesFolderCanStillBeReached() throws IOException {
    Files.createFile(temp.resolve("IDENTITY"));
    Files.createFile(temp.resolve("LOCK"));
    Files.createDirectories(temp.resolve("backups").resolve(GENERATION));
    CommandRun run = new CommandRun();

    assertThat(run.run("backup", "list", temp.resolve("backups").toString()))
        .isNotEqualTo(ExitCode.USAGE);

    assertThat(run.err()).startsWith("warning: ").contains("the folder of a node");
  }

  @Test
  void aRestoreNamesADamagedRdbFile() throws IOException {
    Path dump =
        Files.writeString(temp.resolve("dump.rdb"), "REDIS0011\u00fa", StandardCharsets.ISO_8859_1);
    CommandRun run = new CommandRun();

    assertThat(run.run("restore", "--describe", "--read-data", dump.toString()))
        .isEqualTo(ExitCode.FAILED);

    assertThat(run.err()).contains("RDB", "cut off").doesNotContain("etcd");
  }

  @Test
  void anEndpointThatIncludesTheBucketOrCredentialsIsRefused() {
    assertRefused(
        options("--s3-endpoint=http://127.0.0.1:1/acme/"),
        "s3://acme/db",
        "Write http://127.0.0.1:1 ");
    assertRefused(
        options("--s3-endpoint=http://id:hidden@127.0.0.1:1"), "s3://acme", "AWS_ACCESS_KEY_ID");
    assertThat(
            options("--s3-endpoint=HTTP://127.0.0.1:1/v1/s3//").s3Settings("s3://acme").endpoint())
        .hasToString("http://127.0.0.1:1/v1/s3");
  }

  @Test
  void slashesDoNotMatterAndOrdinaryNamesStayFolders() {
    assertThat(options().s3Settings("s3://acme//a//b//").prefix()).isEqualTo("a/b/");
    for (String name : List.of("a//b/", "./s3:x", "db-2026-03-01T14:04:00Z", "a/b:c", "x~")) {
      try (OpenArchive open = options("--s3-credentials=environment").open(name)) {
        assertThat(open.archive().store().location())
            .isEqualTo(Path.of(name).toAbsolutePath().normalize().toString());
      }
    }
  }

  @Test
  void aTargetInsideAGenerationIsRefusedButOneInsideATargetIsAllowed() throws IOException {
    Path generation = temp.resolve(GENERATION);
    Files.createDirectories(generation.resolve("objects"));
    Path link = Files.createSymbolicLink(temp.resolve("newest"), generation);
    for (Path inside : List.of(generation, generation.resolve("backups"), link)) {
      assertRefused(options(), inside.toString(), "Name " + temp.toRealPath() + " ");
    }
    options().open(temp.resolve("staging").toString()).close();
    options().open(temp.resolve("fedcba9876543210/backups").toString()).close();
  }

  @Test
  void aTargetInsideANodesFolderIsRefused() throws IOException {
    Files.createFile(temp.resolve("IDENTITY"));
    Files.createFile(temp.resolve("LOCK"));
    assertRefused(options(), temp.resolve("a/backups").toString(), "the folder of a node");
  }

  @Test
  void everyBackupCommandRefusesAMalformedS3Url() {
    for (String command :
        List.of(
            "backup create",
            "backup run",
            "backup list",
            "backup verify",
            "backup prune --keep 1d",
            "restore --describe")) {
      CommandRun run = new CommandRun();
      String cluster = command.matches(".*(list|verify)") ? "" : " -c " + temp.resolve("none");
      assertThat(run.run((command + " s3:acme/db" + cluster).split(" ")))
          .as(command)
          .isEqualTo(ExitCode.USAGE);
      assertThat(run.err()).contains("s3://acme/db");
    }
  }

  @Test
  void theErrorForATargetWithoutBackupsListsItsSubfolders() throws IOException {
    Files.createDirectories(temp.resolve("prod").resolve(GENERATION));
    for (int i = 0; i < 6; i++) {
      Files.createDirectory(temp.resolve("test" + i));
    }
    for (String command : List.of("backup list", "backup verify", "restore --describe")) {
      CommandRun run = new CommandRun();
      assertThat(run.run((command + " " + temp).split(" ")))
          .isEqualTo(command.startsWith("restore") ? ExitCode.FAILED : ExitCode.NOT_FOUND);
      assertThat(run.err())
          .contains("has no backup", "prod, test0", "and 2 more", "add its name to the target")
          .doesNotContain("backup create");
    }
  }

  @Test
  void aRestoreFromAMissingTargetSaysWhatToCheck() {
    CommandRun run = new CommandRun();
    assertThat(run.run("restore", "--describe", temp.resolve("typo").toString()))
        .isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("has no backup", "Name the target as it was named");
  }
}
