package dev.flotilla.bench;

/** The entry point of {@code flotilla bench}, which the start script calls. */
public final class BenchMain {

  private BenchMain() {}

  /** Runs the command, and exits with 0 on success, 1 on failure, or 2 on a usage error. */
  public static void main(String[] arguments) {
    System.exit(BenchCommand.commandLine().execute(arguments));
  }
}
