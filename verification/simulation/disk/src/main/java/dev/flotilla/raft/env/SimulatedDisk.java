package dev.flotilla.raft.env;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.NonWritableChannelException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * An in-memory disk for crash testing, which distinguishes written from durable state, for both
 * file contents and directory entries. {@link #kill} simulates a process crash, which loses
 * nothing, and {@link #crash} simulates a power loss. Both invalidate open file handles.
 *
 * <p>This class is thread-safe; operations run one at a time.
 */
public final class SimulatedDisk implements Disk {

  /** The operations that {@link Faults} can fail. */
  public enum Operation {
    OPEN,
    CREATE,
    READ,
    WRITE,
    TRUNCATE,
    SYNC,
    LIST,
    CREATE_DIRECTORY,
    RENAME,
    DELETE,
    SYNC_DIRECTORY
  }

  /**
   * A fault injection hook that is called before every operation. An IOException fails the
   * operation without effect, except that a failed SYNC marks the file's pages clean, as Linux
   * does, so that they are lost unless written again. Any other exception propagates, so that tests
   * can simulate a power loss within an operation.
   */
  @FunctionalInterface
  public interface Faults {
    Faults NONE = (operation, path) -> {};

    void before(Operation operation, String path) throws IOException;

    /**
     * Returns what a successful sync does with the sector at the given position. Readers see the
     * page cache, so they notice a fault only after an eviction ({@link #dropCaches}) or a crash.
     */
    default SimulatedWriteBack writeBack(String path, long position) {
      return SimulatedWriteBack.PERSISTED;
    }

    /** Returns what a failed sync does with the sector at the given position. */
    default SimulatedWriteBack writeBackOfFailedSync(String path, long position) {
      return SimulatedWriteBack.LOST;
    }
  }

  private SimulatedDirectory root = new SimulatedDirectory();
  private Faults faults = Faults.NONE;
  private long quotaBytes = Long.MAX_VALUE;
  private long usedBytes;
  private long totalBytes;
  private boolean tearWholeSectors;
  private long crashCount;

  /** Replaces the fault injection hook. {@link Faults#NONE} disables fault injection. */
  public synchronized void setFaults(Faults faults) {
    this.faults = faults;
  }

  /**
   * Limits the total size of all files. A write that exceeds the limit is applied up to the limit
   * and then fails, as on a full disk.
   */
  public synchronized void setQuotaBytes(long quotaBytes) {
    this.quotaBytes = quotaBytes;
  }

  /**
   * Sets the reported size of the device, or 0 for unknown. Space beyond the quota appears to be
   * used by other programs.
   */
  public synchronized void setTotalBytes(long totalBytes) {
    this.totalBytes = totalBytes;
  }

  @Override
  public synchronized long totalBytes() {
    return totalBytes;
  }

  /** Sets whether a sector that is torn in a crash also loses its previously synced bytes. */
  public synchronized void setTearWholeSectors(boolean tearWholeSectors) {
    this.tearWholeSectors = tearWholeSectors;
  }

  /** Simulates a process crash. All writes stay visible, whether or not they are durable. */
  public synchronized void kill() {
    crashCount++;
  }

  /**
   * Simulates a power loss. Each sector with unsynced bytes ends up with its old bytes, its new
   * bytes, zeros or garbage. Each unsynced directory change randomly survives or is lost.
   */
  public synchronized void crash(RandomGenerator random) {
    crashCount++;
    root.crash(random, tearWholeSectors);
    recomputeUsedBytes();
  }

  /** Simulates a power loss in which all unsynced changes are lost. */
  public synchronized void crashLosingAllUnsynced() {
    crashCount++;
    root.dropUnsynced();
    recomputeUsedBytes();
  }

  /** Returns a copy of the disk that contains only the durable state. */
  public synchronized SimulatedDisk durableImage() {
    SimulatedDisk image = new SimulatedDisk();
    image.root = root.copyDurable();
    image.recomputeUsedBytes();
    return image;
  }

  /** Recomputes the used space after a power loss, from the files that have a directory entry. */
  private void recomputeUsedBytes() {
    usedBytes = 0;
    root.forEachFile(
        "",
        (_, file) -> {
          file.link();
          usedBytes += file.size();
        });
  }

  /** Simulates bit rot: flips a bit of a file, both in the cache and on disk. */
  public synchronized void flipBit(String path, long position, int bit) throws IOException {
    file(path).flipBit(Math.toIntExact(position), bit);
  }

  /**
   * Simulates bad sectors: reads that touch a sector of the range fail until that sector is written
   * as a whole. A rename, a copy or a crash does not repair them.
   */
  public synchronized void failReads(String path, long from, long to) throws IOException {
    file(path).failReads(Math.toIntExact(from), Math.toIntExact(to));
  }

  /** Evicts clean bytes from the page cache. Reads then show lost and misdirected writes. */
  public synchronized void dropCaches() {
    root.forEachFile("", (_, file) -> file.evict());
  }

  public synchronized byte[] content(String path) throws IOException {
    return file(path).content();
  }

  /**
   * Returns a file's durable bytes. The file must exist, but its directory entry need not be
   * durable.
   */
  public synchronized byte[] durableContent(String path) throws IOException {
    return file(path).durableContent();
  }

  /** Returns the size in bytes of every file, sorted by path. */
  public synchronized SortedMap<String, Long> files() {
    SortedMap<String, Long> files = new TreeMap<>();
    root.forEachFile("", (path, file) -> files.put(path, (long) file.size()));
    return files;
  }

  @Override
  public synchronized DiskFile open(String path, OpenMode mode) throws IOException {
    boolean create = mode == OpenMode.CREATE_NEW;
    faults.before(create ? Operation.CREATE : Operation.OPEN, path);
    if (create) {
      SimulatedDirectory parent = parent(path);
      if (parent.get(name(path)).isPresent()) {
        throw new IOException(path + " exists already");
      }
      parent.set(name(path), new SimulatedInode());
    }
    return new Handle(path, file(path), mode);
  }

  @Override
  public synchronized boolean exists(String path) {
    return find(path).isPresent();
  }

  @Override
  public synchronized List<String> list(String directory) throws IOException {
    faults.before(Operation.LIST, directory);
    Optional<SimulatedNode> node = find(directory);
    return node.isEmpty() ? List.of() : directoryAt(directory).names();
  }

  @Override
  public synchronized void createDirectories(String directory) throws IOException {
    SimulatedDirectory current = root;
    for (String name : splitPath(directory)) {
      Optional<SimulatedNode> next = current.get(name);
      if (next.isEmpty()) {
        faults.before(Operation.CREATE_DIRECTORY, directory);
        current.set(name, new SimulatedDirectory());
        current.sync();
      }
      if (!(current.get(name).orElseThrow() instanceof SimulatedDirectory dir)) {
        throw new IOException(name + " in " + directory + " is a file, not a folder");
      }
      current = dir;
    }
  }

  @Override
  public synchronized void rename(String from, String to) throws IOException {
    faults.before(Operation.RENAME, from);
    SimulatedNode node = find(from).orElseThrow(() -> new FileNotFoundException(from));
    Optional<SimulatedNode> replaced = find(to);
    if (replaced.isPresent()
        && (node instanceof SimulatedDirectory || replaced.get() instanceof SimulatedDirectory)) {
      throw new IOException(to + " exists already");
    }
    SimulatedDirectory source = parent(from);
    SimulatedDirectory target = parent(to);
    replaced.ifPresent(this::unlink);
    if (source == target) {
      source.rename(name(from), name(to), node);
    } else {
      target.set(name(to), node);
      source.remove(name(from));
    }
  }

  @Override
  public synchronized void delete(String path) throws IOException {
    faults.before(Operation.DELETE, path);
    Optional<SimulatedNode> node = find(path);
    if (node.isEmpty()) {
      return;
    }
    if (node.get() instanceof SimulatedDirectory dir && !dir.isEmpty()) {
      throw new IOException(path + " is not empty");
    }
    unlink(node.get());
    parent(path).remove(name(path));
  }

  private void unlink(SimulatedNode node) {
    if (node instanceof SimulatedInode file && file.linked()) {
      usedBytes -= file.size();
      file.unlink();
    }
  }

  @Override
  public synchronized void deleteRecursively(String directory) throws IOException {
    requireNotRoot(directory);
    Optional<SimulatedNode> node = find(directory);
    if (node.isEmpty()) {
      return;
    }
    if (node.get() instanceof SimulatedDirectory dir) {
      for (String name : dir.names()) {
        deleteRecursively(directory + "/" + name);
      }
    }
    delete(directory);
  }

  @Override
  public synchronized void syncDirectory(String directory) throws IOException {
    faults.before(Operation.SYNC_DIRECTORY, directory);
    directoryAt(directory).sync();
  }

  @Override
  public synchronized long usableBytes() {
    return Math.max(0, quotaBytes - usedBytes);
  }

  private void applyMisdirectedWrite(SimulatedWriteBack.Misdirected destination, byte[] bytes) {
    if (find(destination.path()).orElse(null) instanceof SimulatedInode victim) {
      victim.applyMisdirectedWrite(destination.position(), bytes);
    }
  }

  private Optional<SimulatedNode> find(String path) {
    SimulatedNode current = root;
    for (String name : splitPath(path)) {
      Optional<SimulatedNode> next =
          current instanceof SimulatedDirectory dir ? dir.get(name) : Optional.empty();
      if (next.isEmpty()) {
        return next;
      }
      current = next.get();
    }
    return Optional.of(current);
  }

  private SimulatedDirectory directoryAt(String path) throws IOException {
    if (find(path).orElseThrow(() -> new FileNotFoundException(path))
        instanceof SimulatedDirectory dir) {
      return dir;
    }
    throw new IOException(path + " is not a folder");
  }

  private SimulatedInode file(String path) throws IOException {
    if (find(path).orElseThrow(() -> new FileNotFoundException(path))
        instanceof SimulatedInode file) {
      return file;
    }
    throw new IOException(path + " is a folder");
  }

  private SimulatedDirectory parent(String path) throws IOException {
    requireNotRoot(path);
    int slash = path.lastIndexOf('/');
    return directoryAt(slash < 0 ? "" : path.substring(0, slash));
  }

  private static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  private static void requireNotRoot(String path) {
    if (splitPath(path).isEmpty()) {
      throw new IllegalArgumentException("the disk's own folder cannot be used like this");
    }
  }

  private static List<String> splitPath(String path) {
    if (path.isEmpty()) {
      return List.of();
    }
    List<String> names = List.of(path.split("/", -1));
    for (String name : names) {
      if (name.isEmpty() || name.equals(".") || name.equals("..")) {
        throw new IllegalArgumentException("path '" + path + "' leads out of the disk");
      }
    }
    return names;
  }

  private final class Handle implements DiskFile {
    private final String path;
    private final SimulatedInode file;
    private final OpenMode mode;
    private final long crashCountAtOpen = crashCount;
    private boolean closed;

    Handle(String path, SimulatedInode file, OpenMode mode) {
      this.path = path;
      this.file = file;
      this.mode = mode;
    }

    @Override
    public int read(long position, ByteBuffer into) throws IOException {
      synchronized (SimulatedDisk.this) {
        checkOpen();
        faults.before(Operation.READ, path);
        return file.read(position, into);
      }
    }

    @Override
    public void write(long position, ByteBuffer from) throws IOException {
      synchronized (SimulatedDisk.this) {
        beginWriting(Operation.WRITE);
        int sizeBefore = file.size();
        long growth = Math.max(0, position + from.remaining() - sizeBefore);
        int writableBytes =
            (int) Math.max(0, from.remaining() - Math.max(0, growth - usableBytes()));
        file.write(Math.toIntExact(position), from, writableBytes);
        updateUsedBytes(sizeBefore);
        if (from.hasRemaining()) {
          throw new IOException(path + ": no space left on device");
        }
      }
    }

    @Override
    public void sync() throws IOException {
      synchronized (SimulatedDisk.this) {
        checkOpen();
        try {
          faults.before(Operation.SYNC, path);
        } catch (IOException e) {
          file.writeBack(
              position -> faults.writeBackOfFailedSync(path, position),
              SimulatedDisk.this::applyMisdirectedWrite);
          throw e;
        }
        file.sync(
            position -> faults.writeBack(path, position),
            SimulatedDisk.this::applyMisdirectedWrite);
      }
    }

    @Override
    public long size() throws IOException {
      synchronized (SimulatedDisk.this) {
        checkOpen();
        return file.size();
      }
    }

    @Override
    public void truncate(long size) throws IOException {
      synchronized (SimulatedDisk.this) {
        beginWriting(Operation.TRUNCATE);
        int sizeBefore = file.size();
        file.truncate(Math.toIntExact(Math.min(size, Integer.MAX_VALUE)));
        updateUsedBytes(sizeBefore);
      }
    }

    @Override
    public void close() {
      synchronized (SimulatedDisk.this) {
        closed = true;
      }
    }

    private void updateUsedBytes(int sizeBefore) {
      usedBytes += file.linked() ? file.size() - sizeBefore : 0;
    }

    private void beginWriting(Operation operation) throws IOException {
      checkOpen();
      if (mode == OpenMode.READ) {
        throw new NonWritableChannelException();
      }
      faults.before(operation, path);
    }

    private void checkOpen() throws IOException {
      if (closed) {
        throw new ClosedChannelException();
      }
      if (crashCountAtOpen != crashCount) {
        throw new IOException(path + " was opened in an earlier life of the machine");
      }
    }
  }
}
