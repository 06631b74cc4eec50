package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A streaming reader for an RDB file of Redis or Valkey, or for several concatenated files.
 * Verifies each file's checksum. Methods may throw {@link RdbException}.
 */
public final class RdbFileReader {
  /** The size of the file header, which is enough input for {@link #isRdb}. */
  public static final int HEADER_BYTES = 9;

  private static final Pattern HEADER = Pattern.compile("REDIS(00[0-7]\\d)|VALKEY(0[89]\\d)");
  private static final int FIRST_VERSION_WITH_CHECKSUM = 5;

  /**
   * The bytes tolerated after the checksum. {@code redis-cli --rdb -} leaves the 40-digit EOF
   * marker with which a master ends its transfer.
   */
  private static final Pattern ALLOWED_TRAILER = Pattern.compile("(\\p{XDigit}{40})?[\\s\\x00]*");

  private static final int MAX_AUX_BYTES = 64;
  private static final int MAX_TRAILER_BYTES = 64 << 10;

  /** A top-level item of an RDB file. */
  public sealed interface Content {}

  /**
   * A key, whose {@linkplain #value value} must be read next. The name is truncated to one byte
   * more than the maximum key size, and the position is the byte offset of the key's record.
   */
  public record Key(
      long database, ByteString name, KeyType type, OptionalLong expiresAtMillis, long position)
      implements Content {}

  /** A function library, whose source is truncated to the maximum element size plus one byte. */
  public record Library(ByteString source) implements Content {}

  /** Module data that belongs to no key, such as the definition of a search index. */
  public record ModuleData(String type) implements Content {}

  /** An indication that the keys read from a file are not all of the source server's data. */
  public enum Trait {
    /** The file is the base of a multi-part AOF, whose later writes are in other files. */
    AOF_BASE,
    /** The file is the RDB preamble of an AOF from Redis 6 or earlier. */
    AOF_PREAMBLE,
    /** The file is from one shard of a cluster. */
    CLUSTER_SHARD,
    /** The file contains metadata that modules have attached to keys, which is skipped. */
    KEY_METADATA,
    /** The file contains KeyDB's expiration times for individual members. */
    MEMBER_EXPIRY,
    /** The file contains the definition of a Dragonfly search index. */
    SEARCH_INDEX
  }

  private final Set<Trait> traits = EnumSet.noneOf(Trait.class);
  private final RdbInput in;
  private final RdbLimits limits;
  private final long nowMillis;
  private RdbValueReader values;
  private int version;
  private long database;
  private int valueCode;
  private boolean lacksChecksum;

  /** Reads the file header. Hash fields that have expired by {@code nowMillis} are skipped. */
  public RdbFileReader(InputStream file, RdbLimits limits, long nowMillis) {
    this.in = RdbInput.of(file);
    this.limits = limits;
    this.nowMillis = nowMillis;
    this.values = beginFile(text(in.bytes(HEADER_BYTES, HEADER_BYTES)));
  }

  /** Returns whether the bytes start with the magic string of an RDB file. */
  public static boolean isRdb(ByteString start) {
    return text(start).startsWith("REDIS") || text(start).startsWith("VALKEY");
  }

  private static String text(ByteString bytes) {
    return bytes.toString(StandardCharsets.ISO_8859_1);
  }

  private RdbValueReader beginFile(String start) {
    Matcher header = HEADER.matcher(start);
    if (!header.matches()) {
      throw in.formatError("it does not begin with a version of Redis or Valkey");
    }
    version = Integer.parseInt(header.group(header.group(1) == null ? 2 : 1));
    database = 0;
    return new RdbValueReader(in, version, limits, nowMillis);
  }

