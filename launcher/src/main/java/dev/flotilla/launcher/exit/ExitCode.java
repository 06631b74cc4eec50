package dev.flotilla.launcher.exit;

/** The exit codes of the {@code flotilla} command. Scripts rely on these numbers. */
public final class ExitCode {
  private ExitCode() {}

  public static final int DONE = 0;
  public static final int FAILED = 1;
  public static final int USAGE = 2;
  public static final int NOT_FOUND = 3;

  /** The condition of a write did not hold, or another process holds the requested lock. */
  public static final int COMPARE_FAILED = 4;

  public static final int NO_QUORUM = 5;

  /** The process stopped itself because its disk failed or is damaged. */
  public static final int STORAGE = 70;

  public static final int BAD_CONFIGURATION = 78;

  /** A second Ctrl-C interrupted an orderly stop. */
  public static final int INTERRUPTED = 130;

  /** Shells and the JVM report a signal as 128 plus its number. */
  private static final int SIGNAL_BASE = 128;

  private static final int MAX_SIGNAL = 64;

  /** Describes a process's exit status, as in {@code was killed (signal 9)}. */
  public static String describe(int status) {
    return switch (status) {
      case -1 -> "ended";
      case DONE -> "ended by itself (exit code 0)";
      case STORAGE -> "stopped itself: its disk failed or is damaged (exit code 70)";
      case BAD_CONFIGURATION -> "refused its configuration (exit code 78)";
      default ->
          status > SIGNAL_BASE && status <= SIGNAL_BASE + MAX_SIGNAL
              ? "was killed (signal " + (status - SIGNAL_BASE) + ")"
              : "ended with exit code " + status;
    };
  }
}
