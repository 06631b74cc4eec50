package dev.flotilla.launcher.logs;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Reads and follows the process logs in a directory, merging their lines by timestamp. */
public final class LogSession implements Closeable {
  public static final String LOG_SUFFIX = ".log";
  public static final String AUDIT_SUFFIX = ".audit.jsonl";

  /** The memory limit for the lines of one {@link #tail}. */
  private static final long MAX_BYTES = 32L << 20;

  /** The number of polls between two scans of the directory for new logs. */
  private static final int POLLS_PER_LISTING = 10;

  private final Path directory;
  private final String selector;
  private final Predicate<String> filter;
  private final Map<String, LogFile> logs = new TreeMap<>();
  private int polls;

  /**
   * Opens the logs of all processes, if the selector is {@link #LOG_SUFFIX} or {@link
   * #AUDIT_SUFFIX}, or else of the process that it names.
   */
  public LogSession(Path directory, String selector, Predicate<String> filter) throws IOException {
    this.directory = directory;
    this.selector = selector;
    this.filter = filter;
    discoverLogs();
  }

  private void discoverLogs() throws IOException {
    Map<String, Path> found =
        selector.startsWith(".")
            ? findBySuffix(directory, selector)
            : findByName(directory, selector);
    found.forEach(
        (name, file) -> logs.computeIfAbsent(name, unused -> new LogFile(name, file, filter)));
  }

  /** Returns the current (not rotated) logs with the given suffix, keyed by process name. */
  public static Map<String, Path> findBySuffix(Path directory, String suffix) throws IOException {
    Map<String, Path> files = new TreeMap<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(directory, "*" + suffix)) {
      for (Path file : all) {
        String name = String.valueOf(file.getFileName());
        files.put(name.substring(0, name.length() - suffix.length()), file);
      }
    } catch (NoSuchFileException | NotDirectoryException e) {
      return files;
    }
    // Drop rotated files, such as n1.2 if n1 exists.
    files
        .keySet()
        .removeIf(name ->
            name.matches(".+\\.\\d") && files.containsKey(name.substring(0, name.length() - 2)));
    return files;
  }

  /** Finds the process's log, or else its output file, or else a file with exactly that name. */
  private static Map<String, Path> findByName(Path directory, String name) {
    for (String suffix : List.of(LOG_SUFFIX, ".out", "")) {
      Path file = directory.resolve(name + suffix);
      if (!name.isEmpty() && !name.contains("/") && Files.isRegularFile(file)) {
        return Map.of(name, file);
      }
    }
    return Map.of();
  }

  /**
   * Returns the last lines of all logs, within the memory limit. Must be called once, before {@link
   * #poll}. {@code follow} says whether that will be called.
   */
  public Tail tail(int maxLines, boolean follow) throws IOException {
    List<LogLine> lines = new ArrayList<>();
    boolean isTruncated = false;
    for (LogFile log : logs.values()) {
      Tail tail = log.tail(maxLines, MAX_BYTES / logs.size(), follow);
      lines.addAll(tail.lines());
      isTruncated |= tail.isTruncated();
    }
    lines.sort(Comparator.comparing(LogLine::timestamp));
    return new Tail(
        List.copyOf(lines.subList(Math.max(0, lines.size() - maxLines), lines.size())),
        isTruncated && lines.size() < maxLines);
  }

  /** Returns the lines added since the last call, including those of newly created logs. */
  public List<LogLine> poll() throws IOException {
    if (++polls % POLLS_PER_LISTING == 0) {
      discoverLogs();
    }
    List<LogLine> newLines = new ArrayList<>();
    for (LogFile log : logs.values()) {
      newLines.addAll(log.poll());
    }
    newLines.sort(Comparator.comparing(LogLine::timestamp));
    return newLines;
  }

  public boolean isEmpty() {
    return logs.isEmpty();
  }

  public boolean hasMultipleLogs() {
    return logs.size() > 1;
  }

  @Override
  public void close() throws IOException {
    for (LogFile log : logs.values()) {
      log.close();
    }
  }
}
