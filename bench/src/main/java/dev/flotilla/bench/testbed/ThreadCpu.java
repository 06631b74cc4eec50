package dev.flotilla.bench.testbed;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Reads the CPU time of named threads from Linux's {@code /proc}. */
public final class ThreadCpu {
  private ThreadCpu() {}

  /** Returns the CPU time of the processes' live threads whose names have one of the prefixes. */
  public static long nanos(Path proc, List<Long> pids, String... prefixes) {
    return pids.stream().mapToLong(pid -> ofProcess(proc.resolve(pid.toString()), prefixes)).sum();
  }

  private static long ofProcess(Path process, String[] prefixes) {
    try (Stream<Path> threads = Files.list(process.resolve("task"))) {
      return threads.mapToLong(thread -> ofThread(thread, prefixes)).sum();
    } catch (IOException e) {
      return 0; // the process has exited
    }
  }

  private static long ofThread(Path thread, String[] prefixes) {
    try {
      return Stream.of(prefixes).anyMatch(Files.readString(thread.resolve("comm"))::startsWith)
          ? Long.parseLong(Files.readString(thread.resolve("schedstat")).split(" ", -1)[0])
          : 0;
    } catch (IOException e) {
      return 0; // the thread has exited
    }
  }
}
