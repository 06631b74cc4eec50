package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordHash;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A large record that is loaded on first use, and whose hash and size come from its summary. */
final class LazyRecord {
  private final RecordHash hash;
  private final Supplier<byte @Nullable []> loader;
  private byte @Nullable [] bytes;

  LazyRecord(RecordHash hash, Supplier<byte @Nullable []> loader) {
    this.hash = hash;
    this.loader = loader;
  }

  RecordHash hash() {
    return hash;
  }

  byte[] bytes() {
    if (bytes == null) {
      bytes = loader.get();
    }
    if (bytes == null || bytes.length != hash.bytes()) {
      throw new IllegalStateException("a summary describes a record that is not there");
    }
    return bytes;
  }
}
