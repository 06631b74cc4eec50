package dev.flotilla.server.config;

import dev.flotilla.common.text.Booleans;
import dev.flotilla.common.text.DidYouMean;
import dev.flotilla.common.text.Durations;
import dev.flotilla.common.text.InvalidValueException;
import dev.flotilla.common.text.Sizes;
import dev.flotilla.common.text.Urls;
import dev.flotilla.server.config.ClusterConfig.Endpoint;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * Binds a YAML file, environment variables and command-line flags to a Java record. The record is
 * the schema: its components are the keys, and nested records are sections. In a key path, a list
 * item is identified by the value of its first key, as {@code n1} is in {@code nodes.n1.grpc}.
 */
final class ConfigBinder {
  private static final Map<Class<?>, String> TYPE_DESCRIPTIONS =
      Map.ofEntries(
          Map.entry(Duration.class, Durations.EXPECTED_FORMAT),
          Map.entry(long.class, Sizes.EXPECTED_FORMAT),
          Map.entry(Long.class, Sizes.EXPECTED_FORMAT),
          Map.entry(int.class, "a whole number"),
          Map.entry(Integer.class, "a whole number"),
          Map.entry(boolean.class, Booleans.EXPECTED_FORMAT),
          Map.entry(HostPort.class, "an address such as 127.0.0.1:7001"),
          Map.entry(Endpoint.class, "an address such as 127.0.0.1:7001"),
          Map.entry(String.class, "a text"),
          Map.entry(Path.class, "a path"),
          Map.entry(URI.class, "a file or an https:// URL without a password"),
          Map.entry(List.class, "a list"));

  private static final ObjectNode EMPTY = JsonNodeFactory.instance.objectNode();

  /** An endpoint that is written as a mapping instead of a single address. */
  record EndpointKeys(
      @Setting(mayBeEmpty = true) HostPort listen,
      @Setting(mayBeEmpty = true) @Nullable HostPort advertise) {}

  private final YamlTree file;
  private final ObjectReader reader;
  private final Overrides overrides;

  /**
   * The source of each key's value, by paths such as {@code nodes.n1.grpc}: a line of the file, a
   * flag or an environment variable. A missing key has the origin of its section.
   */
  private final Map<String, String> origins = new TreeMap<>();

  /** Creates a binder that resolves relative paths against the directory {@code base}. */
  ConfigBinder(YamlTree file, Path base, Overrides overrides) {
    this.file = file;
    this.reader = ClusterYaml.MAPPER.reader().withAttribute(ClusterYaml.BASE, base);
    this.overrides = overrides;
  }

  /**
   * Binds the configuration to a record of the given type, and converts it. The conversion may
   * throw {@link InvalidSetting}.
   */
  <T, R> R bind(Class<T> type, Function<T, R> convert) {
    T document = bindSection(type, file.root(), "", file.originOf(file.root(), ""));
    overrides.rejectUnknownKeys(origins.keySet());
    try {
      return convert.apply(document);
    } catch (InvalidSetting e) {
      throw error(e.key, e.problem);
    }
  }

  private <T> T bindSection(Class<T> type, JsonNode node, String prefix, String origin) {
    Set<String> keys = keys(type);
    for (String key : node.propertyNames()) {
      if (!keys.contains(key)) {
        throw new ConfigException(
            file.originOf(node.get(key), origin),
            "%s%s: there is no such key%s; expected one of %s"
                .formatted(prefix, key, DidYouMean.hint(key, keys), String.join(", ", keys)));
      }
    }
    RecordComponent[] components = type.getRecordComponents();
    Class<?>[] types = Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
    Object[] values =
        Stream.of(components)
            .map(each ->
                bindValue(each, configuredValue(each, node, prefix, origin), prefix + key(each)))
            .toArray();
    try {
      return type.getDeclaredConstructor(types).newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw e.getCause() instanceof InvalidSetting invalid
          ? error(prefix + invalid.key, invalid.problem)
          : new IllegalStateException(e);
    }
  }

