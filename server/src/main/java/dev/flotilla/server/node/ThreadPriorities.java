package dev.flotilla.server.node;

import dev.flotilla.common.task.Tasks;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import org.slf4j.LoggerFactory;

/**
 * Lowers the CPU priority of a server's background threads on Linux. A request passes through a
 * dozen threads, and on busy cores it would wait for the background at each of them.
 *
 * <p>The threads are found by their names, because the JVM and RocksDB start some of them. An
 * unprivileged process cannot raise a priority again, so none is low enough to starve its thread.
 */
public final class ThreadPriorities {
  /** The nice increment with which a thread gets a tenth of the CPU time of a competing one. */
  private static final int A_TENTH = 10;

  private static final int A_THIRD = 5;
  private static final int MAX_NICE = 19;

  /** The nice increments by the start of a thread's name, which Linux cuts to 15 characters. */
  private static final Map<String, Integer> INCREMENTS =
      Map.of(
          "C2 Compiler", A_TENTH,
          "rocksdb:", A_THIRD,
          "state-writer", A_THIRD,
          "state-reader", A_THIRD,
          "backup-files", A_THIRD,
          "redis-lengthy", A_THIRD);

  private static final Duration INTERVAL = Duration.ofMillis(500);

  private final Path process;

  /** Whether each thread is dealt with. A new one may still have its creator's name. */
  private Map<String, Boolean> isSettled = Map.of();

  /** {@code process} is a directory in {@code /proc}. */
  ThreadPriorities(Path process) {
    this.process = process;
  }

  /** Starts a daemon that renices this process's background threads as they appear. */
  public static void start() {
    Path self = Path.of("/proc/self");
    if (Files.isDirectory(self)) {
      Tasks.PROCESS
          .named("thread-priorities")
          .repeat(
              Executors.newSingleThreadScheduledExecutor(
                  Thread.ofPlatform().daemon().name("priorities").factory()),
              Duration.ZERO,
              INTERVAL,
              new ThreadPriorities(self)::reniceNewThreads);
    }
  }

  private void reniceNewThreads() throws IOException, InterruptedException {
    for (List<String> command : nextCommands()) {
      try {
        new ProcessBuilder(command)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start()
            .waitFor();
      } catch (IOException e) {
        // A minimal system has no renice, which is no fault.
        LoggerFactory.getLogger(ThreadPriorities.class).debug("new threads keep their priority", e);
      }
    }
  }

  /** Returns the command lines that renice the threads which are new since the last call. */
  List<List<String>> nextCommands() throws IOException {
    Map<String, Boolean> present = new HashMap<>();
    Map<Integer, List<String>> commands = new TreeMap<>();
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(process.resolve("task"))) {
      for (Path thread : threads) {
        String id = thread.getFileName().toString();
        int increment = isSettled.getOrDefault(id, false) ? 0 : incrementOf(thread);
        present.put(id, increment > 0 || isSettled.containsKey(id));
        if (increment > 0) {
          String nice = Integer.toString(Math.min(niceOfProcess() + increment, MAX_NICE));
          commands
              .computeIfAbsent(increment, _ -> new ArrayList<>(List.of("renice", "-n", nice, "-p")))
              .add(id);
        }
      }
    }
    isSettled = present;
    return List.copyOf(commands.values());
  }

  private static int incrementOf(Path thread) {
    try {
      String name = Files.readString(thread.resolve("comm"));
      for (Map.Entry<String, Integer> kind : INCREMENTS.entrySet()) {
        if (name.startsWith(kind.getKey())) {
          return kind.getValue();
        }
      }
    } catch (IOException _) {
      // The thread has ended.
    }
    return 0;
  }

  /** Reads field 19 of {@code stat}. Field 2, the name, may contain spaces. */
  private int niceOfProcess() throws IOException {
    String stat = Files.readString(process.resolve("stat"));
    return Integer.parseInt(stat.substring(stat.lastIndexOf(')') + 2).split(" ")[16]);
  }
}
