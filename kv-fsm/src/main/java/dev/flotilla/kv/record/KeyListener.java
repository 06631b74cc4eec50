package dev.flotilla.kv.record;

import org.jspecify.annotations.Nullable;

/**
 * A listener that is notified before each change of a user key is stored, whatever the cause of the
 * change.
 */
public interface KeyListener {
  /**
   * Called before a key's record is replaced.
   *
   * @param key the record's storage key
   * @param before the old record, or null if the key was absent
   * @param after the new record, or null if the key is being deleted
   */
  void beforeReplace(byte[] key, @Nullable DataRecord before, @Nullable DataRecord after);

  default KeyListener andThen(KeyListener next) {
    return (key, before, after) -> {
      beforeReplace(key, before, after);
      next.beforeReplace(key, before, after);
    };
  }
}
