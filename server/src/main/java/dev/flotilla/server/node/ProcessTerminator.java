package dev.flotilla.server.node;

import dev.flotilla.common.text.Failures;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.raft.FatalHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Halts the process immediately, without cleanup, when a node hits a fatal error. After a failed
 * fsync, for example, the process no longer knows what is on its disk and must not write anything
 * (hazard H32 in {@code docs/internals/hazards.md}).
 *
 * <p>All nodes in the JVM stop together, because continuing with fewer nodes would hide the
 * failure.
 */
public final class ProcessTerminator implements FatalHandler {
  private static final Logger LOG = LoggerFactory.getLogger(ProcessTerminator.class);

  private final String name;

  public ProcessTerminator(String name) {
    this.name = name;
  }

  @Override
  public void fatal(int exitCode, String reason, Throwable cause) {
    try {
      LOG.error("event=fatal exit={} reason=\"{}\"", exitCode, reason, cause);
      System.err.println("error: " + OneLine.printableLines(Failures.withoutClassNames(reason)));
      Failures.deniedFile(cause)
          .flatMap(Failures::describeOwner)
          .ifPresent(owner -> System.err.println("       " + owner + "."));
      System.err.println(
          "       " + name + " ends with exit code " + exitCode + "; the log has the details.");
      System.err.flush();
      LogFiles.stop();
    } finally {
      Runtime.getRuntime().halt(exitCode);
    }
  }
}
