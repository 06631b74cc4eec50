package dev.flotilla.launcher.cluster;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The process of a node or balancer that the {@link Supervisor} manages.
 *
 * @param child null if the process was started manually, so that its exit code is unavailable
 */
record SupervisedProcess(ProcessHandle handle, @Nullable Process child) {

  /**
   * Starts a child that exits when this process terminates for any reason. The child detects this
   * by reading from a pipe whose other end only this process holds. See {@link
   * dev.flotilla.launcher.terminal.StopSignals}.
   */
  static SupervisedProcess start(List<String> command, ProcessBuilder.Redirect output)
      throws IOException {
    ProcessBuilder builder =
        StartScript.processBuilder(new ArrayList<>(command)).redirectOutput(output);
    builder.command().add("--supervised");
    builder.environment().put("FLOTILLA_SUPERVISED", "1");
    Process child = builder.start();
    return new SupervisedProcess(child.toHandle(), child);
  }

  boolean isRunning() {
    return child == null ? FlotillaProcess.isRunning(handle) : child.isAlive();
  }

  /** Sends SIGTERM. Returns whether the process stopped cleanly in time. */
  boolean stop(Duration timeout) throws InterruptedException {
    if (!isRunning()) {
      return true;
    }
    handle.destroy();
    return awaitExit(timeout) && (child == null || child.exitValue() == 0);
  }

  boolean awaitExit(Duration timeout) throws InterruptedException {
    return child == null ? FlotillaProcess.awaitExit(handle, timeout) : child.waitFor(timeout);
  }
}
