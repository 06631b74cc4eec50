package dev.flotilla.bench.driver;

import java.util.Arrays;
import java.util.List;

/**
 * One request to the database. Keys and values are bytes, as they are on the wire; callers must not
 * modify the arrays.
 */
public sealed interface LoadOperation {

  byte[] key();

  /** Latencies are reported per kind. */
  enum Kind {
    READ,
    WRITE,
    /** A read-modify-write; its latency covers both requests. */
    MODIFY,
    SCAN
  }

  /**
   * The kind under which the latency is recorded. {@link SetIf} is the last step of a
   * read-modify-write.
   */
  default Kind kind() {
    return switch (this) {
      case Get _ -> Kind.READ;
      case Set _ -> Kind.WRITE;
      case SetIf _, Transfer _ -> Kind.MODIFY;
      case Both both -> both.first().kind();
      case Pipeline all -> all.operations().getFirst().kind();
      case Scan _ -> Kind.SCAN;
    };
  }

  /** Sets the key to the value, unconditionally. */
  record Set(byte[] key, byte[] value) implements LoadOperation {}

  /**
   * Sets the key to the value if the key still has this revision (compare-and-set); otherwise fails
   * with a {@link OperationFailure#conflict conflict}. Some drivers do not support it.
   */
  record SetIf(byte[] key, byte[] value, long revision) implements LoadOperation {}

  /**
   * Reads the key, which must be present, with the default consistency.
   *
   * @param expectedPrefix what the value must begin with; empty = anything
   * @param expectedLength length of the value in bytes; -1 = any
   */
  record Get(byte[] key, byte[] expectedPrefix, int expectedLength) implements LoadOperation {

    boolean expects(byte[] value) {
      int length = expectedPrefix.length;
      return value.length >= length
          && (expectedLength < 0 || value.length == expectedLength)
          && Arrays.equals(value, 0, length, expectedPrefix, 0, length);
    }
  }

  /**
   * Lists some keys, without their values. Some drivers do not support it.
   *
   * @param key the prefix of the keys to list
   * @param limit maximum number of keys
   * @param cursor where an earlier list ended; empty = from the beginning
   */
  record Scan(byte[] key, int limit, String cursor) implements LoadOperation {}

  /** Two sets or two gets in one transaction. Few drivers support it. */
  record Both(LoadOperation first, LoadOperation second) implements LoadOperation {
    @Override
    public byte[] key() {
      return first.key();
    }
  }

  /** Operations that are sent together, before any answer is read. Few drivers support it. */
  record Pipeline(List<LoadOperation> operations) implements LoadOperation {
    @Override
    public byte[] key() {
      return operations.getFirst().key();
    }
  }

  /** Moves one unit from the account {@code key} to another. Few drivers support it. */
  record Transfer(byte[] key, byte[] to) implements LoadOperation {}
}
