package dev.flotilla.launcher.cluster;

import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Runs {@link StartCaches} beside a local cluster whose start cache is missing. */
public final class BackgroundRehearsal {
  private static final int STOP_SECONDS = 5;

  private final @Nullable String script;
  private final @Nullable String training;
  private @Nullable Process process;

  BackgroundRehearsal(@Nullable String script, @Nullable String training) {
    this.script = script;
    this.training = training;
  }

  /** Returns the rehearsal that the start script has asked for, which may be none. */
  public static BackgroundRehearsal requested() {
    return new BackgroundRehearsal(StartScript.path(), System.getProperty("flotilla.rehearse"));
  }

  /** Returns the sentence that explains the further processes to the user, if there are any. */
  public Optional<String> notice() {
    return script == null || training == null
        ? Optional.empty()
        : Optional.of(
            "A temporary second cluster now trains Java's start cache, once, so that later starts"
                + " are faster. FLOTILLA_START_CACHE=off prevents that.");
  }

  /** Starts the rehearsal, which also ends by itself if this process is killed. */
  public void start() {
    if (script == null || training == null) {
      return;
    }
    String ownPid = Long.toString(ProcessHandle.current().pid());
    try {
      process =
          StartScript.processBuilder(List.of(script, "rehearse", training, ownPid))
              .redirectInput(new File("/dev/null"))
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
    } catch (IOException e) {
      LoggerFactory.getLogger(BackgroundRehearsal.class)
          .warn("event=no-start-cache cause=\"{}\"", e.toString());
    }
  }

  /** Ends the rehearsal and its cluster. */
  public void stop() throws InterruptedException {
    if (process == null) {
      return;
    }
    // The rehearsal has the lowest priority, so on a busy machine it would clean up too late.
    List<ProcessHandle> cluster = process.descendants().toList();
    process.destroy();
    cluster.forEach(ProcessHandle::destroyForcibly);
    if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
