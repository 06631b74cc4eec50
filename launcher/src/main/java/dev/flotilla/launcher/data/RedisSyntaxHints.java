package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.launcher.hints.RedisCommandNames;
import dev.flotilla.launcher.hints.RedisSetOptions;
import dev.flotilla.redis.resp.InlineCommand;
import dev.flotilla.server.json.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/**
 * Parses a line of {@code flotilla batch} input as redis-cli would, in order to refuse a line with
 * two meanings and to suggest the equivalent batch syntax.
 */
final class RedisSyntaxHints {
  private static final int MAX_SUGGESTION_CHARS = 200;

  /** The number of characters at the end of a value that are searched for SET options. */
  private static final int MAX_OPTIONS_CHARS = 80;

  private static final Pattern OPTIONS =
      Pattern.compile(
          "(?i)((?:[ \t]+(?:[EP]X(?:AT)?[ \t]+[-+]?[\\d.]+[a-z]{0,3}|(?-i:[EP]X(?:AT)?(?:[ \t]+\\S+)?)"
              + "|IFD?(?:EQ|NE)[ \t]+\\S+|[NX]X|KEEPTTL|GET))+)[ \t]*;?[ \t]*(?:(?<=[ \t])#.*)?\\z");

  /** The options of {@code flotilla set}, which a line of a batch does not take. */
  private static final Pattern OWN_OPTION =
      Pattern.compile("[ \t](--ttl|--if-absent|--if-revision)(?![^ \t=])");

  private static final String QUOTING_HINT =
      "Quotes would be part of the key or value here, and a key ends at its first blank. To quote, ";

  private RedisSyntaxHints() {}

  /**
   * Returns why a batch line may mean something else than it would do, and otherwise an empty
   * string. {@code value} is null except for a SET.
   */
  static String ambiguity(String line, String verb, String key, @Nullable String value) {
    Matcher own = OWN_OPTION.matcher(line);
    if (own.find()) {
      return own.group(1) + " would be part of the key or value. For options, use --json.";
    }
    MatchResult found = value == null ? null : trailingOptions(value);
    List<String> options =
        found == null ? List.of() : List.of(found.group(1).strip().split("[ \t]+"));
    if (key.contains("\"") || key.contains("'") || (value != null && isQuoted(value))) {
      List<String> arguments = splitArguments(line);
      if (arguments.size() == (value == null ? 2 : 3 + options.size())) {
        return QUOTING_HINT + suggestEquivalent(arguments);
      }
      if (isQuoted(key) && (key + value).indexOf(key.charAt(0), 1) > 0) {
        return QUOTING_HINT + "use --json.";
      }
    }
    if (value == null || found == null) {
      return "";
    }
    List<String> arguments =
        new ArrayList<>(List.of(verb, key, value.substring(0, found.start()).strip()));
    arguments.addAll(options);
    return "%s would be part of the value, which is the rest of the line. For options, %s"
        .formatted(String.join(" ", options), suggestEquivalent(arguments));
  }

  private static boolean isQuoted(String value) {
    String start = value.stripLeading();
    return start.startsWith("\"") || start.startsWith("'");
  }

  /** Returns the SET options at the end of the value, or null without any. */
  private static @Nullable MatchResult trailingOptions(String value) {
    int from = Math.max(0, value.length() - MAX_OPTIONS_CHARS);
    Matcher options = OPTIONS.matcher(value).region(from, value.length());
    if (!options.find() || value.substring(0, options.start()).isBlank()) {
      return null;
    }
    // Ordinary prose may end with "get" or "xx", which are then not meant as options.
    boolean isSentence =
        options.group(1).matches("[a-z \t]+")
            && value.substring(0, options.start()).strip().contains(" ")
            && !isQuoted(value);
    return isSentence ? null : options;
  }

  /** Returns advice for a PUT or a Redis command that batches do not support, or else empty. */
  static Optional<String> advice(String line, String verb) {
    if (!verb.equals("PUT") && !RedisCommandNames.isCommand(verb)) {
      return Optional.empty();
    }
    return Optional.of(
        switch (verb) {
          case "PUT" -> "write SET.";
          case "MSET", "MGET" -> "write a " + verb.substring(1) + " for each key.";
          case "MULTI", "EXEC", "DISCARD", "WATCH" -> "for all or nothing, see flotilla txn.";
          default -> suggestEquivalent(splitArguments(line));
        });
  }

