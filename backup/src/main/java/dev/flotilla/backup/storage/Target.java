package dev.flotilla.backup.storage;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * A store of named objects. Names are relative and separated by {@code /}. Several threads may call
 * it at once. Every call ends within a bounded time.
 */
public interface Target extends AutoCloseable {
  int MAX_OBJECT_BYTES = 64 << 20;

  /** An object's name and its size in bytes. */
  record Listed(String name, long size) {}

  /** Stores or replaces an object: whole or not at all, and durable on return. */
  void put(String name, byte[] content) throws IOException;

  /** Empty when there is no such object. */
  Optional<byte[]> get(String name) throws IOException;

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

  /** The folder or URL, for messages. */
  String location();

  @Override
  default void close() {}
}
