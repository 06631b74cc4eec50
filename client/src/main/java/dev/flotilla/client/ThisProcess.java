package dev.flotilla.client;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;

/** Describes the process in which the client runs. */
final class ThisProcess {
  /** Goes into the values of its locks, for an operator who looks for their holder. */
  static final String NAME = "host=" + host() + " pid=" + ProcessHandle.current().pid();

  private ThisProcess() {}

  /**
   * Returns whether the JVM shuts down because its own code has called {@link System#exit}. The
   * caller may be a virtual thread, which cannot be listed, so this looks for a signal instead.
   */
  static boolean isExitingByItself() {
    try {
      Runtime.getRuntime().removeShutdownHook(new Thread(() -> {}));
      return false;
    } catch (IllegalStateException shuttingDown) {
      return Thread.getAllStackTraces().values().stream()
          .flatMap(Arrays::stream)
          .noneMatch(frame -> frame.getClassName().startsWith("jdk.internal.misc.Signal"));
    }
  }

  private static String host() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return "unknown";
    }
  }
}
