package dev.flotilla.redis.resp;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a command answers, in the types of RESP3. A command does not know the version that its
 * caller speaks: {@link #in} gives the shape for each. A reply owns its lists and does not copy
 * them.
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

  /** A line such as {@code OK}. The encoder turns its line breaks into spaces. */
  record Status(ByteString text) implements Reply {}

  /** An error. Its text starts with the code, as in {@code ERR syntax error}, and has no dash. */
  record Failure(ByteString text) implements Reply {}

  /** An integer. */
  record Int(long value) implements Reply {}

  /** A binary string. */
  record Bulk(ByteString value) implements Reply {}

  /** No value. RESP3 has one null, and RESP2 has two. */
  enum Null implements Reply {
    BULK,
    ARRAY
  }

  /** An array. */
  record Array(List<? extends Reply> items) implements Reply {}

  /** A map, as key, value, key, value. RESP2 gets that list as an array. */
  record MapOf(List<? extends Reply> items) implements Reply {}

  /** A set. RESP2 gets an array. */
  record SetOf(List<? extends Reply> items) implements Reply {}

  /** A message that no command asked for. RESP2 gets an array. */
  record Push(List<? extends Reply> items) implements Reply {}

  /** A double. RESP2 gets its {@link DoubleText} as a string. */
  record Real(double value) implements Reply {}

  /** A boolean. RESP2 gets 1 or 0. */
  record Bool(boolean value) implements Reply {}

  /** An integer of any size, as its digits. RESP2 gets a string. */
  record BigNumber(ByteString digits) implements Reply {}

  /** Text with a format of three ASCII letters, such as {@code txt}. RESP2 gets a string. */
  record Verbatim(String format, ByteString text) implements Reply {}

  /** A list of first, second, first, second: flat in RESP2, and as arrays of two in RESP3. */
  record Pairs(List<? extends Reply> items) implements Reply {}

  /** A reply whose two shapes differ in any other way. */
  record Versioned(Reply resp2, Reply resp3) implements Reply {}

  /**
   * Returns this reply as a caller of that version sees it; the items inside it are not converted.
   * The result is never {@link Pairs} or {@link Versioned}. For RESP2 it is a {@link Status},
   * {@link Failure}, {@link Int}, {@link Bulk}, {@link Null} or {@link Array}.
   */
  static Reply in(RespVersion version, Reply reply) {
    if (version == RespVersion.RESP3) {
      return switch (reply) {
        case Versioned both -> in(version, both.resp3());
        case Pairs pairs -> nested(pairs.items());
        default -> reply;
      };
    }
    return switch (reply) {
      case Versioned both -> in(version, both.resp2());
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

  private static Reply nested(List<? extends Reply> flat) {
    List<Reply> pairs = new ArrayList<>(flat.size() / 2);
    for (int i = 0; i < flat.size(); i += 2) {
      pairs.add(array(flat.get(i), flat.get(i + 1)));
    }
    return new Array(pairs);
  }

  static Status status(String text) {
    return new Status(ByteString.copyFromUtf8(text));
  }

  /** An error whose text starts with its code, as in {@code ERR syntax error}. */
  static Failure error(String text) {
    return new Failure(ByteString.copyFromUtf8(text));
  }

  static Reply integer(long value) {
    return new Int(value);
  }

  /** The integer 1 or 0, in both versions. */
  static Reply flag(boolean value) {
    return value ? ONE : ZERO;
  }

  /** The string, or {@link #NULL} for none. */
  static Reply bulk(@Nullable ByteString value) {
    return value == null ? NULL : new Bulk(value);
  }

  static Reply bulk(String text) {
    return new Bulk(ByteString.copyFromUtf8(text));
  }

  /** Plain text for people, such as INFO's. */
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

  /** An array of strings. */
  static Reply bulks(List<ByteString> values) {
    List<Reply> items = new ArrayList<>(values.size());
    for (ByteString value : values) {
      items.add(new Bulk(value));
    }
    return new Array(items);
  }

  /** A map of key, value, key, value. */
  static Reply map(List<? extends Reply> items) {
    return new MapOf(items);
  }

  static Reply set(List<? extends Reply> items) {
    return new SetOf(items);
  }

  /** Pairs such as members with their scores; see {@link Pairs}. */
  static Reply pairs(List<? extends Reply> items) {
    return new Pairs(items);
  }
}
