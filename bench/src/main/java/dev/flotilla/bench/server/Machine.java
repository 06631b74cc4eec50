package dev.flotilla.bench.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Describes the hardware, the JVM and the Git commit of a benchmark run. */
public final class Machine {
  private Machine() {}

  /** Returns a one-line description of the CPU, memory and kernel. */
  public static String hardware() throws IOException {
    String memory = field("/proc/meminfo", "MemTotal").replaceAll("[^0-9]", "");
    return "%d cores (%s), %d GiB of memory, Linux %s"
        .formatted(
            Runtime.getRuntime().availableProcessors(),
            field("/proc/cpuinfo", "model name"),
            Math.round(Long.parseLong("0" + memory) / (double) (1 << 20)),
            // Keep only major.minor; the rest of the kernel version identifies the distribution.
            System.getProperty("os.version").replaceAll("^(\\d+\\.\\d+).*", "$1"));
  }

  public static String java() {
    return System.getProperty("java.vm.name") + " " + System.getProperty("java.vm.version");
  }

  /**
   * Returns the checkout's commit, with the suffix {@code -dirty} if the code has uncommitted
   * changes.
   */
  public static String commit(Path root) throws IOException, InterruptedException {
    // Runs git as a local process. The first argument is the system package to suggest if the
    // program is missing.
    String commit =
        Loopback.firstOutputLine(
            "git", "git", "-C", root.toString(), "rev-parse", "--short=8", "HEAD");
    if (!commit.matches("[0-9a-f]+")) {
      throw new IOException("results name their commit, and git says: " + commit);
    }
    return codeMatchesCommit(root, commit) ? commit : commit + "-dirty";
  }

  /** Returns the checkout's commit, or its directory name if it is not a Git repository. */
  public static String describe(Path checkout) throws IOException, InterruptedException {
    return Files.exists(checkout.resolve(".git"))
        ? commit(checkout)
        : String.valueOf(checkout.getFileName());
  }

  /**
   * Returns whether the checkout matches the commit, ignoring documentation and the benchmark
   * results stored with it.
   */
  public static boolean codeMatchesCommit(Path root, String commit)
      throws IOException, InterruptedException {
    return Loopback.firstOutputLine(
            "git",
            "git",
            "-C",
            root.toString(),
            "diff",
            "--name-only",
            commit,
            "--",
            ":!docs",
            ":!*.md")
        .isEmpty();
  }

  private static String field(String file, String name) throws IOException {
    return Files.readAllLines(Path.of(file)).stream()
        .filter(line -> line.startsWith(name))
        .map(line -> line.substring(line.indexOf(':') + 1).strip())
        .findFirst()
        .orElse("unknown");
  }
}
