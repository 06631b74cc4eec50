package dev.flotilla.backup.storage;

import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A decorator that detects when a {@link Target} (backup storage location) has been emptied or
 * replaced, as when its disk is unmounted, and fails until the objects are back. Writes to the
 * empty location would succeed, but be useless without the earlier objects.
 *
 * <p>The decorator remembers a few objects as sentinels, and checks that one exists before and
 * after each write. The loss of individual objects is not detected.
 */
public final class WatchedTarget implements Target {
  private static final int MAX_WITNESSES = 4;
  private static final int MAX_DOUBTFUL = 64;

  private final Target target;

  /** The objects that are known to have been in the original target, newest last. */
  private final SequencedSet<String> witnesses = new LinkedHashSet<>();

  /**
   * The objects that cannot serve as sentinels, because they may have been written to the empty
   * location.
   */
  private final SequencedSet<String> doubtful = new LinkedHashSet<>();

  /** The top-level directories that have contained a sentinel. */
  private final SortedSet<String> folders = new TreeSet<>();

  public WatchedTarget(Target target) {
    this.target = target;
  }

  @Override
  public void put(String name, byte[] content) throws IOException {
    requireObjects();
    doubt(name);
    target.put(name, content);
    requireObjects();
    confirm(name);
  }

  @Override
  public Optional<byte[]> get(String name) throws IOException {
    Optional<byte[]> content = target.get(name);
    if (content.isEmpty()) {
      requireObjects();
    }
    return content;
  }

  @Override
  public boolean has(String name) throws IOException {
    return target.has(name);
  }

  @Override
  public List<Listed> list(String folder) throws IOException {
    List<Listed> objects = target.list(folder);
    requireObjects();
    if (witness().isEmpty()) {
      lastCertain(objects).ifPresent(this::confirm);
    }
    return objects;
  }

  @Override
  public List<String> folders() throws IOException {
    List<String> names = target.folders();
    requireObjects();
    return names;
  }

  @Override
  public void delete(String name) throws IOException {
    forget(name);
    target.delete(name);
  }

  private void requireObjects() throws IOException {
    Optional<String> witness = witness();
    if (witness.isEmpty() || target.has(witness.get())) {
      return;
    }
    for (String folder : knownFolders()) {
      Optional<String> other = lastCertain(target.list(folder));
      if (other.isPresent()) {
        forget(witness.get());
        confirm(other.get());
        return;
      }
    }
    if (isWitness(witness.get())) { // Otherwise this writer has deleted the sentinel concurrently.
      throw new IOException(
          "its objects have vanished, as after an unmount. Put them back, or stop the command"
              + " and begin anew with `flotilla backup create`");
    }
  }

  private synchronized Optional<String> witness() {
    return witnesses.reversed().stream().filter(name -> !doubtful.contains(name)).findFirst();
  }

  private synchronized boolean isWitness(String name) {
    return witnesses.contains(name);
  }

  private synchronized List<String> knownFolders() {
    return List.copyOf(folders);
  }

  private synchronized Optional<String> lastCertain(List<Listed> objects) {
    return objects.reversed().stream()
        .map(Listed::name)
        .filter(name -> !doubtful.contains(name) && !name.endsWith(FolderTarget.UNFINISHED))
        .findFirst();
  }

  private synchronized void forget(String name) {
    witnesses.remove(name);
  }

  private synchronized void doubt(String name) {
    addLast(doubtful, name, MAX_DOUBTFUL);
  }

  private synchronized void confirm(String name) {
    doubtful.remove(name);
    addLast(witnesses, name, MAX_WITNESSES);
    folders.add(name.substring(0, name.indexOf('/') + 1));
  }

  private static void addLast(SequencedSet<String> names, String name, int limit) {
    names.addLast(name);
    if (names.size() > limit) {
      names.removeFirst();
    }
  }

  @Override
  public String location() {
    return target.location();
  }

  @Override
  public String place() {
    return target.place();
  }

  @Override
  public void close() {
    target.close();
  }
}
