package dev.flotilla.bench.large;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds each process to a limit of memory, page cache included and without swap, as a container
 * does. The kernel kills a process that needs more.
 */
final class ControlGroups implements AutoCloseable {
  private static final Path MOUNT = Path.of("/sys/fs/cgroup");

  private final Path parent;
  private final boolean isVersion2;
  private final long limitBytes;
  private final List<Path> made = new ArrayList<>();

  /**
   * @throws IOException when there is no controller for memory
   */
  ControlGroups(long limitBytes) throws IOException {
    this.limitBytes = limitBytes;
    isVersion2 = Files.exists(MOUNT.resolve("cgroup.controllers"));
    String marker = isVersion2 ? "0::" : ":memory:";
    String own =
        Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
            .filter(line -> line.contains(marker))
            .map(line -> line.substring(line.indexOf('/') + 1))
            .findFirst()
            .orElseThrow(
                () -> new IOException("--hard-cap needs the control groups' memory controller"));
    // The groups are made below this process's own, so that its limits hold for them too. In
    // version 2 a group that has processes cannot have limited children, so they go beside it.
    parent =
        isVersion2
            ? MOUNT.resolve(own).resolve(own.isEmpty() ? "" : "..").normalize()
            : MOUNT.resolve("memory").resolve(own);
  }

  /** Makes a group, and returns a command that enters it before it runs the given one. */
  synchronized List<String> confine(List<String> command) throws IOException {
    Path group =
        parent.resolve("flotilla-large-" + ProcessHandle.current().pid() + "-" + made.size());
    try {
      made.add(Files.createDirectory(group));
      String limit = Long.toString(limitBytes);
      Files.writeString(group.resolve(isVersion2 ? "memory.max" : "memory.limit_in_bytes"), limit);
      Path swap = group.resolve(isVersion2 ? "memory.swap.max" : "memory.memsw.limit_in_bytes");
      if (Files.exists(swap)) {
        Files.writeString(swap, isVersion2 ? "0" : limit);
      } else if (Files.readAllLines(Path.of("/proc/swaps")).size() > 1) {
        throw new IOException("this machine has swap, and the kernel cannot limit it");
      }
    } catch (IOException e) {
      throw new IOException("--hard-cap cannot make a control group under " + parent + ": " + e, e);
    }
    List<String> confined =
        new ArrayList<>(
            List.of(
                "sh",
                "-c",
                "echo $$ >\"$0\" && exec \"$@\"",
                group.resolve("cgroup.procs").toString()));
    confined.addAll(command);
    return confined;
  }

  /** Removes the groups. Their processes must have ended. */
  @Override
  public synchronized void close() throws IOException {
    for (Path group : made) {
      Files.deleteIfExists(group);
    }
  }
}
