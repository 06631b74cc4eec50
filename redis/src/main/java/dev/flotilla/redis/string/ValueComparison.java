package dev.flotilla.redis.string;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.view.CommandError;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** The conditions of SET and DELEX, which compare a string or its digest with an operand. */
enum ValueComparison {
  IFEQ,
  IFNE,
  IFDEQ,
  IFDNE;

  static final String SYNTAX = "IFEQ value | IFNE value | IFDEQ digest | IFDNE digest";

  private static final int DIGEST_DIGITS = 16;
  private static final int PIECE_BYTES = 64 << 10;

  /** Returns the XXH3 hash of a string in hexadecimal, which clients also compute themselves. */
  static String digest(ByteString value) {
    // A large string is hashed in pieces, because a copy of it might not fit the heap.
    HashStream64 hash = Hashing.xxh3_64().hashStream();
    for (int at = 0; at < value.size(); at += PIECE_BYTES) {
      hash.putBytes(value.substring(at, Math.min(value.size(), at + PIECE_BYTES)).toByteArray());
    }
    return HexFormat.of().toHexDigits(hash.getAsLong());
  }

  /** Returns whether the condition is met. An absent key (null) differs from every operand. */
  boolean isMet(@Nullable ByteString current, ByteString operand) {
    return (current != null && matches(current, operand)) == (this == IFEQ || this == IFDEQ);
  }

  private boolean matches(ByteString current, ByteString operand) {
    if (this == IFEQ || this == IFNE) {
      return current.equals(operand);
    }
    if (operand.size() != DIGEST_DIGITS) {
      throw new CommandError("ERR must be exactly " + DIGEST_DIGITS + " hexadecimal characters");
    }
    return Arguments.is(operand, digest(current));
  }
}
