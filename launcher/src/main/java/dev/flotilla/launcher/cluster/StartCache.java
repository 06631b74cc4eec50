package dev.flotilla.launcher.cluster;

import java.io.File;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the start script create the JVM's start cache, which shortens later starts, while the first
 * cluster already runs.
 */
public final class StartCache {
  private static final Logger LOG = LoggerFactory.getLogger(StartCache.class);

  private StartCache() {}

  /** Returns immediately. Does nothing unless the start script found no cache. */
  public static void makeInBackground() {
    String script = StartScript.path();
    String missing = System.getProperty("flotilla.rehearse");
    if (script == null || missing == null) {
      return;
    }
    try {
      Process making =
          new ProcessBuilder(List.of(script, "rehearse", missing))
              .redirectInput(new File("/dev/null"))
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      Runtime.getRuntime().addShutdownHook(new Thread(making::destroy, "end-start-cache"));
    } catch (IOException e) {
      LOG.warn("event=no-start-cache cause=\"{}\"", e.toString());
    }
  }
}
