package dev.flotilla.kv.record;

import org.jspecify.annotations.Nullable;

/** Is told of each change of a user's key, whatever its cause, before it is stored. */
public interface KeyListener {
  /**
   * @param key of the record
   * @param before null = absent, and likewise {@code after}
   */
  void replacing(byte[] key, @Nullable DataRecord before, @Nullable DataRecord after);

  default KeyListener andThen(KeyListener next) {
    return (key, before, after) -> {
      replacing(key, before, after);
      next.replacing(key, before, after);
    };
  }
}
