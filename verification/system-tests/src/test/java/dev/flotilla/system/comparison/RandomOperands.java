package dev.flotilla.system.comparison;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Generates the keys, members and numbers of random commands. The ranges are small, so that
 * commands often use the same ones.
 */
final class RandomOperands {
  static final List<String> TYPES = List.of("string", "hash", "list", "set", "zset", "stream");

  /**
   * The number of elements in a large collection. They fill over 400 pages of 2 KiB, and a 2 KiB
   * root cannot hold an 8-byte version tag for each, so the B+tree has at least three levels.
   */
  static final int LARGE = 20_000;

  /**
   * Malformed and edge-case arguments. Excludes small positive integers, which as TTLs would expire
   * during the test.
   */
  private static final List<String> ODD =
      List.of(
          "",
          " ",
          "abc",
          "-1",
          "0",
          "-0",
          "+1",
          "01",
          "1.5",
          "1e3",
          " 1",
          "1 ",
          "nan",
          "inf",
          "-inf",
          "(",
          "(1",
          "[",
          "-",
          "+",
          "4294967296",
          "9223372036854775807",
          "-9223372036854775808",
          "9223372036854775808",
          "18446744073709551616",
          "1e400",
          "0x10",
          "1-x",
          "\u00ff\u00fe",
          "a\r\nb");

  private static final List<String> SCRIPTS =
      List.of(
          "return 1",
          "return {KEYS, ARGV, #KEYS, #ARGV}",
          "return {1.9, true, false, 'a', {ok='fine'}, {err='bad'}, nil, 2}",
          "redis.setresp(3) return {true, false, {double=0.5}, {map={a=1}}, {set={b=true}}}",
          "return redis.error_reply(ARGV[1] or 'MY error')",
          "return redis.status_reply('fine')",
          "return {tonumber(ARGV[1] or '7'), tostring(tonumber(ARGV[1] or '0.1'))}",
          "return redis.sha1hex(ARGV[1] or '')",
          "return cmsgpack.pack(ARGV, #KEYS, 0.5, -200)",
          "return cjson.encode({KEYS, 0.1, 1e15})",
          "return redis.call('NOCOMMAND')",
          "return redis.pcall('GET')",
          "return redis.call('MULTI')",
          "redis.call('SET', 'string0', #ARGV / 3) error('stop')",
          "return unknown");

  /** Redis 7.0's DUMP payloads for a small key of each type, plus one with a wrong checksum. */
  private static final List<String> PAYLOADS =
      Stream.of(
              "00c00c0a003c2af8515c04bcd5",
              "1201020f0f00000003008178020101817902ff0a003ad76e2ecb3d3066",
              "0b0e02000000030000000100020003000a00a5025ce26d6e4d1b",
              "10121200000004008161020101816202817802ff0a0078074c6bd9d7051f",
              "1114140000000400816102010181620283322e3504ff0a00d44c6ea4f644d9d7",
              "130110000000000000000100000000000000011d1d0000000a0001010001010181610200010201000100018162020401ff0101010101000001000a006f4334ecd7fa5aec",
              "00c00c0a003c2af8515c04bc00")
          .map(hex -> new String(HexFormat.of().parseHex(hex), StandardCharsets.ISO_8859_1))
          .toList();

  private final SplittableRandom random;
  private final boolean large;
  private long lastId;

  /**
   * Creates a generator. If {@code large} is true, the first key of each type holds {@link #LARGE}
   * elements.
   */
  RandomOperands(SplittableRandom random, boolean large) {
    this.random = random;
    this.large = large;
    this.lastId = large ? LARGE : 0;
  }

  /** One argument, or several that belong together. */
  List<String> draw(String name) {
    if (name.startsWith("counted-")) {
      List<String> keys = new ArrayList<>();
      for (int i = random.nextInt(1, 4); i > 0; i--) {
        keys.add(key(name.substring("counted-".length(), name.length() - 1)));
      }
      keys.addFirst("" + keys.size());
      return keys;
    }
    if (name.equals("ranks")) {
      int first = rank();
      return List.of("" + first, "" + (large ? first + random.nextInt(-5, 300) : rank()));
    }
    return List.of(one(name));
  }

