package dev.flotilla.launcher.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.SmallCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** What the commands print and return when the newer of two backups has lost its objects. */
@Tag("slow")
final class DamagedTargetTest {
  @TempDir Path temp;

  private String run(int exitCode, String command) {
    CommandRun run = new CommandRun();
    String[] words = command.replace("DIR", temp.toString()).split(" ");
    assertThat(run.run(words)).as(() -> run.out() + run.err()).isEqualTo(exitCode);
    return run.out() + run.err();
  }

  private List<Path> objects() throws IOException {
    try (Stream<Path> files = Files.walk(temp.resolve("target"))) {
      return files.filter(file -> file.getParent().endsWith("objects")).toList();
    }
  }

  private JsonNode list(int exitCode) {
    return Json.MAPPER.readTree(run(exitCode, "backup list DIR/target -o json"));
  }

  @Test
  void listVerifyPruneAndRestoreAgree() throws IOException {
    try (SmallCluster cluster = new SmallCluster(temp)) {
      String on = " DIR/target -c " + cluster.file;
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> run(ExitCode.DONE, "backup create" + on));
      List<Path> shared = objects();
      run(ExitCode.DONE, "set a b -c " + cluster.balancer);
      run(ExitCode.DONE, "backup create" + on);
      JsonNode before = list(ExitCode.DONE);
      String older = before.at("/generations/0/backups/0/id").asString();
      String newer = before.at("/generations/0/backups/1/id").asString();
      assertThat(before.at("/restore/backup").asString()).isEqualTo(newer);

      Path own = objects().stream().filter(it -> !shared.contains(it)).findFirst().orElseThrow();
      byte[] content = Files.readAllBytes(own);
      Files.write(own, Arrays.copyOf(content, content.length - 1));
      JsonNode after = list(ExitCode.FAILED);
      assertThat(after.at("/generations/0/backups/1/problem").asString()).contains("is damaged");
      assertThat(after.at("/generations/0/restorable")).hasSize(1);
      assertThat(run(ExitCode.FAILED, "backup list DIR/target"))
          .containsPattern(newer + " .* damaged")
          .contains("is refused", "--to " + older);
      assertThat(run(ExitCode.FAILED, "backup verify DIR/target"))
          .contains("Whole backups: " + older + ".", "--to " + older);
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(run(ExitCode.FAILED, "backup prune --keep 1s" + on))
                  .contains(older + " stays", "The cut-off is "));
      assertThat(run(ExitCode.FAILED, "backup prune --drop " + older + on))
          .contains("--allow-last");
      String restore = "restore --dry-run --open --work-dir DIR" + on;
      assertThat(run(ExitCode.FAILED, restore)).contains(older + " is whole", "--to " + older);
      run(ExitCode.DONE, restore + " --to " + older);

      for (Path object : objects()) {
        Files.delete(object);
      }
      assertThat(run(ExitCode.FAILED, "backup list DIR/target"))
          .contains("Nothing of it can be restored")
          .doesNotContain("Restorable");
      assertThat(list(ExitCode.FAILED).at("/generations/0/restorable")).isEmpty();
    }
  }
}
