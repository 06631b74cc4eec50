package dev.flotilla.system.behaviour;

import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Records the responses of a built release's processes. */
record Recorder(Release release, Path directory) {
  /** Writes {@code VERSION.jsonl}. */
  void record() throws IOException, InterruptedException {
    Files.write(
        Answer.FOLDER.resolve(release.version() + ".jsonl"),
        play("steps.txt").stream().map(Answer::line).toList());
  }

  /** Writes only {@code VERSION-tables.txt}. */
  void recordTables() throws IOException, InterruptedException {
    Files.write(
        Answer.FOLDER.resolve(release.version() + "-tables.txt"), Columns.of(play("tables.txt")));
  }

  private List<Answer> play(String steps) throws IOException, InterruptedException {
    try (Player player = new Player(directory, this::run);
        ProcessCluster cluster = player.cluster().release(release).processes()) {
      cluster.startAll();
      return player.play(Answer.lines(steps));
    }
  }

  private Player.Printed run(List<String> arguments) throws IOException, InterruptedException {
    Path out = directory.resolve("command.out");
    Path err = directory.resolve("command.err");
    Process process =
        release
            .command(arguments.toArray(String[]::new))
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    try {
      process.getOutputStream().close();
      if (!process.waitFor(2, TimeUnit.MINUTES)) {
        throw new IOException(arguments + " does not end");
      }
      return new Player.Printed(process.exitValue(), Files.readString(out), Files.readString(err));
    } finally {
      process.destroyForcibly();
    }
  }
}
