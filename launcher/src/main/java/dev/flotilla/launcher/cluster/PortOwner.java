package dev.flotilla.launcher.cluster;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the process that listens on a port, on systems with {@code /proc}. Looks up the socket's
 * inode in {@code /proc/net/tcp}, and then the process with a file descriptor for that inode. Only
 * root sees the processes of other users.
 */
final class PortOwner {
  private static final String TCP_STATE_LISTEN = "0A";

  private PortOwner() {}

  /** Describes the listening process, if it is known, as in {@code pid 7 (java)}. */
  static Optional<String> of(int port) {
    String suffix = String.format(Locale.ROOT, ":%04X", port);
    // The columns are: sl local_address rem_address st tx:rx tr:tm->when retrnsmt uid timeout inode
    List<String> sockets =
        Stream.concat(lines("/proc/net/tcp"), lines("/proc/net/tcp6"))
            .map(line -> line.strip().split("\\s+"))
            .filter(
                row -> row.length > 9 && row[1].endsWith(suffix) && row[3].equals(TCP_STATE_LISTEN))
            .map(row -> "socket:[" + row[9] + "]")
            .toList();
    return ProcessHandle.allProcesses()
        .map(ProcessHandle::pid)
        .filter(pid -> openFiles(pid).anyMatch(sockets::contains))
        .findFirst()
        .map(pid -> "pid " + pid + name(pid));
  }

  private static String name(long pid) {
    return lines("/proc/" + pid + "/comm").findFirst().map(name -> " (" + name + ")").orElse("");
  }

  /** Returns the targets of a process's descriptors, or none if it is foreign or has exited. */
  private static Stream<String> openFiles(long pid) {
    return Stream.ofNullable(new File("/proc/" + pid + "/fd").listFiles())
        .flatMap(Stream::of)
        .map(PortOwner::linkTarget);
  }

  private static String linkTarget(File descriptor) {
    try {
      return Files.readSymbolicLink(descriptor.toPath()).toString();
    } catch (IOException e) {
      return "";
    }
  }

  private static Stream<String> lines(String file) {
    try {
      return Files.readAllLines(Path.of(file)).stream();
    } catch (IOException e) {
      return Stream.empty();
    }
  }
}
