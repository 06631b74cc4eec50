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
  private static final int MAX_SENTINELS = 4;
  private static final int MAX_UNCONFIRMED = 64;

  private final Target target;

  /** The objects that are known to have been in the original target, newest last. */
  private final SequencedSet<String> sentinels = new LinkedHashSet<>();

  /** The objects that may have been written to the empty location, and so cannot be sentinels. */
  private final SequencedSet<String> unconfirmed = new LinkedHashSet<>();

  /** The top-level directories that have contained a sentinel. */
  private final SortedSet<String> sentinelDirectories = new TreeSet<>();

  public WatchedTarget(Target target) {
    this.target = target;
  }

  @Override
  public void put(String name, byte[] content) throws IOException {
    requireNotEmptied();
    markUnconfirmed(name);
    target.put(name, content);
    requireNotEmptied();
    addSentinel(name);
  }

  @Override
  public Optional<byte[]> get(String name) throws IOException {
    Optional<byte[]> content = target.get(name);
    if (content.isEmpty()) {
      requireNotEmptied();
    }
    return content;
  }

  @Override
  public boolean has(String name) throws IOException {
    return target.has(name);
  }

  @Override
  public List<ObjectInfo> list(String prefix) throws IOException {
    List<ObjectInfo> objects = target.list(prefix);
    requireNotEmptied();
    if (newestSentinel().isEmpty()) {
      pickSentinel(objects).ifPresent(this::addSentinel);
    }
    return objects;
  }

  @Override
  public List<String> directories() throws IOException {
    List<String> names = target.directories();
    requireNotEmptied();
    return names;
  }

  @Override
  public void delete(String name) throws IOException {
    removeSentinel(name);
    target.delete(name);
  }

  private void requireNotEmptied() throws IOException {
    Optional<String> sentinel = newestSentinel();
    if (sentinel.isEmpty() || target.has(sentinel.get())) {
      return;
    }
    for (String prefix : knownDirectories()) {
      Optional<String> other = pickSentinel(target.list(prefix));
      if (other.isPresent()) {
        removeSentinel(sentinel.get());
        addSentinel(other.get());
        return;
      }
    }
    if (isSentinel(
        sentinel.get())) { // Otherwise this writer has deleted the sentinel concurrently.
      throw new IOException(
          "its objects have vanished, as after an unmount. Put them back, or stop the command"
              + " and begin anew with `flotilla backup create`");
    }
  }

  private synchronized Optional<String> newestSentinel() {
    return sentinels.reversed().stream().filter(name -> !unconfirmed.contains(name)).findFirst();
  }

  private synchronized boolean isSentinel(String name) {
    return sentinels.contains(name);
  }

  private synchronized List<String> knownDirectories() {
    return List.copyOf(sentinelDirectories);
  }

  private synchronized Optional<String> pickSentinel(List<ObjectInfo> objects) {
    return objects.reversed().stream()
        .map(ObjectInfo::name)
        .filter(name -> !unconfirmed.contains(name) && !name.endsWith(DirectoryTarget.TEMP_SUFFIX))
        .findFirst();
  }

  private synchronized void removeSentinel(String name) {
    sentinels.remove(name);
  }

  private synchronized void markUnconfirmed(String name) {
    addLast(unconfirmed, name, MAX_UNCONFIRMED);
  }

  private synchronized void addSentinel(String name) {
    unconfirmed.remove(name);
    addLast(sentinels, name, MAX_SENTINELS);
    sentinelDirectories.add(name.substring(0, name.indexOf('/') + 1));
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
  public String canonicalLocation() {
    return target.canonicalLocation();
  }

  @Override
  public void close() {
    target.close();
  }
}