  private String one(String name) {
    return switch (name) {
      case "string", "hash", "list", "set", "zset", "stream" -> key(name);
      case "key" -> key(pick(TYPES));
      case "lex" -> large ? "lex0" : "lex" + random.nextInt(2);
      case "counter", "places", "numbers", "words" -> name + random.nextInt(3);
      case "elements" ->
          "e" + random.nextInt(chance(2) ? 20 : 1_000_000) + (chance(4) ? bytes() : "");
      case "longitude" -> degrees(13, 180);
      case "latitude" -> degrees(38, 85);
      case "distance" ->
          chance(20) ? "0" : "" + Math.scalb(random.nextDouble(), random.nextInt(4, 18));
      case "unit" -> pick("m", "km", "km", "KM", "ft", "mi");
      case "letters" ->
          random
              .ints(random.nextInt(chance(3) ? 300 : 12), 0, 4)
              .mapToObj(i -> "acgt".substring(i, i + 1))
              .collect(Collectors.joining());
      case "library" -> library();
      case "function" -> pick("f0", "f1", "F1", "f2");
      case "database" -> pick("0", "1", "15", "16");
      case "odd" -> pick(ODD);
      case "payload" -> pick(PAYLOADS);
      case "value" -> pick(one("integer"), one("integer"), one("float"), one("member"), bytes());
      case "member" -> member();
      case "pattern" -> pattern();
      case "integer" -> integer();
      case "float" -> decimal();
      case "index" -> "" + random.nextInt(-12, 13);
      case "count" -> "" + (large && chance(4) ? random.nextInt(300) : random.nextInt(6));
      case "rank" -> "" + rank();
      case "bit" -> "" + random.nextInt(100);
      case "field" -> chance(3) ? "#" + random.nextInt(4) : one("bit");
      case "encoding" -> pick("i", "u") + pick("1", "8", "63", "64", "" + random.nextInt(66));
      case "seconds" -> chance(8) ? pick("0", "-5") : distant() + "000";
      case "millis" -> chance(8) ? pick("0", "-5") : distant() + "000000";
      case "at-seconds" ->
          chance(8) ? pick("0", "1000") : "" + (4_000_000_000L + 1000L * random.nextInt(4));
      case "at-millis" ->
          chance(8)
              ? pick("0", "1000")
              : "" + (4_000_000_000_000L + 1_000_000L * random.nextInt(4));
      case "score" -> score();
      case "fraction" ->
          pick(
              "0.1",
              "-3.3",
              "1234.5678901",
              "1e-5",
              "-1.5e-7",
              "1e17",
              "1e19",
              "12345678901234e7",
              "1e100");
      case "weight" -> pick("0", "1", "-1", "2", "0.5", "inf");
      case "bound" -> chance(4) ? pick("-inf", "+inf", "(inf") : pick("", "", "(") + score();
      case "lex-bound" -> chance(4) ? pick("-", "+") : pick("[", "(") + member();
      case "next-id" -> chance(4) ? lastId + "-*" : ++lastId + pick("", "-0", "-1", "-*");
      case "id" -> id();
      case "id-bound" -> chance(3) ? pick("-", "+") : pick("", "", "(") + id();
      case "group" -> "g" + (chance(4) ? random.nextInt(3) : 0);
      case "consumer" -> "c" + random.nextInt(3);
      case "idle" -> pick("0", "0", "-1", "500000", "1000000");
      case "script" -> pick(SCRIPTS);
      case "caller" -> RandomCommands.SCRIPTS.getFirst();
      case "known-script" -> "return 1";
      case "sha" -> "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
      default -> throw new IllegalArgumentException("there is no operand " + name);
    };
  }

  /** Returns a key for the given type, or occasionally a key for a random type. */
  private String key(String type) {
    if (large && !chance(4)) {
      return type + 0;
    }
    return (chance(16) ? pick(TYPES) : type) + random.nextInt(3);
  }

  /** Returns a coordinate that is usually near {@code usual}, and otherwise anywhere in range. */
  private String degrees(double usual, double max) {
    return "" + (chance(4) ? random.nextDouble(-max, max) : usual + random.nextDouble(-2, 2));
  }