  /** Returns the line's equivalent JSON operation, if there is one short enough to display. */
  static Optional<String> asJson(String line) {
    return toDisplayJson(splitArguments(line));
  }

  private static String suggestEquivalent(List<String> arguments) {
    return toOperation(arguments).isEmpty()
        ? RedisCommandNames.REDIS_PORT_HINT + "."
        : "use --json"
            + toDisplayJson(arguments).map(json -> ", with the line " + json).orElse(".");
  }

  private static Optional<String> toDisplayJson(List<String> arguments) {
    return toOperation(arguments)
        .map(ObjectNode::toString)
        .filter(json -> json.length() <= MAX_SUGGESTION_CHARS)
        .map(OneLine::printable);
  }

  /** Splits a line into arguments as Redis does. Returns an empty list if a quote is not closed. */
  private static List<String> splitArguments(String line) {
    List<ByteString> arguments = InlineCommand.split(ByteString.copyFromUtf8(line));
    return arguments == null
        ? List.of()
        : arguments.stream().map(ByteString::toStringUtf8).toList();
  }

  private static Optional<ObjectNode> toOperation(List<String> arguments) {
    // A replacement character indicates escaped bytes that are not valid UTF-8.
    if (arguments.size() < 2
        || arguments.stream().anyMatch(argument -> argument.indexOf('\ufffd') >= 0)) {
      return Optional.empty();
    }
    String name = arguments.getFirst().toUpperCase(Locale.ROOT);
    String key = arguments.get(1);
    if (name.equals("SET") && arguments.size() > 2) {
      return RedisSetOptions.parse(arguments.subList(3, arguments.size()))
          .map(options -> put(key, arguments.get(2), options));
    }
    String third = arguments.size() > 2 ? arguments.get(2) : "";
    Optional<Long> number =
        Optional.of(third).filter(n -> n.matches("-?\\d{1,18}")).map(Long::valueOf);
    Optional<String> ttl =
        number.filter(n -> n > 0).map(n -> n + (name.startsWith("P") ? "ms" : "s"));
    return switch (name + "/" + arguments.size()) {
      case "GET/2" -> Optional.of(newOperation("get", key));
      case "DELETE/2", "DEL/2", "UNLINK/2" -> Optional.of(newOperation("delete", key));
      case "GETDEL/2" -> Optional.of(newOperation("delete", key).put("return_value", true));
      // The empty string means no TTL.
      case "SETNX/3" ->
          Optional.of(
              put(
                  key,
                  third,
                  new RedisSetOptions("", /* ifAbsent= */ true, /* ifPresent= */ false)));
      case "SETEX/4", "PSETEX/4" ->
          ttl.map(time ->
              put(
                  key,
                  arguments.get(3),
                  new RedisSetOptions(time, /* ifAbsent= */ false, /* ifPresent= */ false)));
      case "EXPIRE/3", "PEXPIRE/3" -> ttl.map(time -> newOperation("touch", key).put("ttl", time));
      case "INCR/2" -> Optional.of(newOperation("add", key).put("delta", 1));
      case "DECR/2" -> Optional.of(newOperation("add", key).put("delta", -1));
      case "INCRBY/3" -> number.map(delta -> newOperation("add", key).put("delta", delta));
      case "DECRBY/3" -> number.map(delta -> newOperation("add", key).put("delta", -delta));
      default -> Optional.empty();
    };
  }

  private static ObjectNode newOperation(String op, String key) {
    return Json.MAPPER.createObjectNode().put("op", op).put("key", key);
  }

  private static ObjectNode put(String key, String value, RedisSetOptions options) {
    ObjectNode put = newOperation("put", key).put("value", value);
    if (!options.ttl().isEmpty()) {
      put.put("ttl", options.ttl());
    }
    if (options.ifAbsent() || options.ifPresent()) {
      put.put(options.ifAbsent() ? "if_absent" : "if_present", true);
    }
    return put;
  }
}
