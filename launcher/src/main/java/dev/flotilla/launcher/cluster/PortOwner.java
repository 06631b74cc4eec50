package dev.flotilla.launcher.cluster;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the process that listens on a port, on systems with {@code /proc}: the socket's inode in
 * {@code /proc/net/tcp}, then the process with a descriptor for it. Only root sees the processes of
 * other users.
 */
final class PortOwner {
  private static final String LISTEN = "0A";

  private PortOwner() {}

  /**
   * @param name the program's short name; may be empty
   */
  record Owner(long pid, String name) {
    @Override
    public String toString() {
      return name.isEmpty() ? "pid " + pid : "pid " + pid + " (" + name + ")";
    }
  }

  static Optional<Owner> of(int port) {
    Path proc = Path.of("/proc");
    Set<String> sockets = new HashSet<>();
    for (String table : List.of("net/tcp", "net/tcp6")) {
      sockets.addAll(listeningSockets(proc.resolve(table), port));
    }
    if (sockets.isEmpty()) {
      return Optional.empty();
    }
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(proc, "[0-9]*")) {
      for (Path process : processes) {
        if (holdsAny(process, sockets)) {
          return Optional.of(
              new Owner(Long.parseLong(String.valueOf(process.getFileName())), name(process)));
        }
      }
    } catch (IOException e) {
      return Optional.empty(); // no /proc: the owner stays unknown
    }
    return Optional.empty();
  }

  /** The port's listening sockets, named as in descriptors: {@code socket:[inode]}. */
  private static List<String> listeningSockets(Path table, int port) {
    String suffix = String.format(Locale.ROOT, ":%04X", port);
    try {
      // sl local_address rem_address st tx:rx tr:tm->when retrnsmt uid timeout inode
      return Files.readAllLines(table).stream()
          .map(line -> line.strip().split("\\s+"))
          .filter(row -> row.length > 9 && row[1].endsWith(suffix) && row[3].equals(LISTEN))
          .map(row -> "socket:[" + row[9] + "]")
          .toList();
    } catch (IOException e) {
      return List.of();
    }
  }

  private static boolean holdsAny(Path process, Set<String> sockets) {
    try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(process.resolve("fd"))) {
      for (Path descriptor : descriptors) {
        if (sockets.contains(target(descriptor))) {
          return true;
        }
      }
    } catch (IOException | DirectoryIteratorException e) {
      return false; // another user's process, or one that just ended
    }
    return false;
  }

  private static String target(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (IOException e) {
      return "";
    }
  }

  private static String name(Path process) {
    try {
      return Files.readString(process.resolve("comm")).strip();
    } catch (IOException e) {
      return "";
    }
  }
}
