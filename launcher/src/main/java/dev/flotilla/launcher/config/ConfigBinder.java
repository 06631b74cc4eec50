package dev.flotilla.launcher.config;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * Fills a record from the file, the environment and flags. The record is the schema: its components
 * are the keys, nested records are sections. Items of a list are addressed by the value of their
 * first key.
 */
final class ConfigBinder {
  private static final Map<Class<?>, String> FORMS =
      Map.ofEntries(
          Map.entry(Duration.class, Units.DURATION_FORM),
          Map.entry(long.class, Units.BYTES_FORM),
          Map.entry(int.class, "a whole number"),
          Map.entry(Integer.class, "a whole number"),
          Map.entry(boolean.class, "true or false"),
          Map.entry(HostPort.class, "an address such as 127.0.0.1:7001"),
          Map.entry(ClusterConfig.Endpoint.class, "an address such as 127.0.0.1:7001"),
          Map.entry(String.class, "a text"),
          Map.entry(Path.class, "a path"),
          Map.entry(URI.class, "a file or an https:// URL"),
          Map.entry(List.class, "a list"));

  private static final Predicate<String> WHOLE = Pattern.compile("-?\\d{1,18}").asMatchPredicate();

  private final YamlTree file;
  private final Path base;
  private final Overrides overrides;

  /**
   * The source of each key's value, by paths such as {@code nodes.n1.grpc}: a line of the file, a
   * flag or an environment variable. A missing key has the origin of its section.
   */
  private final Map<String, String> origins = new TreeMap<>();

  /**
   * @param base the folder that relative paths refer to
   */
  ConfigBinder(YamlTree file, Path base, Overrides overrides) {
    this.file = file;
    this.base = base;
    this.overrides = overrides;
  }

  /**
   * @param convert turns the record into the result; may throw {@link InvalidSetting}
   */
  <T, R> R bind(Class<T> type, Function<T, R> convert) {
    ObjectNode root = file.root();
    complete(root, type, "", file.originOf(root, ""));
    overrides.rejectUnknownFlags(origins.keySet());
    try {
      check(root, type, "");
      return convert.apply(
          ClusterYaml.MAPPER
              .reader()
              .withAttribute(ClusterYaml.BASE, base)
              .treeToValue(root, type));
    } catch (JacksonException e) {
      throw invalid(root, type, e);
    } catch (InvalidSetting e) {
      throw error(e.key, e.problem);
    }
  }

  private ConfigException error(String path, String problem) {
    return new ConfigException(origins.getOrDefault(path, file.name()), path + ": " + problem);
  }

  /**
   * Inserts overrides and defaults into the tree, and records the source of every key.
   *
   * @return whether the section has anything besides defaults
   */
  private boolean complete(ObjectNode node, Class<?> type, String prefix, String where) {
    Map<String, RecordComponent> keys = keys(type);
    boolean given = !keys.keySet().containsAll(node.propertyNames());
    for (RecordComponent component : keys.values()) {
      given |= completeKey(node, component, prefix + key(component), where);
    }
    return given;
  }

  private boolean completeKey(
      ObjectNode node, RecordComponent component, String path, String where) {
    Class<?> type = component.getType();
    JsonNode value = node.get(key(component));
    String place = file.originOf(value, where);
    Overrides.Value override = overrides.at(path);
    if (override != null) {
      place = override.where();
      value = type == List.class ? words(override.text()) : new StringNode(override.text());
    }
    origins.put(path, place);
    boolean given = value != null && !(value.isString() && value.stringValue().isEmpty());
    if (!given) {
      value = defaultOf(component);
    }
    if (type == ClusterConfig.Endpoint.class) {
      value = endpoint(value, defaultOf(component));
    }
    if (isSection(type) && (value == null || value instanceof ObjectNode)) {
      ObjectNode section = value == null ? node.objectNode() : (ObjectNode) value;
      given = complete(section, type, path + ".", place);
      if (type == ClusterConfig.Endpoint.class && section.has("listen")) {
        section.putIfAbsent("advertise", section.get("listen"));
      }
      // Defaults alone must not turn on an optional section such as tls.
      value = section.isEmpty() || (!given && isOptional(component)) ? null : section;
    }
    Class<?> item = itemType(component);
    if (item != null && value instanceof ArrayNode items) {
      for (JsonNode element : items) {
        completeItem(element, item, path, file.originOf(element, place));
      }
    }
    if (value == null) {
      node.remove(key(component));
    } else {
      node.set(key(component), value);
    }
    return given;
  }

  private void completeItem(JsonNode item, Class<?> type, String path, String where) {
    String nameKey = nameKey(type);
    if (!(item instanceof ObjectNode entry) || !entry.path(nameKey).isString()) {
      throw new ConfigException(where, path + ": each item needs the key " + nameKey);
    }
    complete(entry, type, path + "." + entry.get(nameKey).stringValue() + ".", where);
  }

  private static @Nullable JsonNode defaultOf(RecordComponent component) {
    Setting setting = component.getAnnotation(Setting.class);
    if (setting != null && component.getType() == List.class) {
      return ClusterYaml.MAPPER.createArrayNode();
    }
    return setting == null || setting.value().isEmpty() ? null : new StringNode(setting.value());
  }