  /**
   * Returns a key's override, or else its value in the file, or null if there is none. Records the
   * key's origin.
   *
   * <p>An empty value is usually an unset shell variable or a comment. It must not select the
   * default, which is often "no protection". So it is refused, except where it takes nothing away:
   * an empty list or section of the file holds nothing, and an empty optional port is closed.
   */
  private @Nullable JsonNode configuredValue(
      RecordComponent component, JsonNode section, String prefix, String origin) {
    String path = prefix + key(component);
    JsonNode value = section.get(key(component));
    origins.put(path, file.originOf(value, origin));
    Overrides.Value override = overrides.get(path);
    if (override != null) {
      origins.put(path, override.where());
      String text = override.text();
      boolean isList = component.getType() == List.class && !text.isBlank();
      value = isList ? splitList(text) : new StringNode(text);
    }
    if (value == null || !isBlank(value)) {
      return value;
    }
    Class<?> type = component.getType();
    boolean meansNone =
        type == Endpoint.class
            ? isOptional(component)
            : type == List.class || mayBeEmpty(component) || (isSection(type) && override == null);
    if (!meansNone) {
      throw error(path, "the value is missing; give " + describeType(type) + ", or remove the key");
    }
    return null;
  }

  private static boolean isBlank(JsonNode value) {
    return value instanceof StringNode text && text.stringValue().isBlank();
  }

  private static boolean isOptional(RecordComponent component) {
    return component.getAnnotatedType().isAnnotationPresent(Nullable.class);
  }

  private static boolean mayBeEmpty(RecordComponent component) {
    Setting setting = component.getAnnotation(Setting.class);
    return setting != null && setting.mayBeEmpty();
  }

  /** Returns whether the file or an override sets anything in the section. */
  private boolean isSet(Class<?> type, JsonNode node, String path) {
    boolean isSet = !keys(type).containsAll(node.propertyNames());
    for (RecordComponent each : type.getRecordComponents()) {
      isSet |= configuredValue(each, node, path + ".", originOf(path)) != null;
      isSet |= isSection(each.getType()) && isSet(each.getType(), EMPTY, path + "." + key(each));
    }
    return isSet;
  }

  private @Nullable Object bindValue(
      RecordComponent component, @Nullable JsonNode configured, String path) {
    Class<?> type = component.getType();
    JsonNode value = configured == null ? defaultOf(component) : configured;
    boolean isOptional = isOptional(component);
    if (type == Endpoint.class && !(value instanceof ArrayNode)) {
      ObjectNode keys = endpointKeys(value, defaultOf(component));
      if (isSet(EndpointKeys.class, keys, path)) {
        EndpointKeys endpoint = bindSection(EndpointKeys.class, keys, path + ".", originOf(path));
        return new Endpoint(
            endpoint.listen, endpoint.advertise == null ? endpoint.listen : endpoint.advertise);
      }
      value = null;
    } else if (isSection(type) && (value == null || value.isObject())) {
      JsonNode keys = value == null ? EMPTY : value;
      boolean isAbsent = isOptional && !isSet(type, keys, path);
      return isAbsent ? null : bindSection(type, keys, path + ".", originOf(path));
    }
    if (value == null) {
      if (isOptional) {
        return null;
      }
      throw error(path, "missing; expected " + describeType(type));
    }
    if (value.isArray() && component.getGenericType() instanceof ParameterizedType list) {
      Class<?> itemType = (Class<?>) list.getActualTypeArguments()[0];
      if (!mayBeEmpty(component) && value.valueStream().anyMatch(ConfigBinder::isBlank)) {
        throw error(path, "an item is empty");
      }
      return value.valueStream().map(item -> bindItem(itemType, item, path)).toList();
    }
    Object scalar = bindScalar(type, value, path);
    if (scalar instanceof Number number) {
      checkBounds(component, number.longValue(), path);
    }
    return scalar;
  }

