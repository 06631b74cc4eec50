package dev.flotilla.kv.record;

import org.jspecify.annotations.Nullable;

/** A listener that is notified before each change of a user key is stored, whatever its cause. */
public interface KeyListener {
  /** Called with a record's storage key before it is replaced. Null stands for an absent record. */
  void beforeReplace(byte[] key, @Nullable DataRecord before, @Nullable DataRecord after);

  default KeyListener andThen(KeyListener next) {
    return (key, before, after) -> {
      beforeReplace(key, before, after);
      next.beforeReplace(key, before, after);
    };
  }
}
