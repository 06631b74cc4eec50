package dev.flotilla.backup.storage;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * A store of named objects. Names are relative and separated by {@code /}. Several threads may call
 * it at once. Every call ends within a bounded time. {@link TargetException} names the failures
 * that callers tell apart.
 */
public interface Target extends AutoCloseable {
  int MAX_OBJECT_BYTES = 64 << 20;

  /**
   * An object's name and its size in bytes.
   *
   * @param archiveClass its storage class, if that cannot be read at once; else empty
   * @param thawed whether somebody has made it readable for some days
   */
  record Listed(String name, long size, String archiveClass, boolean thawed) {
    public Listed(String name, long size) {
      this(name, size, "", false);
    }

    public Listed(String name, long size, String archiveClass) {
      this(name, size, archiveClass, false);
    }

    /** Whether a read would fail now. */
    public boolean isArchived() {
      return !archiveClass.isEmpty() && !thawed;
    }
  }

  /** Stores or replaces an object: whole or not at all, and durable on return. */
  void put(String name, byte[] content) throws IOException;

  /** Empty when there is no such object. */
  Optional<byte[]> get(String name) throws IOException;

  /** Whether the object is certainly there. */
  default boolean has(String name) throws IOException {
    return get(name).isPresent();
  }

  /**
   * All objects below a folder, at any depth, in the order of their names.
   *
   * @param folder ends with {@code /}; empty for the whole target
   */
  List<Listed> list(String folder) throws IOException;

  /** The names of the folders at the top that may hold objects, without listing those. */
  default List<String> folders() throws IOException {
    return list("").stream()
        .map(Listed::name)
        .filter(name -> name.contains("/"))
        .map(name -> name.substring(0, name.indexOf('/')))
        .distinct()
        .toList();
  }

  /** Deletes an object, if it exists; durable on return. */
  void delete(String name) throws IOException;

  /** The folder or URL as it was named, for messages. */
  String location();

  /** Where the objects really are: the folder without links, or the URL with its server. */
  default String place() {
    return location();
  }

  @Override
  default void close() {}
}