  /**
   * Returns a library's source with at most one function, because Redis lists functions in
   * arbitrary order.
   */
  private String library() {
    String name = "'f" + random.nextInt(3) + "'";
    String body = pick(SCRIPTS).replace("'string0'", "'written'");
    String callback = "function(KEYS, ARGV) " + body + " end";
    String flags = pick("", "'no-writes'", "'allow-stale', 'NO-WRITES'", "'allow-oom'", "'odd'");
    String code =
        switch (random.nextInt(12)) {
          case 0 ->
              pick(
                  "",
                  "return 1",
                  "a = 1",
                  "math.random()",
                  "redis.call('PING')",
                  "local",
                  "error('no')");
          case 1 ->
              "redis.register_function("
                  + pick(
                      "",
                      name,
                      name + ", 1",
                      "nil, 1",
                      "'a b', " + callback,
                      "{}",
                      "{a=1}",
                      "{flags=1}")
                  + ")";
          case 2, 3, 4, 5 -> "redis.register_function(" + name + ", " + callback + ")";
          default ->
              "redis.register_function{function_name=%s, callback=%s, flags={%s}%s}"
                  .formatted(
                      name, callback, flags, pick("", ", description='a b c'", ", description=''"));
        };
    String start =
        chance(8)
            ? pick(
                "", "#!", "#!lua", "#!js name=a", "#!lua name=", "#!lua name=a name=a", "#!lua x")
            : pick("#!lua name=lib", "#!LUA NAME=lib") + random.nextInt(3);
    return start + "\n" + code;
  }

  /**
   * Returns a TTL in thousands of seconds, from a range so wide that two expiries are practically
   * never close.
   */
  private int distant() {
    return random.nextInt(100, 1_000_000);
  }

  private int rank() {
    return large && !chance(5) ? random.nextInt(-LARGE, LARGE) : random.nextInt(-12, 13);
  }

  private String member() {
    if (chance(40)) {
      return "m" + "x".repeat(3000 + random.nextInt(2));
    }
    if (large && !chance(8)) {
      return element(random.nextInt(LARGE + LARGE / 10));
    }
    return chance(8) ? pick("", "1", "-7", "\u0000", "\u00ff", "a b") : "m" + random.nextInt(12);
  }

  static String element(int number) {
    return number + " is an element of a large collection";
  }

  /** Returns a score that is infinite or a multiple of 1/4, so sums are exact in any order. */
  private String score() {
    if (chance(12)) {
      return pick("inf", "-inf");
    }
    int limit = large ? LARGE : 12;
    return chance(3)
        ? "" + random.nextInt(-limit, limit) / 4.0
        : "" + random.nextInt(-limit, limit) / 4;
  }

  private String id() {
    if (chance(20)) {
      return pick("0", "0-0", "0-1", "5-18446744073709551615");
    }
    return Math.max(0, lastId - random.nextLong(large ? LARGE : 30)) + pick("", "-0", "-1");
  }

  private String integer() {
    return switch (random.nextInt(8)) {
      case 0 -> "" + (Long.MAX_VALUE - random.nextInt(3));
      case 1 -> "" + (Long.MIN_VALUE + random.nextInt(3));
      case 2 -> "" + (random.nextLong() >> random.nextInt(64));
      default -> "" + random.nextInt(-300, 300);
    };
  }

  private String decimal() {
    return switch (random.nextInt(8)) {
      case 0 ->
          pick(
              "1e4932",
              "-1.1e4932",
              "1e-4950",
              "1e-4960",
              "inf",
              "0x1.8p1",
              ".5",
              "5.",
              "-0",
              "1e",
              "+1.5E+2");
      case 1 -> random.nextLong() + "e" + random.nextInt(-40, 20);
      case 2 -> "" + random.nextDouble(-1e6, 1e6);
      default -> random.nextInt(-20, 20) + "." + random.nextInt(100);
    };
  }

  private String bytes() {
    StringBuilder bytes = new StringBuilder();
    for (int i = random.nextInt(12); i > 0; i--) {
      bytes.append(chance(2) ? (char) random.nextInt(256) : pick("\u0000", "\u00ff").charAt(0));
    }
    return "b" + bytes;
  }

  private String pattern() {
    StringBuilder pattern = new StringBuilder();
    for (int i = random.nextInt(1, 5); i > 0; i--) {
      pattern.append(
          pick(
              "*",
              "*",
              "*",
              "?",
              "s",
              "t",
              "m",
              "1",
              "[0-1]",
              "[^s]",
              "[z-h]",
              "\\s",
              pick("[", "]", "\\", "-", "[a-")));
    }
    return pattern.toString();
  }

  private boolean chance(int oneIn) {
    return random.nextInt(oneIn) == 0;
  }

  private String pick(String... choices) {
    return pick(List.of(choices));
  }

  private String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