  private Object bindItem(Class<?> type, JsonNode item, String path) {
    if (!isSection(type)) {
      return bindScalar(type, item, path);
    }
    String origin = file.originOf(item, originOf(path));
    String nameKey = key(type.getRecordComponents()[0]);
    if (!item.path(nameKey).isString()) {
      throw new ConfigException(origin, path + ": each item needs the key " + nameKey);
    }
    return bindSection(type, item, path + "." + item.get(nameKey).stringValue() + ".", origin);
  }

  private Object bindScalar(Class<?> type, JsonNode value, String path) {
    String found =
        value.isArray() ? "a list" : value.isObject() ? "a mapping" : '"' + value.asString() + '"';
    try {
      Object scalar = value.isString() && !isSection(type) ? reader.treeToValue(value, type) : null;
      if (scalar != null) {
        return scalar;
      }
    } catch (InvalidValueException e) {
      throw error(path, "expected " + describeType(type) + ", " + e.inputDescription());
    } catch (JacksonException | IllegalArgumentException e) {
      // Fall through to the generic error.
    }
    throw error(path, "expected " + describeType(type) + ", found " + found);
  }

  private void checkBounds(RecordComponent component, long found, String path) {
    Setting setting = component.getAnnotation(Setting.class);
    if (setting == null || setting.max().isEmpty()) {
      return;
    }
    boolean isSize = component.getType() == long.class || component.getType() == Long.class;
    if (found < Sizes.parse(setting.min()) || found > Sizes.parse(setting.max())) {
      throw error(
          path,
          "expected a %s from %s to %s, found %s"
              .formatted(
                  isSize ? "size" : "whole number",
                  setting.min(),
                  setting.max(),
                  isSize ? Sizes.format(found) : Long.toString(found)));
    }
  }

  private String originOf(String path) {
    return origins.getOrDefault(path, file.name());
  }

  private ConfigException error(String path, String problem) {
    return new ConfigException(originOf(path), path + ": " + Urls.withoutPasswords(problem));
  }

  private static @Nullable JsonNode defaultOf(RecordComponent component) {
    Setting setting = component.getAnnotation(Setting.class);
    if (setting != null && component.getType() == List.class) {
      return ClusterYaml.MAPPER.createArrayNode();
    }
    return setting == null || setting.value().isEmpty() ? null : new StringNode(setting.value());
  }

  /**
   * Expands an endpoint to its mapping form. A plain string, or else the endpoint's default,
   * supplies the {@code listen} address.
   */
  private static ObjectNode endpointKeys(
      @Nullable JsonNode value, @Nullable JsonNode defaultValue) {
    ObjectNode keys = value instanceof ObjectNode endpoint ? endpoint : EMPTY.objectNode();
    JsonNode listen = value instanceof StringNode ? value : defaultValue;
    if (listen != null) {
      keys.putIfAbsent("listen", listen);
    }
    return keys;
  }

  private static String describeType(Class<?> type) {
    return type.isEnum()
        ? Stream.of(type.getEnumConstants())
            .map(value -> ClusterYaml.MAPPER.valueToTree(value).asString())
            .collect(Collectors.joining(" or "))
        : TYPE_DESCRIPTIONS.getOrDefault(type, "a mapping");
  }

  private static Set<String> keys(Class<?> type) {
    return new TreeSet<>(Stream.of(type.getRecordComponents()).map(ConfigBinder::key).toList());
  }

  private static String key(RecordComponent component) {
    return component.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
  }

  private static boolean isSection(Class<?> type) {
    return type.isRecord() && type != HostPort.class;
  }

  private static JsonNode splitList(String text) {
    ArrayNode items = ClusterYaml.MAPPER.createArrayNode();
    Stream.of(text.strip().split("\\s*,\\s*")).forEach(items::add);
    return items;
  }
}
