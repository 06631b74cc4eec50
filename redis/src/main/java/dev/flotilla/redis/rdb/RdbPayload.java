package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import java.util.Optional;
import java.util.function.Consumer;

/** What DUMP returns and RESTORE takes: a body, the version of its format, and a checksum. */
public final class RdbPayload {
  /** Redis 7.0's, which all later releases of Redis and Valkey read. */
  static final int VERSION = 10;

  /** Redis 7.4's, the first with hash fields that expire. */
  static final int VERSION_WITH_DEADLINES = 12;

  /** Valkey counts from here, and gives some of Redis's later codes another meaning. */
  static final int FIRST_OF_VALKEY = 80;

  /** The code before the source of each library of functions, in a file as in a payload. */
  public static final int LIBRARY = 245;

  private static final int LAST_VERSION = 98;
  private static final int VERSION_BYTES = 2;
  private static final int FOOTER_BYTES = VERSION_BYTES + Long.BYTES;
  private static final long MAX_EXPANDED_BYTES = 32 << 20;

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
    return out.littleEndian(out.checksum(), Long.BYTES).held();
  }

  /**
   * Empty if its version or checksum is wrong. A later version is taken, because versions only add
   * codes, and a reader refuses those that it does not know.
   */
  public static Optional<RdbPayload> check(ByteString payload) {
    if (payload.size() < FOOTER_BYTES) {
      return Optional.empty();
    }
    RdbInput in = RdbInput.of(payload, 0);
    int bodyBytes = payload.size() - FOOTER_BYTES;
    in.skip(bodyBytes);
    int version = (int) in.littleEndian(VERSION_BYTES);
    return version <= LAST_VERSION && in.takeChecksum() == in.littleEndian(Long.BYTES)
        ? Optional.of(new RdbPayload(version, payload.substring(0, bodyBytes)))
        : Optional.empty();
  }

  int version() {
    return version;
  }

  /** Begins to read the body. */
  public RdbInput body() {
    return RdbInput.of(body, MAX_EXPANDED_BYTES);
  }

  /** The same for a reader that limits the memory of what it keeps. */
  RdbInput largeBody() {
    return RdbInput.of(body, Integer.MAX_VALUE);
  }
}
