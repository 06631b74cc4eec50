package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.migration.RedisProcess;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the manual page "Going back to Redis". Only the addresses are replaced. */
@Tag("slow")
@Timeout(240)
final class LeavingRecipeTest {
  private static final Path PAGE = Path.of("../docs/start/back-to-redis.md");

  /** A command, and the lines that it prints. */
  private static final Pattern STEP = Pattern.compile("(?m)^\\$ (.*)\\n((?:[^$`].*\\n)*)");

  @TempDir private Path temp;
  private final List<Process> started = new ArrayList<>();

  @AfterEach
  void endPrograms() {
    started.forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Test
  void bothWaysPrintWhatThePageShowsAndBringTheKeys() throws Exception {
    try (CopyRig rig = new CopyRig(temp)) {
      CopyRig.write(rig.emptyCluster(), "RPUSH jobs a b", "SET greeting hello");
      RedisProcess live = rig.redis();
      int port = FreePorts.base();
      String flotilla = "'" + String.join("' '", CopyRig.program()) + "'";
      String page =
          Files.readString(PAGE)
              .replace("6380", "" + port)
              .replace("redis://10.0.0.5:6379", live.url());

      for (Matcher step = STEP.matcher(page); step.find(); ) {
        run(
            step.group(1)
                .replace("flotilla export", flotilla + " export --cluster " + rig.clusterFile),
            step.group(2));
      }

      try (RespSocket fromFile = new RespSocket(new Socket(), port)) {
        for (RespSocket redis : List.of(fromFile, rig.connect(live))) {
          assertThat(redis.call("LRANGE jobs 0 -1")).isEqualTo("*2 $1 a $1 b");
          assertThat(redis.call("GET greeting")).isEqualTo("$5 hello");
        }
      }
    }
  }

  private void run(String line, String shown) throws IOException, InterruptedException {
    Path out = temp.resolve(started.size() + ".out");
    Path err = temp.resolve(started.size() + ".err");
    Process process =
        new ProcessBuilder("bash", "-c", "exec " + line.replaceFirst(" &$", ""))
            .directory(temp.toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    started.add(process);
    if (line.endsWith("&")) {
      awaitText(out, "Ready to accept");
      return;
    }
    if (shown.contains("Ctrl-C")) {
      awaitText(out, "Ctrl-C");
      // The program handles SIGTERM like Ctrl-C.
      process.destroy();
    }
    assertThat(process.waitFor()).as(Files.readString(err)).isZero();
    assertThat(Files.readAllLines(out))
        .filteredOn(printed -> !printed.matches("(copied|compared): .*"))
        .isEqualTo(shown.lines().toList());
  }

  private static void awaitText(Path file, String text) {
    Awaitility.await().atMost(CopyRig.PATIENCE).until(() -> Files.readString(file).contains(text));
  }
}
