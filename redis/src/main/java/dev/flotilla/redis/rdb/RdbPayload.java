package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import java.util.Optional;
import java.util.function.Consumer;

/** The value that DUMP returns and RESTORE accepts: a body, the RDB version and a CRC-64. */
public final class RdbPayload {
  /** The RDB version of Redis 7.0, which all later releases of Redis and Valkey can read. */
  static final int VERSION = 10;

  /** The RDB version of Redis 7.4, the first that supports expiring hash fields. */
  static final int VERSION_WITH_FIELD_EXPIRY = 12;

  /**
   * The first Valkey-specific RDB version. From this version on, some of Redis's newer type codes
   * and opcodes have different meanings.
   */
  static final int FIRST_VALKEY_VERSION = 80;

  /** The opcode that precedes the source of a function library, in both files and payloads. */
  public static final int OPCODE_FUNCTION2 = 245;

  /** The highest RDB version that {@link #parse} accepts. */
  private static final int MAX_VERSION = 98;

  private static final int VERSION_BYTES = 2;
  private static final int FOOTER_BYTES = VERSION_BYTES + Long.BYTES;
  private static final long MAX_DECOMPRESSED_BYTES = 32 << 20;

  private final int version;
  private final ByteString body;

  private RdbPayload(int version, ByteString body) {
    this.version = version;
    this.body = body;
  }

  public static ByteString write(Consumer<RdbOutput> body) {
    return write(VERSION, body);
  }

  static ByteString write(int version, Consumer<RdbOutput> body) {
    RdbOutput out = new RdbOutput();
    body.accept(out);
    out.littleEndian(version, VERSION_BYTES);
    return out.littleEndian(out.checksum(), Long.BYTES).buffered();
  }

  /**
   * Parses a payload, or returns an empty result if its version or checksum is invalid. Newer
   * versions are accepted, because they only add type codes, and the reader rejects unknown codes.
   */
  public static Optional<RdbPayload> parse(ByteString payload) {
    if (payload.size() < FOOTER_BYTES) {
      return Optional.empty();
    }
    RdbInput in = RdbInput.of(payload, 0);
    int bodyBytes = payload.size() - FOOTER_BYTES;
    in.skip(bodyBytes);
    int version = (int) in.littleEndian(VERSION_BYTES);
    return version <= MAX_VERSION && in.takeChecksum() == in.littleEndian(Long.BYTES)
        ? Optional.of(new RdbPayload(version, payload.substring(0, bodyBytes)))
        : Optional.empty();
  }

  int version() {
    return version;
  }

  /** Returns an input that reads the body. */
  public RdbInput body() {
    return RdbInput.of(body, MAX_DECOMPRESSED_BYTES);
  }

  /**
   * Returns an input like {@link #body}, but with a much higher limit on decompressed bytes. The
   * caller must limit its own memory use.
   */
  RdbInput largeBody() {
    return RdbInput.of(body, Integer.MAX_VALUE);
  }
}
