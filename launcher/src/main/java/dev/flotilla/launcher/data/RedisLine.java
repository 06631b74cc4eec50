package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.launcher.habits.RedisSetOptions;
import dev.flotilla.launcher.habits.RedisWords;
import dev.flotilla.redis.resp.InlineCommand;
import dev.flotilla.server.json.Json;
import dev.flotilla.text.OneLine;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads a line of a batch as redis-cli would, only to tell its writer how to say that here. What
 * the line does is decided by {@link BatchLine} alone.
 */
final class RedisLine {
  private static final int MAX_SHOWN = 200;

  /** Options are looked for in so many of a value's last characters. */
  private static final int MAX_OPTIONS_CHARS = 80;

  private static final Pattern OPTIONS =
      Pattern.compile("(?i)(?:[ \t]+(?:[EP]X(?:AT)?[ \t]+\\d+|[NX]X|KEEPTTL|GET))+[ \t]*\\z");

  private static final String QUOTES =
      "Quotes are part of the key or value here, and a key ends at its first blank. To quote, ";

  private RedisLine() {}

  /**
   * For a line that is sent.
   *
   * @param value of a SET
   * @return empty if Redis would read the line in the same way
   */
  static String warning(String line, String verb, String key, @Nullable String value) {
    int optionsAt = value == null ? -1 : optionsAt(value);
    List<String> options =
        value == null || optionsAt < 0
            ? List.of()
            : List.of(value.substring(optionsAt).strip().split("[ \t]+"));
    if (key.contains("\"") || key.contains("'") || (value != null && isQuoted(value))) {
      List<String> words = words(line);
      if (words.size() == (value == null ? 2 : 3 + options.size())) {
        return QUOTES + wayToSay(words);
      }
      if (isQuoted(key) && (key + value).indexOf(key.charAt(0), 1) > 0) {
        return QUOTES + "use --json.";
      }
    }
    if (value == null || options.isEmpty()) {
      return "";
    }
    List<String> words = new ArrayList<>(List.of(verb, key, value.substring(0, optionsAt).strip()));
    words.addAll(options);
    return "%s is part of the value, which is the rest of the line. For options, %s"
        .formatted(String.join(" ", options), wayToSay(words));
  }

  private static boolean isQuoted(String value) {
    String start = value.stripLeading();
    return start.startsWith("\"") || start.startsWith("'");
  }

  /** Where the options of a SET begin; -1 if the value has none. */
  private static int optionsAt(String value) {
    int from = Math.max(0, value.length() - MAX_OPTIONS_CHARS);
    Matcher options = OPTIONS.matcher(value).region(from, value.length());
    if (!options.find() || value.substring(0, options.start()).isBlank()) {
      return -1;
    }
    // A sentence may end with "get" or "xx".
    boolean isSentence =
        options.group().matches("[a-z \t]+")
            && value.substring(0, options.start()).strip().contains(" ")
            && !isQuoted(value);
    return isSentence ? -1 : options.start();
  }

  /** For a line whose first word a batch does not know. Empty if Redis does not know it either. */
  static Optional<String> advice(String line, String verb) {
    if (!verb.equals("PUT") && !RedisWords.isCommand(verb)) {
      return Optional.empty();
    }
    return Optional.of(
        switch (verb) {
          case "PUT" -> "write SET.";
          case "MSET", "MGET" -> "write a " + verb.substring(1) + " for each key.";
          case "MULTI", "EXEC", "DISCARD", "WATCH" -> "for all or nothing, see flotilla txn.";
          default -> wayToSay(words(line));
        });
  }

  /** The line as an operation in JSON; empty if there is none that is short enough to show. */
  static Optional<String> asJson(String line) {
    return shown(words(line));
  }

  private static String wayToSay(List<String> words) {
    return operation(words).isEmpty()
        ? RedisWords.USE_THE_PORT + "."
        : "use --json" + shown(words).map(json -> ", with the line " + json).orElse(".");
  }

  private static Optional<String> shown(List<String> words) {
    return operation(words)
        .map(ObjectNode::toString)
        .filter(json -> json.length() <= MAX_SHOWN)
        .map(OneLine::printable);
  }

  /** None if a quote is open. */
  private static List<String> words(String line) {
    List<ByteString> words = InlineCommand.split(ByteString.copyFromUtf8(line));
    return words == null ? List.of() : words.stream().map(ByteString::toStringUtf8).toList();
  }

  private static Optional<ObjectNode> operation(List<String> words) {
    // The replacement character stands for bytes that were escaped, and are not text.
    if (words.size() < 2 || words.stream().anyMatch(word -> word.indexOf('\ufffd') >= 0)) {
      return Optional.empty();
    }
    String name = words.getFirst().toUpperCase(Locale.ROOT);
    String key = words.get(1);
    if (name.equals("SET") && words.size() > 2) {
      return RedisSetOptions.parse(words.subList(3, words.size()))
          .map(options -> put(key, words.get(2), options));
    }
    String third = words.size() > 2 ? words.get(2) : "";
    Optional<Long> number =
        Optional.of(third).filter(n -> n.matches("-?\\d{1,18}")).map(Long::valueOf);
    Optional<String> ttl =
        number.filter(n -> n > 0).map(n -> n + (name.startsWith("P") ? "ms" : "s"));
    return switch (name + "/" + words.size()) {
      case "GET/2" -> Optional.of(of("get", key));
      case "DELETE/2", "DEL/2", "UNLINK/2" -> Optional.of(of("delete", key));
      case "GETDEL/2" -> Optional.of(of("delete", key).put("return_value", true));
      case "SETNX/3" -> Optional.of(put(key, third, new RedisSetOptions("", true, false)));
      case "SETEX/4", "PSETEX/4" ->
          ttl.map(time -> put(key, words.get(3), new RedisSetOptions(time, false, false)));
      case "EXPIRE/3", "PEXPIRE/3" -> ttl.map(time -> of("touch", key).put("ttl", time));
      case "INCR/2" -> Optional.of(of("add", key).put("delta", 1));
      case "DECR/2" -> Optional.of(of("add", key).put("delta", -1));
      case "INCRBY/3" -> number.map(by -> of("add", key).put("delta", by));
      case "DECRBY/3" -> number.map(by -> of("add", key).put("delta", -by));
      default -> Optional.empty();
    };
  }

  private static ObjectNode of(String op, String key) {
    return Json.MAPPER.createObjectNode().put("op", op).put("key", key);
  }

  private static ObjectNode put(String key, String value, RedisSetOptions options) {
    ObjectNode put = of("put", key).put("value", value);
    if (!options.ttl().isEmpty()) {
      put.put("ttl", options.ttl());
    }
    if (options.ifAbsent() || options.ifPresent()) {
      put.put(options.ifAbsent() ? "if_absent" : "if_present", true);
    }
    return put;
  }
}