  /** Returns the next item, or null at the end, after which it must not be called again. */
  public @Nullable Content next() {
    OptionalLong expiry = OptionalLong.empty();
    while (true) {
      long position = in.position();
      int code = in.u8();
      switch (code) {
        case RdbCodes.EOF -> {
          if (!endFile()) {
            return null;
          }
        }
        case RdbCodes.SELECTDB -> database = in.length();
        case RdbCodes.EXPIRETIME_MS -> expiry = OptionalLong.of(in.littleEndian(Long.BYTES));
        case RdbCodes.EXPIRETIME -> expiry = OptionalLong.of(1_000 * in.signed(Integer.BYTES));
        case RdbCodes.FREQ -> in.skip(1);
        case RdbCodes.IDLE, RdbCodes.ENTERPRISE_RAM_LRU, RdbCodes.ENTERPRISE_HINT -> skipNumbers(1);
        case RdbCodes.RESIZEDB -> skipNumbers(2);
        case RdbCodes.SLOT_INFO -> {
          skipNumbers(3);
          traits.add(Trait.CLUSTER_SHARD);
        }
        case RdbCodes.AUX -> readAux();
        case RdbCodes.KEY_META -> {
          // Valkey uses this opcode for slots that are being imported.
          if (version >= RdbPayload.FIRST_VALKEY_VERSION) {
            throw in.formatError(
                "it was saved while slots moved to its node, so keys may be missing");
          }
          UnsupportedValues.skipMetadata(in);
          traits.add(Trait.KEY_METADATA);
        }
        case RdbCodes.MODULE_AUX -> {
          return new ModuleData(UnsupportedValues.skipModuleValue(in));
        }
        case RdbPayload.OPCODE_FUNCTION2 -> {
          return new Library(in.string(limits.maxElementBytes()));
        }
        default -> {
          if (code == RdbCodes.HASH_TEMPLATE && version < RdbPayload.FIRST_VALKEY_VERSION) {
            values.readTemplate();
            continue;
          }
          KeyType type = values.typeOf(code);
          valueCode = code;
          return new Key(database, in.string(RedisKeys.MAX_KEY_BYTES), type, expiry, position);
        }
      }
    }
  }

  /** Reads the value of the {@link Key} that {@link #next} has just returned. */
  public RdbValue value(Consumer<Element> receiver) {
    return values.read(valueCode, receiver);
  }

  /** Returns the number of bytes read so far. */
  long position() {
    return in.position();
  }

  /** Returns whether any completely read file was saved without a checksum. */
  public boolean lacksChecksum() {
    return lacksChecksum;
  }

  /** Returns the traits found so far. */
  public Set<Trait> traits() {
    return traits;
  }

  private void readAux() {
    String name = text(in.string(MAX_AUX_BYTES));
    boolean isSet = !text(in.string(MAX_AUX_BYTES)).equals("0");
    Trait trait =
        switch (name) {
          case "aof-base" -> isSet ? Trait.AOF_BASE : null;
          case "aof-preamble" -> isSet ? Trait.AOF_PREAMBLE : null;
          case "slot-info" -> Trait.CLUSTER_SHARD;
          case "keydb-subexpire-key" -> Trait.MEMBER_EXPIRY;
          case "search-index" -> Trait.SEARCH_INDEX;
          default -> null;
        };
    if (trait != null) {
      traits.add(trait);
    }
  }

  private void skipNumbers(int count) {
    for (int i = 0; i < count; i++) {
      in.number();
    }
  }

  /** Verifies the checksum and any trailing bytes, and returns whether another file follows. */
  private boolean endFile() {
    long computed = in.takeChecksum();
    long stored = version < FIRST_VERSION_WITH_CHECKSUM ? 0 : in.littleEndian(Long.BYTES);
    if (stored != 0 && stored != computed) {
      throw in.formatError("its checksum is wrong");
    }
    lacksChecksum |= stored == 0;
    in.takeChecksum();
    RdbException trailingDataError =
        in.formatError("more follows its end, as the later writes do in an append-only file");
    StringBuilder rest = new StringBuilder();
    while (!in.isAtEnd() && rest.length() <= MAX_TRAILER_BYTES) {
      rest.append((char) in.u8());
      if (rest.length() == HEADER_BYTES && HEADER.matcher(rest).matches()) {
        values = beginFile(rest.toString());
        return true;
      }
    }
    if (!in.isAtEnd() || !ALLOWED_TRAILER.matcher(rest).matches()) {
      throw trailingDataError;
    }
    return false;
  }
}
