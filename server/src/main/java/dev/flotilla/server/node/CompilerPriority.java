package dev.flotilla.server.node;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lowers the priority of the C2 JIT compiler's threads. With few cores, C2 otherwise takes half of
 * the CPU during the first minute, when the server is slowest anyway. C1 keeps its priority.
 */
public final class CompilerPriority {
  private static final Logger LOG = LoggerFactory.getLogger(CompilerPriority.class);

  /** Under contention, a thread niced by 10 gets about a tenth of another thread's CPU time. */
  private static final int NICE_INCREMENT = 10;

  private static final int MAX_NICE = 19;

  /** The name of a C2 compiler thread, as Linux truncates it to 15 characters. */
  private static final String C2_THREAD_NAME = "C2 CompilerThre";

  private CompilerPriority() {}

  /** Renices the C2 threads of this process. Has an effect only on Linux. */
  public static void lower() {
    Path process = Path.of("/proc/self");
    if (!Files.isDirectory(process)) {
      return;
    }
    try {
      List<String> command = command(process);
      if (!command.isEmpty()) {
        new ProcessBuilder(command)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
      }
    } catch (IOException e) {
      LOG.debug("the compiler keeps its priority", e);
    }
  }

  /**
   * Returns the {@code renice} command line for a process's directory in {@code /proc}, or an empty
   * list if there are no C2 threads.
   */
  static List<String> command(Path process) throws IOException {
    List<String> threads = new ArrayList<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(process.resolve("task"))) {
      for (Path thread : all) {
        if (Files.readString(thread.resolve("comm")).startsWith(C2_THREAD_NAME)) {
          threads.add(thread.getFileName().toString());
        }
      }
    }
    if (threads.isEmpty()) {
      return threads;
    }
    int nice = Math.min(nice(process) + NICE_INCREMENT, MAX_NICE);
    List<String> command = new ArrayList<>(List.of("renice", "-n", Integer.toString(nice), "-p"));
    command.addAll(threads);
    return command;
  }

  /** Reads the nice value, field 19 of {@code stat}. Field 2, the name, may contain spaces. */
  private static int nice(Path process) throws IOException {
    String stat = Files.readString(process.resolve("stat"));
    return Integer.parseInt(stat.substring(stat.lastIndexOf(')') + 2).split(" ")[16]);
  }
}
