package dev.flotilla.system.comparison;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Says whether two replies agree, apart from order, cursors, clocks and random picks. */
final class ReplyRules {
  private ReplyRules() {}

  /** Describes the first difference between the replies, or returns null if they agree. */
  static @Nullable String difference(List<String> sent, Frame expected, Frame actual) {
    List<String> command = RandomCommands.unwrapped(sent);
    String name = command.getFirst().toUpperCase(Locale.ROOT);
    if (name.matches("HP?(TTL|EXPIRETIME)")
        && expected.type() == '*'
        && actual.type() == '*'
        && expected.items().size() == actual.items().size()) {
      return IntStream.range(0, expected.items().size())
          .mapToObj(i ->
              difference(
                  List.of(name.substring(1)), expected.items().get(i), actual.items().get(i)))
          .filter(Objects::nonNull)
          .findFirst()
          .orElse(null);
    }
    if (name.matches("P?TTL|P?EXPIRETIME") && isTime(expected) && isTime(actual)) {
      long apart = Math.abs(time(expected) - time(actual));
      // Random expiries are multiples of 1,000 seconds.
      if (apart < (name.startsWith("P") ? 300_000 : 300)) {
        return null;
      }
    }
    if (name.matches("B?Z(?!UNION|INTER|DIFF).*") && hasLostSigns(expected, actual)) {
      return null;
    }
    if (name.equals("HSCAN") && command.contains("NOVALUES")) {
      return difference(expected, actual); // NOVALUES is used only on single-field hashes
    }
    if (name.equals("DUMP")) {
      return difference(withoutFooter(expected), withoutFooter(actual));
    }
    return difference(comparable(name, command, expected), comparable(name, command, actual));
  }

  /**
   * Returns whether the replies match apart from scores of -0, which Redis keeps in a large sorted
   * set and Flotilla stores as 0, as documented.
   */
  private static boolean hasLostSigns(Frame expected, Frame actual) {
    if (expected.type() != actual.type() || expected.items().size() != actual.items().size()) {
      return false;
    }
    for (int i = 0; i < expected.items().size(); i++) {
      if (!hasLostSigns(expected.items().get(i), actual.items().get(i))) {
        return false;
      }
    }
    return expected.text().equals(actual.text())
        || (expected.text().equals("-0") && actual.text().equals("0"));
  }

  /** Removes the last ten bytes of a DUMP payload, which depend on the server's version. */
  private static Frame withoutFooter(Frame dump) {
    int end = dump.text().length() - 10;
    return dump.type() == '$' && end > 0
        ? new Frame('$', dump.text().substring(0, end), dump.items())
        : dump;
  }

  /** A group stores no expiry beyond 2^62 milliseconds, so times near that count as the same. */
  private static long time(Frame reply) {
    return Math.min(Long.parseLong(reply.text()), (1L << 61) / 1000);
  }

  private static boolean isTime(Frame reply) {
    return reply.type() == ':' && !reply.text().startsWith("-");
  }

  static @Nullable String difference(Frame expected, Frame actual) {
    if (expected.equals(actual)) {
      return null;
    }
    if (expected.type() == actual.type() && expected.items().size() > 8) {
      for (int i = 0; i < Math.min(expected.items().size(), actual.items().size()); i++) {
        if (difference(expected.items().get(i), actual.items().get(i)) instanceof String found) {
          return "item %d of %d and %d: %s"
              .formatted(i, expected.items().size(), actual.items().size(), found);
        }
      }
    }
    return "Redis " + printable(expected) + ", but we " + printable(actual);
  }

  static String printable(Object value) {
    String text = value.toString().replaceAll("x{100,}", "x...").replaceAll("[^ -~]", "?");
    return text.length() > 400 ? text.substring(0, 400) + "..." : text;
  }

  private static Frame comparable(String name, List<String> command, Frame reply) {
    if (reply.isError()) {
      // The settings have different names.
      return reply.with(
          reply
              .text()
              .replaceFirst(
                  "(?<=maximum allowed size) \\(.*?\\)(, the fixed limit of \\d+ bytes)?", ""));
    }
    return switch (name) {
      case "KEYS", "HKEYS", "HVALS", "SMEMBERS", "SINTER", "SUNION", "SDIFF" -> sorted(reply, 1);
      case "GET" -> withoutCount(reply);
      case "GEOPOS",
          "GEOSEARCH",
          "GEORADIUS",
          "GEORADIUS_RO",
          "GEORADIUSBYMEMBER",
          "GEORADIUSBYMEMBER_RO" ->
          withPlainDoubles(reply);
      case "RANDOMKEY", "LASTSAVE", "ROLE" -> shape(reply);
      case "FUNCTION" ->
          switch (command.size() < 2 ? "" : command.get(1).toUpperCase(Locale.ROOT)) {
            case "LIST" -> sorted(reply, 1);
            case "DUMP" -> shape(reply);
            default -> reply;
          };
      case "HGETALL", "LCS" -> sorted(reply, 2);
      case "SPOP", "SRANDMEMBER", "HRANDFIELD", "ZRANDMEMBER", "TIME" -> shape(reply);
      case "XADD" -> command.contains("*") ? shape(reply) : reply;
      case "XINFO" -> GroupRules.ofXinfo(command, withoutLayout(reply));
      case "XREAD", "XREADGROUP" -> GroupRules.ofRead(reply);
      case "XPENDING" -> GroupRules.ofXpending(command, reply);
      case "CLIENT" ->
          command.size() == 2 && command.get(1).equalsIgnoreCase("ID") ? shape(reply) : reply;
      case "SCAN", "HSCAN", "SSCAN", "ZSCAN" ->
          reply.with(
              reply.items().stream().map(item -> new Frame(item.type(), "", List.of())).toList());
      default -> reply;
    };
  }

  /** Removes the cardinality that Redis's PFCOUNT caches in a HyperLogLog's header. */
  private static Frame withoutCount(Frame reply) {
    return reply.with(reply.text().replaceFirst("(?s)^(HYLL....).{8}", "$1"));
  }

  /** In RESP3, Redis writes a coordinate with more digits than a double has. */
  private static Frame withPlainDoubles(Frame reply) {
    return reply.type() == ','
        ? reply.with("" + Double.parseDouble(reply.text()))
        : reply.with(reply.items().stream().map(ReplyRules::withPlainDoubles).toList());
  }

  /** Masks the two fields that describe Redis's internal radix tree. */
  private static Frame withoutLayout(Frame reply) {
    List<Frame> items = new ArrayList<>(reply.items());
    for (int i = 1; i < items.size(); i += 2) {
      if (items.get(i - 1).text().startsWith("radix-tree-")) {
        items.set(i, shape(items.get(i)));
      }
    }
    return reply.with(items);
  }

  /** Sorts the items in tuples of {@code run} consecutive items. */
  static Frame sorted(Frame reply, int run) {
    Map<String, List<Frame>> runs = new TreeMap<>();
    for (int i = 0; i < reply.items().size(); i += run) {
      List<Frame> items = reply.items().subList(i, Math.min(i + run, reply.items().size()));
      runs.computeIfAbsent(items.toString(), _ -> new ArrayList<>()).addAll(items);
    }
    return reply.with(runs.values().stream().flatMap(List::stream).toList());
  }

  /** Reduces a reply to its types and item counts. */
  private static Frame shape(Frame reply) {
    return reply.type() == '_' || reply.type() == '+'
        ? reply
        : reply.with("").with(reply.items().stream().map(ReplyRules::shape).toList());
  }
}
