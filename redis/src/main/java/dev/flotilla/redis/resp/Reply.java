package dev.flotilla.redis.resp;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A command's reply, expressed in RESP3 types. Commands do not know their client's protocol
 * version: {@link #forVersion} converts a reply for each version. A reply takes ownership of the
 * lists passed to it, without copying them.
 */
public sealed interface Reply {
  Reply OK = status("OK");
  Reply QUEUED = status("QUEUED");
  Reply ZERO = new Int(0);
  Reply ONE = new Int(1);
  Reply NULL = Null.BULK;
  Reply NULL_ARRAY = Null.ARRAY;
  Reply EMPTY_BULK = new Bulk(ByteString.EMPTY);
  Reply EMPTY_ARRAY = new Array(List.of());

  /** A simple string such as {@code OK}. The encoder replaces line breaks with spaces. */
  record Status(ByteString text) implements Reply {}

  /** An error, such as {@code ERR syntax error}: the code comes first, without RESP's dash. */
  record Failure(ByteString text) implements Reply {
    private static final int MAX_CODE_BYTES = 32;

    /** Returns the first word, which in RESP is the type of the error. */
    public String code() {
      return text.substring(0, codeBytes()).toStringUtf8();
    }

    /** Returns the text, without the code {@code ERR}, which says nothing. */
    public String explanation() {
      return text.substring(code().equals("ERR") ? Math.min(codeBytes() + 1, text.size()) : 0)
          .toStringUtf8();
    }

    private int codeBytes() {
      int end = 0;
      while (end < Math.min(text.size(), MAX_CODE_BYTES) && text.byteAt(end) != ' ') {
        end++;
      }
      return end;
    }
  }

  record Int(long value) implements Reply {}

  /** A binary-safe bulk string. */
  record Bulk(ByteString value) implements Reply {}

  /** A null. RESP3 has only one, while RESP2 has a null bulk string and a null array. */
  enum Null implements Reply {
    BULK,
    ARRAY
  }

  record Array(List<? extends Reply> items) implements Reply {}

  /** A map, stored as alternating keys and values. Sent as a flat array in RESP2. */
  record MapOf(List<? extends Reply> items) implements Reply {}

  /** A set. Sent as an array in RESP2. */
  record SetOf(List<? extends Reply> items) implements Reply {}

  /** An out-of-band push message. Sent as an array in RESP2. */
  record Push(List<? extends Reply> items) implements Reply {}

  /** A double. Sent as a bulk string in RESP2, formatted by {@link DoubleText}. */
  record Real(double value) implements Reply {}

  /** A boolean. Sent as 1 or 0 in RESP2. */
  record Bool(boolean value) implements Reply {}

  /** An integer of any size, in decimal digits. Sent as a bulk string in RESP2. */
  record BigNumber(ByteString digits) implements Reply {}

  /** A verbatim string with a three-letter ASCII format. Sent as a bulk string in RESP2. */
  record Verbatim(String format, ByteString text) implements Reply {}

  /** A flattened list of pairs. Sent flat in RESP2, and as two-element arrays in RESP3. */
  record Pairs(List<? extends Reply> items) implements Reply {}

  /** A reply with a form for each version, for differences that no other type can express. */
  record Versioned(Reply resp2, Reply resp3) implements Reply {}

  /**
   * Converts a reply to the types of a protocol version, without converting nested items. The
   * result is never {@link Pairs} or {@link Versioned}. For RESP2 it is a {@link Status}, {@link
   * Failure}, {@link Int}, {@link Bulk}, {@link Null} or {@link Array}.
   */
  static Reply forVersion(RespVersion version, Reply reply) {
    if (version == RespVersion.RESP3) {
      return switch (reply) {
        case Versioned both -> forVersion(version, both.resp3());
        case Pairs pairs -> nestPairs(pairs.items());
        default -> reply;
      };
    }
    return switch (reply) {
      case Versioned both -> forVersion(version, both.resp2());
      case Pairs pairs -> new Array(pairs.items());
      case MapOf map -> new Array(map.items());
      case SetOf set -> new Array(set.items());
      case Push push -> new Array(push.items());
      case Real real -> bulk(DoubleText.of(real.value()));
      case Bool bool -> flag(bool.value());
      case BigNumber number -> new Bulk(number.digits());
      case Verbatim verbatim -> new Bulk(verbatim.text());
      default -> reply;
    };
  }

  private static Reply nestPairs(List<? extends Reply> flat) {
    List<Reply> pairs = new ArrayList<>(flat.size() / 2);
    for (int i = 0; i < flat.size(); i += 2) {
      pairs.add(array(flat.get(i), flat.get(i + 1)));
    }
    return new Array(pairs);
  }

  static Status status(String text) {
    return new Status(ByteString.copyFromUtf8(text));
  }

  /** Returns whether this is an error with the given {@linkplain Failure#code code}. */
  default boolean isError(String code) {
    return this instanceof Failure failure && failure.code().equals(code);
  }

  /** Returns an error. The text must start with the error code, as in {@code ERR syntax error}. */
  static Failure error(String text) {
    return new Failure(ByteString.copyFromUtf8(text));
  }

  static Reply integer(long value) {
    return new Int(value);
  }

  /** Returns the integer 1 or 0, which unlike {@link Bool} is the same in both versions. */
  static Reply flag(boolean value) {
    return value ? ONE : ZERO;
  }

  /** Returns a bulk string, or {@link #NULL} if the value is null. */
  static Reply bulk(@Nullable ByteString value) {
    return value == null ? NULL : new Bulk(value);
  }

  static Reply bulk(String text) {
    return new Bulk(ByteString.copyFromUtf8(text));
  }

  /** Returns a verbatim string of human-readable text, such as the output of INFO. */
  static Reply text(String text) {
    return new Verbatim("txt", ByteString.copyFromUtf8(text));
  }

  static Reply real(double value) {
    return new Real(value);
  }

  static Reply array(Reply... items) {
    return new Array(List.of(items));
  }

  static Reply array(List<? extends Reply> items) {
    return new Array(items);
  }

  /** Returns an array of bulk strings. */
  static Reply bulks(List<ByteString> values) {
    List<Reply> items = new ArrayList<>(values.size());
    for (ByteString value : values) {
      items.add(new Bulk(value));
    }
    return new Array(items);
  }

  /** Returns a map of alternating keys and values. */
  static Reply map(List<? extends Reply> items) {
    return new MapOf(items);
  }

  static Reply set(List<? extends Reply> items) {
    return new SetOf(items);
  }

  /** Returns a {@link Pairs} reply, for example of members and their scores. */
  static Reply pairs(List<? extends Reply> items) {
    return new Pairs(items);
  }
}
