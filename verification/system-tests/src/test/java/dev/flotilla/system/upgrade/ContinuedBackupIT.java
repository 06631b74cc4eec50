package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * The previous release starts writing to a backup target, and this build continues through the
 * upgrade. Until the upgrade is finalized, each release can read what the other has written.
 */
final class ContinuedBackupIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path temp;

  @AutoClose private ProcessCluster cluster;

  @Test
  void aTargetIsContinuedRestoredAndPrunedBeforeAndAfterFinalizing() throws Exception {
    Release old = Release.previous();
    continueAndFinalize(old);
    assertRestoresNothingNew(old);
    restoreAndPrune(old);
  }

  private void continueAndFinalize(Release old) throws Exception {
    cluster = oneNode("cluster", old).processes();
    cluster.startAndAwait(cluster::awaitHealthy);
    cluster.endBootstrap();
    runAsProcess(Release.THIS, "set first value -c FILE");
    archive(old, "is complete", "old");
    run(old, "backup create TARGET -c FILE");
    List<String> ofOld = backups();
    assertThat(ofOld).hasSize(2);

    archive(Release.THIS, "archiving", "old-nodes");
    cluster.processes().forEach(ServerProcess::stop);
    cluster.processes().forEach(process -> process.start(Release.THIS));
    cluster.awaitHealthy();
    archive(Release.THIS, "archiving", "upgraded");
    run(Release.THIS, "backup create TARGET -c FILE");
    // Keep the first backup: the service made it, and the archived log continues from it.
    run(Release.THIS, "backup prune TARGET -c FILE --drop " + ofOld.getLast());
    assertThat(backups()).hasSize(2).startsWith(ofOld.getFirst());
    run(old, "backup verify TARGET --deep");
    assertThat(restored(old, old, "")).containsExactly("first", "old", "old-nodes", "upgraded");
    assertThat(restored(Release.THIS, old, " --to " + ofOld.getFirst())).containsExactly("first");
    archive(old, "archiving", "back");

    run(Release.THIS, "upgrade finalize --force -c FILE");
    archive(Release.THIS, "archiving", "finalized");
    assertThat(backups()).hasSize(2).startsWith(ofOld.getFirst());
    run(Release.THIS, "backup verify TARGET --deep");
  }

  private void restoreAndPrune(Release old) throws Exception {
    assertThat(restored(Release.THIS, Release.THIS, " --to latest"))
        .containsExactly("back", "finalized", "first", "old", "old-nodes", "upgraded");

    run(Release.THIS, "backup create TARGET -c FILE");
    assertNoRestoreInto(old);
    String newest = backups().getLast();
    Awaitility.await("the earlier backups are old enough")
        .atMost(UpgradedCluster.PATIENCE)
        .until(() -> {
          run(Release.THIS, "backup prune TARGET --keep 1s -c FILE");
          return backups().equals(List.of(newest));
        });
    run(Release.THIS, "backup verify TARGET --deep");
  }

  private ClusterBuilder oneNode(String folder, Release release) throws IOException {
    return ClusterBuilder.in(Files.createTempDirectory(temp, folder))
        .release(release)
        .nodes(1)
        .group("g1", "n1");
  }

  /** Writes a key while the backup service of the given release is running. */
  private void archive(Release release, String readyLine, String key) throws Exception {
    String command = "backup run TARGET -c FILE --spool " + temp.resolve("spool");
    Path output = temp.resolve(key + ".out");
    ServerProcess service =
        new ServerProcess(key, release, List.of(), List.of(words(command)), Map.of(), output);
    try {
      service.start();
      service.awaitPrinted(readyLine);
      // Commands in this JVM share their connections, which a restart of the balancer has broken.
      runAsProcess(Release.THIS, "set " + key + " value -c FILE");
      service.stop();
    } finally {
      service.kill();
    }
    assertThat(service.printed()).contains("the archive has all");
  }

  /** Returns the backup ids. The target must still have one generation, without a gap. */
  private List<String> backups() throws Exception {
    JsonNode generations =
        Json.MAPPER.readTree(run(Release.THIS, "backup list TARGET -o json")).path("generations");
    assertThat(generations).hasSize(1);
    return generations.get(0).path("backups").findValuesAsString("id");
  }

  /**
   * Restores with one release's command into another release's node, restarts the node, and returns
   * its keys.
   */
  private List<String> restored(Release command, Release node, String options) throws Exception {
    try (ProcessCluster empty = oneNode("restored", node).withoutBootstrap().processes()) {
      empty.node(1).start();
      run(command, "restore TARGET --open --timeout 2m -c " + empty.file() + options);
      empty.node(1).stop();
      empty.startAll();
      empty.awaitHealthy();
      return run(Release.THIS, "scan --keys-only -c " + empty.file()).lines().toList();
    }
  }

  /** A node of the old release would not understand the records of the new feature level. */
  private void assertNoRestoreInto(Release old) throws Exception {
    try (ProcessCluster empty = oneNode("refused", old).withoutBootstrap().processes()) {
      empty.node(1).start();
      CommandRun run = new CommandRun();
      assertThat(run.run(words("restore TARGET --open --timeout 2m -c " + empty.file())))
          .isEqualTo(ExitCode.BAD_CONFIGURATION);
      assertThat(run.err()).contains("Nothing was changed", "level " + Levels.NEWEST);
    }
  }

  /** The old release must refuse, because its log replay would skip the new fields of commands. */
  private void assertRestoresNothingNew(Release old) throws Exception {
    try (ProcessCluster empty = oneNode("refused", old).withoutBootstrap().processes()) {
      empty.node(1).start();
      Release.Ran ran =
          old.run(words("restore TARGET --to latest --open --timeout 2m -c " + empty.file()));
      assertThat(ran.exitCode()).as(ran.output()).isNotZero();
      assertThat(ran.output()).contains("level " + Levels.NEWEST);
    }
  }

  private String run(Release release, String command) throws IOException, InterruptedException {
    if (release.equals(Release.THIS)) {
      CommandRun run = new CommandRun();
      assertThat(run.run(words(command))).as(() -> command + ": " + run.out() + run.err()).isZero();
      return run.out();
    }
    return runAsProcess(release, command);
  }

  private String runAsProcess(Release release, String command)
      throws IOException, InterruptedException {
    Release.Ran ran = release.run(words(command));
    assertThat(ran.exitCode()).as("%s: %s", command, ran.output()).isZero();
    return ran.output();
  }

  private String[] words(String command) {
    return command
        .replace("TARGET", temp.resolve("target").toString())
        .replace("FILE", cluster.file().toString())
        .split(" ");
  }
}
