package dev.flotilla.backup.storage;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * A backup storage location, such as a directory or a bucket, that holds named objects. Names are
 * relative paths separated by {@code /}. Implementations are thread-safe, and every call ends
 * within a bounded time. Failures that callers need to distinguish are thrown as {@link
 * TargetException}.
 */
public interface Target extends AutoCloseable {
  int MAX_OBJECT_BYTES = 64 << 20;

  /**
   * An object's name and its size in bytes.
   *
   * @param archiveClass the object's storage class if it is in cold storage, otherwise empty
   * @param thawed whether the object has been restored from cold storage for a limited time
   */
  record ObjectInfo(String name, long size, String archiveClass, boolean thawed) {
    public ObjectInfo(String name, long size) {
      this(name, size, "", /* thawed= */ false);
    }

    public ObjectInfo(String name, long size, String archiveClass) {
      this(name, size, archiveClass, /* thawed= */ false);
    }

    /** Returns whether the object is currently unreadable because it is in cold storage. */
    public boolean isInColdStorage() {
      return !archiveClass.isEmpty() && !thawed;
    }
  }

  /** Stores or replaces an object atomically. The object is durable when this method returns. */
  void put(String name, byte[] content) throws IOException;

  /** Returns an object's content, or empty if there is no such object. */
  Optional<byte[]> get(String name) throws IOException;

  /** Returns true only if the object is known to exist. */
  default boolean has(String name) throws IOException {
    return get(name).isPresent();
  }

  /**
   * Lists all objects under a prefix, at any depth, sorted by name.
   *
   * @param prefix a prefix that ends with {@code /}, or an empty string for the whole target
   */
  List<ObjectInfo> list(String prefix) throws IOException;

  /** Returns the names of the top-level directories that may contain objects. */
  default List<String> directories() throws IOException {
    return list("").stream()
        .map(ObjectInfo::name)
        .filter(name -> name.contains("/"))
        .map(name -> name.substring(0, name.indexOf('/')))
        .distinct()
        .toList();
  }

  /** Durably deletes an object, if it exists. */
  void delete(String name) throws IOException;

  /** Returns the directory or URL as the operator specified it, for messages. */
  String location();

  /** Returns the directory with symbolic links resolved, or the URL together with its endpoint. */
  default String canonicalLocation() {
    return location();
  }

  @Override
  default void close() {}
}
