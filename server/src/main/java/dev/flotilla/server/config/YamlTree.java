package dev.flotilla.server.config;

import dev.flotilla.common.text.ParserMessages;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;
import tools.jackson.dataformat.yaml.YAMLParser;

/**
 * A parsed YAML or JSON document that records the line of each value, for error messages. Every
 * scalar is kept as text, because the type of its key decides what {@code 1e3} or {@code no} means.
 * Keys are case-insensitive. A list item without a value is refused. A key without one has the
 * empty text, which {@link ConfigBinder} refuses for most types.
 */
final class YamlTree {
  /** Matches indentation, a quoted string (whose tabs must be preserved), or any other tab. */
  private static final Pattern TABS =
      Pattern.compile(
          "(?m)(?<indentation>^[ \t]++(?=[^#\\s]))|\"(?:[^\"\\\\\n]++|\\\\.)*+\"|'[^'\n]*+'|(?<blanks>\t)");

  private final String name;
  private final IdentityHashMap<JsonNode, String> origins = new IdentityHashMap<>();
  private final IdentityHashMap<JsonNode, Integer> firstLines = new IdentityHashMap<>();
  private final ObjectNode root;

  /** Parses a document, or throws a {@link ConfigException} unless it is one valid mapping. */
  YamlTree(String name, String text) {
    this.name = name;
    this.root = parse(text);
  }

  ObjectNode root() {
    return root;
  }

  /** Returns a value's file and line, or {@code fallback} if the value is not from the file. */
  String originOf(@Nullable JsonNode value, String fallback) {
    return origins.getOrDefault(value, fallback);
  }

  /** Returns the line on which a value of the file begins, counted from 1. */
  int lineOf(JsonNode value) {
    return firstLines.getOrDefault(value, 1);
  }

  String name() {
    return name;
  }

  /**
   * Replaces legal tabs with spaces, because the YAML parser rejects most of them. JSON allows a
   * tab wherever it allows a space, and YAML does so except in indentation.
   */
  private static String withoutTabs(String text) {
    boolean isJson = text.stripLeading().startsWith("{");
    return TABS.matcher(text)
        .replaceAll(match ->
            match.group("blanks") != null || (isJson && match.group("indentation") != null)
                ? " ".repeat(match.group().length())
                : Matcher.quoteReplacement(match.group()));
  }

  private ObjectNode parse(String text) {
    try {
      return parseYaml(text);
    } catch (ConfigException first) {
      try {
        return parseYaml(withoutTabs(text));
      } catch (ConfigException e) {
        diagnoseCommonMistakes(text, e);
        throw e;
      }
    }
  }

  /**
   * Throws a specific error for a C-style comment or a no-break space. Both mistakes are hard to
   * spot, and the parser reports them misleadingly.
   */
  private void diagnoseCommonMistakes(String text, ConfigException cause) {
    List<String> lines = text.lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).strip();
      if (line.startsWith("//") || line.startsWith("/*")) {
        throw new ConfigException(name + ":" + (i + 1), "a comment must begin with #", cause);
      }
      if (line.contains("\u00a0") && !line.startsWith("#")) {
        throw new ConfigException(
            name + ":" + (i + 1), "the line has a no-break space; use a plain one", cause);
      }
    }
  }

  private static String describeProblem(MarkedYamlEngineException yaml, String text) {
    boolean hasTab =
        yaml.getProblemMark()
            .flatMap(mark -> text.lines().skip(mark.getLine()).findFirst())
            .filter(line -> line.matches(" *\t.*"))
            .isPresent();
    return hasTab
        ? "the line is indented with a tab; use spaces"
        : stripIndentationHint(yaml.getProblem());
  }

  /** Removes the hint about indentation that the parser adds for any unexpected character. */
  private static String stripIndentationHint(String problem) {
    return problem.replaceFirst("\\.? \\(Do not use .* for indentation\\)", "");
  }

  private ObjectNode parseYaml(String text) {
    try (JsonParser parser = ClusterYaml.MAPPER.createParser(text)) {
      if (parser.nextToken() == null) {
        throw new ConfigException(
            name, "the file is empty; expected the groups and nodes of a cluster");
      }
      String origin = formatLocation(parser.currentTokenLocation());
      if (!(parseValue(parser, text, origin) instanceof ObjectNode mapping)) {
        throw new ConfigException(
            origin, "expected a mapping with the keys cluster, groups, nodes");
      }
      if (parser.nextToken() != null) {
        throw new ConfigException(
            formatLocation(parser.currentTokenLocation()), "expected one document, found another");
      }
      return mapping;
    } catch (JacksonException e) {
      throw e.getCause() instanceof MarkedYamlEngineException yaml
          ? new ConfigException(
              name + yaml.getProblemMark().map(mark -> ":" + (mark.getLine() + 1)).orElse(""),
              "not valid YAML: " + describeProblem(yaml, text),
              e)
          : new ConfigException(
              formatLocation(e.getLocation()),
              "not valid YAML: " + ParserMessages.simplify(e.getOriginalMessage()),
              e);
    }
  }

  private JsonNode parseValue(JsonParser parser, String text, String origin) {
    if (parser instanceof YAMLParser yaml && yaml.isCurrentAlias()) {
      throw new ConfigException(origin, "aliases are not supported; repeat the value");
    }
    int line = parser.currentTokenLocation().getLineNr();
    JsonNode node =
        switch (parser.currentToken()) {
          case START_OBJECT -> parseMapping(parser, text);
          case START_ARRAY -> {
            ArrayNode list = JsonNodeFactory.instance.arrayNode();
            while (parser.nextToken() != JsonToken.END_ARRAY) {
              String itemOrigin = formatLocation(parser.currentTokenLocation());
              if (isMissing(parser, text)) {
                throw new ConfigException(
                    itemOrigin, "the list item has no value; give it one, or remove its dash");
              }
              list.add(parseValue(parser, text, itemOrigin));
            }
            yield list;
          }
          case VALUE_NULL -> new StringNode("");
          default -> new StringNode(parser.getString());
        };
    origins.put(node, origin);
    firstLines.put(node, line);
    return node;
  }

  /**
   * Returns whether the current value is null, or is empty without being written as a pair of
   * quotes. YAML also reads a lone tag, anchor or block indicator, such as {@code !archive/}, as an
   * empty string.
   */
  private static boolean isMissing(JsonParser parser, String text) {
    if (parser.currentToken() != JsonToken.VALUE_STRING || !parser.getString().isEmpty()) {
      return parser.currentToken() == JsonToken.VALUE_NULL;
    }
    int start = text.offsetByCodePoints(0, (int) parser.currentTokenLocation().getCharOffset());
    return !text.startsWith("\"\"", start) && !text.startsWith("''", start);
  }

  private ObjectNode parseMapping(JsonParser parser, String text) {
    ObjectNode mapping = JsonNodeFactory.instance.objectNode();
    while (parser.nextToken() != JsonToken.END_OBJECT) {
      String key = parser.currentName().toLowerCase(Locale.ROOT);
      String origin = formatLocation(parser.currentTokenLocation());
      parser.nextToken();
      JsonNode earlier = mapping.get(key);
      if (earlier != null) {
        throw new ConfigException(origin, key + ": given twice, first at " + origins.get(earlier));
      }
      mapping.set(key, parseValue(parser, text, origin));
    }
    return mapping;
  }

  private String formatLocation(@Nullable TokenStreamLocation location) {
    return location == null || location.getLineNr() < 1 ? name : name + ":" + location.getLineNr();
  }
}
