package dev.flotilla.bench.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the memory or disk writes of processes with Linux cgroups (v1 or v2), as a container does.
 */
public final class ControlGroups implements AutoCloseable {
  private static final Path MOUNT = Path.of("/sys/fs/cgroup");

  private static final AtomicInteger SEQUENCE = new AtomicInteger();

  private final boolean isVersion2 = Files.exists(MOUNT.resolve("cgroup.controllers"));
  private final List<Path> created = new ArrayList<>();

  /**
   * Creates a cgroup without swap, whose memory limit includes the page cache. The kernel kills a
   * process that needs more.
   *
   * @return a wrapper command that enters the cgroup and then runs the given command
   */
  public List<String> limitMemory(long bytes, List<String> command) throws IOException {
    Path cgroup = create("memory");
    String limit = Long.toString(bytes);
    Files.writeString(cgroup.resolve(isVersion2 ? "memory.max" : "memory.limit_in_bytes"), limit);
    Path swap = cgroup.resolve(isVersion2 ? "memory.swap.max" : "memory.memsw.limit_in_bytes");
    if (Files.exists(swap)) {
      Files.writeString(swap, isVersion2 ? "0" : limit);
    } else if (Files.readAllLines(Path.of("/proc/swaps")).size() > 1) {
      throw new IOException("this machine has swap, and the kernel cannot limit it");
    }
    List<String> confined =
        new ArrayList<>(
            List.of(
                "sh",
                "-c",
                "echo $$ >\"$0\" && exec \"$@\"",
                cgroup.resolve("cgroup.procs").toString()));
    confined.addAll(command);
    return confined;
  }

  /**
   * Limits the rate at which a running process writes to the disk that holds a directory. In v1 the
   * limit covers only what the process syncs itself, and not the kernel's background writeback.
   */
  public void limitWrites(long pid, Path directory, long bytesPerSecond) throws IOException {
    Path device = Path.of(Files.getFileStore(directory).name());
    if (!device.startsWith("/dev")) {
      throw new IOException(directory + " is not on a block device, so writes cannot be limited");
    }
    Path block = Path.of("/sys/class/block").resolve(device.toRealPath().getFileName());
    // The kernel throttles only whole disks.
    String numberFile = Files.exists(block.resolve("partition")) ? "../dev" : "dev";
    String disk = Files.readString(block.resolve(numberFile)).strip();
    Path cgroup = create("blkio");
    Files.writeString(
        cgroup.resolve(isVersion2 ? "io.max" : "blkio.throttle.write_bps_device"),
        disk + (isVersion2 ? " wbps=" : " ") + bytesPerSecond);
    Files.writeString(cgroup.resolve("cgroup.procs"), Long.toString(pid));
  }

  private synchronized Path create(String controller) throws IOException {
    Path parent = parent(controller);
    String name =
        "flotilla-bench-" + ProcessHandle.current().pid() + "-" + SEQUENCE.incrementAndGet();
    try {
      created.add(Files.createDirectory(parent.resolve(name)));
      return created.getLast();
    } catch (IOException e) {
      throw new IOException("cannot make a control group under " + parent + ": " + e, e);
    }
  }

  /**
   * Returns the parent for new cgroups. In v1 this is the current process's cgroup, so that its
   * limits apply too. In v2 a cgroup with processes cannot have limited children, so the new
   * cgroups become its siblings.
   */
  private Path parent(String controller) throws IOException {
    String own =
        Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
            .filter(line ->
                line.matches(isVersion2 ? "0::.*" : "\\d+:(\\w+,)*" + controller + "[,:].*"))
            .map(line -> line.substring(line.indexOf('/') + 1))
            .findFirst()
            .orElseThrow(
                () -> new IOException("the control groups have no controller " + controller));
    return isVersion2
        ? MOUNT.resolve(own).resolve(own.isEmpty() ? "" : "..").normalize()
        : MOUNT.resolve(controller).resolve(own);
  }

  /** Removes the cgroups, whose processes must have exited. */
  @Override
  public synchronized void close() throws IOException {
    for (Path cgroup : created) {
      Files.deleteIfExists(cgroup);
    }
    created.clear();
  }
}
