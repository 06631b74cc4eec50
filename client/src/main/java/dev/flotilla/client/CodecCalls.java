package dev.flotilla.client;

import java.io.IOException;
import java.util.Objects;

/** Calls a user's {@link Codec}, and says in its failures which value was concerned. */
final class CodecCalls {
  private CodecCalls() {}

  /** Returns a copy, because the codec may reuse its array while a request still refers to it. */
  static <T> byte[] encode(Codec<T> codec, T value, String name) {
    Objects.requireNonNull(value, "a value must not be null");
    try {
      return codec.encode(value).clone();
    } catch (IOException | RuntimeException e) {
      throw new IllegalArgumentException("the value for '" + name + "' cannot be encoded: " + e, e);
    }
  }

  static <T> T decode(Codec<T> codec, byte[] bytes, String name) {
    try {
      return Objects.requireNonNull(codec.decode(bytes), "the codec has returned null");
    } catch (IOException | RuntimeException e) {
      throw new IllegalStateException("the value of '" + name + "' cannot be decoded: " + e, e);
    }
  }
}
