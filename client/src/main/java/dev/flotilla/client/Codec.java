package dev.flotilla.client;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Converts values to the bytes that are stored, and back. Nothing is added to those bytes, so other
 * clients can read them. A codec must be thread-safe. With Jackson 2 or 3, write {@code
 * Codec.of(mapper::writeValueAsBytes, bytes -> mapper.readValue(bytes, Order.class))}.
 */
public interface Codec<T> {
  byte[] encode(T value) throws IOException;

  T decode(byte[] bytes) throws IOException;

  /** One direction of a codec. */
  @FunctionalInterface
  interface Conversion<A, B> {
    B apply(A from) throws IOException;
  }

  /**
   * Returns a codec of two functions.
   *
   * {@snippet :
   * Codec<java.math.BigInteger> numbers =
   *     Codec.of(java.math.BigInteger::toByteArray, java.math.BigInteger::new);
   * }
   */
  static <T> Codec<T> of(Conversion<T, byte[]> encoder, Conversion<byte[], T> decoder) {
    return new Codec<>() {
      @Override
      public byte[] encode(T value) throws IOException {
        return encoder.apply(value);
      }

      @Override
      public T decode(byte[] bytes) throws IOException {
        return decoder.apply(bytes);
      }
    };
  }

  /** Returns the codec for UTF-8 text, which refuses other bytes. */
  static Codec<String> text() {
    return of(
        Utf8::bytes,
        bytes -> StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
  }
}
