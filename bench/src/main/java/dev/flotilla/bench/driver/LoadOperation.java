package dev.flotilla.bench.driver;

import java.util.Arrays;
import java.util.List;

/**
 * A request that the load generator sends to a database through a client {@link Driver}. Keys and
 * values are raw bytes, and callers must not modify the arrays.
 */
public sealed interface LoadOperation {

  byte[] key();

  /** The categories by which latencies are reported. */
  enum Kind {
    READ,
    WRITE,
    /** A read-modify-write; its latency covers both requests. */
    MODIFY,
    SCAN
  }

  /**
   * Returns the category under which the latency is recorded. {@link SetIf} is the last step of a
   * read-modify-write.
   */
  default Kind kind() {
    return switch (this) {
      case Get _ -> Kind.READ;
      case Set _ -> Kind.WRITE;
      case SetIf _, AccountTransfer _ -> Kind.MODIFY;
      case TwoKeyTransaction both -> both.first().kind();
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
   * @param expectedPrefix the bytes with which the value must begin; may be empty
   * @param expectedLength the expected length of the value in bytes, or -1 to accept any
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
   * Lists keys without their values. Some drivers do not support it.
   *
   * @param key the prefix of the keys to list
   * @param limit the maximum number of keys
   * @param cursor the position at which an earlier scan ended, or empty to start from the beginning
   */
  record Scan(byte[] key, int limit, String cursor) implements LoadOperation {}

  /** Two sets or two gets in one transaction. Few drivers support it. */
  record TwoKeyTransaction(LoadOperation first, LoadOperation second) implements LoadOperation {
    @Override
    public byte[] key() {
      return first.key();
    }
  }

  /** Operations that are sent together, before any response is read. Few drivers support it. */
  record Pipeline(List<LoadOperation> operations) implements LoadOperation {
    @Override
    public byte[] key() {
      return operations.getFirst().key();
    }
  }

  /** Moves one unit from the account {@code key} to another. Few drivers support it. */
  record AccountTransfer(byte[] key, byte[] to) implements LoadOperation {}
}
