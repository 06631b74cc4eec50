package dev.flotilla.launcher.offline;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.rdb.RdbDialect;
import dev.flotilla.redis.rdb.RdbFileWriter;
import dev.flotilla.redis.rdb.RdbLimits;
import dev.flotilla.redis.rdb.RdbValueWriter;
import dev.flotilla.redis.view.KeyType;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RdbRestoreTest {
  @TempDir Path temp;

  private final CommandRun run = new CommandRun();

  private Path rdb(String name, Consumer<RdbFileWriter> content) throws IOException {
    Path path = temp.resolve(name);
    try (OutputStream raw = Files.newOutputStream(path);
        OutputStream out = name.endsWith(".gz") ? new GZIPOutputStream(raw) : raw) {
      RdbFileWriter file = new RdbFileWriter(out);
      content.accept(file);
      file.finish();
    }
    return path;
  }

  private static Consumer<RdbFileWriter> key(int database, String name, long expiresAtMillis) {
    return file -> {
      try (RdbValueWriter value =
          new RdbValueWriter(KeyType.STRING, RdbDialect.REDIS, new RdbLimits(100, 100), null)) {
        value.add(new Element.Value(ByteString.copyFromUtf8("value")));
        file.writeKey(database, ByteString.copyFromUtf8(name), expiresAtMillis, value, null);
      }
    };
  }

  private static Consumer<RdbFileWriter> library(int result) {
    return file ->
        file.writeLibrary(
            ByteString.copyFromUtf8(
                "#!lua name=lib\nredis.register_function('f', function() return "
                    + result
                    + " end)"));
  }

  /** Runs a dry-run restore from all RDB files in the directory, and returns the exit code. */
  private int restore(boolean partial) throws IOException {
    Path cluster =
        Files.writeString(
            temp.resolve("cluster.yaml"),
            """
            cluster: shop
            data-dir: data
            groups: [{name: g1, nodes: [n1]}]
            nodes: [{name: n1, grpc: "127.0.0.1:7001", http: "127.0.0.1:8081"}]
            balancer: {http: "127.0.0.1:8080"}
            """);
    return run.run(
        "restore",
        temp.toString(),
        "--cluster=" + cluster,
        "--work-dir=" + temp,
        "--open",
        "--dry-run",
        "--partial=" + partial);
  }

  @Test
  void theSameLibraryAndAnExpiredKeyAreNoConflict() throws IOException {
    rdb("a.rdb", library(1).andThen(key(0, "k", 0)));
    rdb("b.rdb.gz", library(1).andThen(key(0, "k", 1)).andThen(key(1, "k", 0)));
    assertThat(restore(false)).as(run::err).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).contains("2 keys read, 1 expired, 1 library");
  }

  @Test
  void aKeyInTwoFilesIsNamedAndNeedsPartial() throws IOException {
    rdb("a.rdb", key(0, "k", 0));
    rdb("b.rdb", key(0, "k", 0));
    assertThat(restore(false)).isEqualTo(ExitCode.BAD_CONFIGURATION);
    assertThat(run.err()).contains("an earlier value of k in database 0", "--partial");
    assertThat(restore(true)).isEqualTo(ExitCode.DONE);
  }

  @Test
  void theCheckBeforeAClusterIsDeletedFindsDuplicates() throws IOException {
    rdb("a.rdb", key(0, "k", 0));
    rdb("b.rdb", key(0, "k", 0));

    assertThat(check("--partial=false")).isEqualTo(ExitCode.BAD_CONFIGURATION);
    assertThat(run.err()).contains("an earlier value of k in database 0");
    assertThat(check("--partial")).isEqualTo(ExitCode.DONE);
  }

  @Test
  void theCheckBeforeARestoreUsesTheLimitsOfTheNewCluster() throws IOException {
    rdb("a.rdb", key(0, "k", 0));

    assertThat(check("--value-bytes=5")).isEqualTo(ExitCode.DONE);
    assertThat(check("--value-bytes=4")).isEqualTo(ExitCode.BAD_CONFIGURATION);
  }

  private int check(String option) {
    return run.run("restore", "" + temp, "--describe", "--read-data", "--work-dir=" + temp, option);
  }

  @Test
  void keysAndLibrariesThatCannotBeRestoredAreListed() throws IOException {
    rdb("a.rdb", library(1).andThen(key(16, "k", 0)));
    rdb("b.rdb", library(2));
    assertThat(restore(false)).isEqualTo(ExitCode.BAD_CONFIGURATION);
    assertThat(run.err()).contains("k in database 16", "an earlier version of the library lib");
  }

  @Test
  void aDamagedFileIsNamedAndRefusedEvenWithPartial() throws IOException {
    rdb("a.rdb", key(0, "a", 0));
    Path damaged = rdb("b.rdb", key(0, "b", 0));
    byte[] bytes = Files.readAllBytes(damaged);
    bytes[bytes.length - 10]++;
    Files.write(damaged, bytes);
    assertThat(restore(true)).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("b.rdb", "checksum is wrong", "No node was changed");
  }

  @ParameterizedTest
  @CsvSource({
    "appendonlydir/appendonly.aof.manifest, appendonlydir",
    "journal/shop.manifest, journal",
    "appendonly.aof, appendonly.aof",
    "journal.log, journal.log"
  })
  void aDirectoryWithAnAppendOnlyFileNeedsPartial(String file, String named) throws IOException {
    Files.createDirectories(temp.resolve(file).getParent());
    Files.writeString(
        temp.resolve(file),
        file.endsWith("manifest")
            ? "file shop.1.incr.aof seq 1 type i\n"
            : "*2\r\n$6\r\nSELECT\r\n");
    assertThat(restore(false)).isEqualTo(ExitCode.BAD_CONFIGURATION);
    assertThat(run.err()).contains("BGSAVE");
    rdb("dump.rdb", key(0, "k", 0));

    assertThat(restore(false)).isEqualTo(ExitCode.BAD_CONFIGURATION);
    assertThat(run.err()).contains(temp.resolve(named) + " ", "BGSAVE", "--partial");
    assertThat(restore(true)).isEqualTo(ExitCode.DONE);
    assertThat(run.err()).contains("warning: " + temp.resolve(named));
  }

  @Test
  void whatABackupOfRedisLeavesIsNoAppendOnlyLog() throws IOException {
    rdb("dump.rdb", key(0, "k", 0));
    Files.createDirectory(temp.resolve("appendonlydir"));
    Files.writeString(
        Files.createDirectory(temp.resolve("backupdir")).resolve("appendonly.aof.manifest"),
        "file appendonly.aof.1.incr.aof seq 1 type i\n");

    assertThat(restore(false)).as(run::err).isEqualTo(ExitCode.DONE);
    assertThat(run.err()).doesNotContain("append-only");
  }

  @Test
  void aNamedFileThatIsOlderThanTheAppendOnlyFileGetsAWarning() throws IOException {
    Path dump = rdb("dump.rdb", key(0, "k", 0));
    Path log = Files.writeString(temp.resolve("appendonly.aof"), "*2\r\n$6\r\nSELECT\r\n");

    Files.setLastModifiedTime(log, FileTime.fromMillis(0));
    assertThat(run.run("restore", "" + dump, "--describe")).isEqualTo(ExitCode.DONE);
    assertThat(run.err()).isEmpty();
    Files.setLastModifiedTime(log, FileTime.fromMillis(2_000));
    Files.setLastModifiedTime(dump, FileTime.fromMillis(1_000));
    assertThat(run.run("restore", "" + dump, "--describe")).isEqualTo(ExitCode.DONE);
    assertThat(run.err()).contains("warning: " + log, "BGSAVE");
  }

  @Test
  void anOldAppendOnlyFileDoesNotHideTheCurrentOnes() throws IOException {
    Path dump =
        Files.setLastModifiedTime(rdb("dump.rdb", key(0, "k", 0)), FileTime.fromMillis(1_000));
    Files.setLastModifiedTime(
        Files.createFile(temp.resolve("appendonly.aof")), FileTime.fromMillis(0));
    Path current = Files.createDirectory(temp.resolve("appendonlydir"));
    Files.createFile(current.resolve("appendonly.aof.1.incr.aof"));

    assertThat(run.run("restore", "" + dump, "--describe")).isEqualTo(ExitCode.DONE);
    assertThat(run.err()).contains("warning: " + current, "appendfilename");
  }

  @Test
  void anAppendOnlyFileThatHasVanishedDoesNotFailTheRestoreOfANamedFile() throws IOException {
    Path dump = rdb("dump.rdb", key(0, "k", 0));
    Path current = Files.createDirectory(temp.resolve("appendonlydir"));
    Files.createSymbolicLink(current.resolve("appendonly.aof.1.incr.aof"), temp.resolve("gone"));

    assertThat(run.run("restore", "" + dump, "--describe")).isEqualTo(ExitCode.DONE);
    assertThat(run.err()).contains("warning: " + current);
  }

  @Test
  void otherContentUnderTheSameNameIsAnotherSource() throws IOException {
    RdbFiles files = new RdbFiles(List.of(rdb("a.rdb", key(0, "a", 0))));
    String first = files.description();
    rdb("a.rdb", key(0, "b", 0));
    assertThat(files.description()).isNotEqualTo(first);
  }
}