  /**
   * Converts a single text to {@code listen}. Adds the default {@code listen} when only {@code
   * advertise} is given.
   */
  private static @Nullable JsonNode endpoint(@Nullable JsonNode value, @Nullable JsonNode other) {
    if (value instanceof StringNode) {
      return ClusterYaml.MAPPER.createObjectNode().set("listen", value);
    }
    if (value instanceof ObjectNode both && other != null && !both.has("listen")) {
      both.set("listen", other);
    }
    return value;
  }

  /** Rejects unknown keys, missing keys and numbers out of bounds. */
  private void check(ObjectNode node, Class<?> type, String prefix) {
    Map<String, RecordComponent> keys = keys(type);
    for (String key : node.propertyNames()) {
      if (!keys.containsKey(key)) {
        throw new ConfigException(
            file.originOf(node.get(key), ""),
            "%s%s: there is no such key%s; expected one of %s"
                .formatted(
                    prefix,
                    key,
                    DidYouMean.hint(key, keys.keySet()),
                    String.join(", ", keys.keySet())));
      }
    }
    keys.forEach((key, component) -> {
      JsonNode value = node.get(key);
      Class<?> item = itemType(component);
      if (value == null && !isOptional(component)) {
        throw error(prefix + key, "missing; expected " + form(component.getType()));
      } else if (value instanceof ObjectNode section && isSection(component.getType())) {
        check(section, component.getType(), prefix + key + ".");
      } else if (item != null && value instanceof ArrayNode items) {
        items.forEach(entry ->
            check(
                (ObjectNode) entry,
                item,
                prefix + key + "." + entry.path(nameKey(item)).asString() + "."));
      } else if (value instanceof StringNode text) {
        checkBounds(component, text.stringValue(), prefix + key);
      }
    });
  }

  private void checkBounds(RecordComponent component, String text, String path) {
    Setting setting = component.getAnnotation(Setting.class);
    if (setting == null || setting.max().isEmpty()) {
      return;
    }
    boolean isSize = component.getType() == long.class;
    Optional<Long> number =
        isSize ? Units.parseBytes(text) : Optional.of(text).filter(WHOLE).map(Long::valueOf);
    // Text that is not a number passes here and is rejected when the record is created.
    long found = number.orElse(bound(setting.min()));
    if (found < bound(setting.min()) || found > bound(setting.max())) {
      throw error(
          path,
          "expected a %s from %s to %s, found %s"
              .formatted(
                  isSize ? "size" : "whole number",
                  setting.min(),
                  setting.max(),
                  isSize ? Units.formatBytes(found) : text));
    }
  }

  private static long bound(String text) {
    return Units.parseBytes(text).orElseThrow();
  }

  /** Converts Jackson's error to one that names the file's keys. */
  private ConfigException invalid(JsonNode root, Class<?> type, JacksonException problem) {
    StringBuilder path = new StringBuilder();
    JsonNode value = root;
    Class<?> expected = type;
    Class<?> item = null;
    for (JacksonException.Reference step : problem.getPath()) {
      String name = step.getPropertyName();
      if (name != null) {
        RecordComponent component = keys(expected).get(name);
        expected = component == null ? expected : component.getType();
        item = component == null ? null : itemType(component);
        value = value.path(name);
      } else {
        expected = item == null ? String.class : item;
        value = value.path(step.getIndex());
        name = item == null ? "" : value.path(nameKey(item)).asString();
      }
      path.append(path.isEmpty() || name.isEmpty() ? "" : ".").append(name);
    }
    if (problem.getCause() instanceof InvalidSetting invalid) {
      String prefix = path.isEmpty() ? "" : path + ".";
      return error(prefix + invalid.key, invalid.problem);
    }
    String found =
        value instanceof ArrayNode
            ? "a list"
            : value instanceof ObjectNode ? "a mapping" : "\"" + value.asString("") + "\"";
    return error(path.toString(), "expected " + form(expected) + ", found " + found);
  }

  private static String form(Class<?> type) {
    return type.isEnum()
        ? Arrays.stream(type.getEnumConstants())
            .map(value -> ClusterYaml.MAPPER.valueToTree(value).asString())
            .collect(Collectors.joining(" or "))
        : FORMS.getOrDefault(type, "a mapping");
  }

  private static Map<String, RecordComponent> keys(Class<?> type) {
    Map<String, RecordComponent> keys = new TreeMap<>();
    RecordComponent[] components = type.getRecordComponents();
    for (RecordComponent component : components == null ? new RecordComponent[0] : components) {
      keys.put(key(component), component);
    }
    return keys;
  }

  private static String key(RecordComponent component) {
    return component.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
  }

  private static String nameKey(Class<?> item) {
    return key(item.getRecordComponents()[0]);
  }

  private static boolean isSection(Class<?> type) {
    return type.isRecord() && type != HostPort.class;
  }

  private static boolean isOptional(RecordComponent component) {
    return component.getAnnotatedType().isAnnotationPresent(Nullable.class);
  }

  /** The record type of a list's items; null for all other types. */
  private static @Nullable Class<?> itemType(RecordComponent component) {
    return component.getGenericType() instanceof ParameterizedType list
            && list.getActualTypeArguments()[0] instanceof Class<?> item
            && item.isRecord()
        ? item
        : null;
  }

  private static JsonNode words(String text) {
    ArrayNode words = ClusterYaml.MAPPER.createArrayNode();
    Arrays.stream(text.strip().split("\\s*,\\s*")).forEach(words::add);
    return words;
  }
}
