package dev.flotilla.launcher.config;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.launcher.config.external.PeersDocument;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Function;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.deser.std.StdDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.ser.std.StdSerializer;
import tools.jackson.dataformat.yaml.YAMLMapper;
import tools.jackson.dataformat.yaml.YAMLWriteFeature;

/** Reads and writes the cluster file. {@code docs/configuration.md} describes every key. */
public final class ClusterYaml {
  private static final String HEADER =
      """
      # A Flotilla cluster. flotilla up wrote this file and reads it again at the next start;
      # timings, limits, reads and the balancer's keys, except its addresses, may be changed while the cluster is down.
      """;
  private static final String BOOTSTRAP =
      "# bootstrap: the groups are new, and nodes without data initialise them. Removed once they"
          + " have.\n";

  static final YAMLMapper MAPPER =
      YAMLMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.KEBAB_CASE)
          .disable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
          .changeDefaultPropertyInclusion(
              included -> included.withValueInclusion(JsonInclude.Include.NON_EMPTY))
          .disable(YAMLWriteFeature.WRITE_DOC_START_MARKER, YAMLWriteFeature.SPLIT_LINES)
          .enable(YAMLWriteFeature.MINIMIZE_QUOTES)
          .addModule(units())
          .build();

  private ClusterYaml() {}

  /**
   * @throws ConfigException naming the line, the key and the expected value
   */
  public static ClusterConfig read(Path file, Overrides overrides) {
    Path absolute = file.toAbsolutePath().normalize();
    Path parent = absolute.getParent();
    try {
      String text = SmallFile.read(file);
      return parse(file.toString(), text, parent == null ? absolute : parent, overrides);
    } catch (NoSuchFileException e) {
      throw new ConfigException(file.toString(), "there is no such file", e);
    } catch (IOException e) {
      throw new ConfigException(file.toString(), "cannot be read: " + e.getMessage(), e);
    }
  }

  /**
   * @param base the folder that relative paths refer to
   */
  public static ClusterConfig parse(String name, String text, Path base, Overrides overrides) {
    YamlTree.Parsed file = YamlTree.parse(name, text);
    expandTlsSection(file.root());
    SettingOrigins origins = new SettingOrigins(name);
    ConfigBinder binder = new ConfigBinder(file, overrides, origins);
    return file.root().has("peers")
        ? binder.bind(PeersDocument.class).toCluster().toConfig(base, origins)
        : binder.bind(ClusterDocument.class).toConfig(base, origins);
  }

  /**
   * Expands the short forms {@code tls: FOLDER} and {@code tls: {}}. An empty section enables TLS,
   * unlike a missing one.
   */
  private static void expandTlsSection(ObjectNode root) {
    JsonNode tls = root.get("tls");
    if (tls == null) {
      return;
    }
    ObjectNode section = tls instanceof ObjectNode given ? given : MAPPER.createObjectNode();
    String directory =
        (tls instanceof ObjectNode ? tls.path("directory") : tls).asString("").strip();
    if (tls instanceof ObjectNode || tls.isString() || tls.isNull()) {
      section.put("directory", directory.isEmpty() ? ClusterConfig.Tls.DIRECTORY : directory);
      root.set("tls", section);
    }
  }

  /** The record with the default of every key. */
  static <T> T defaults(Class<T> type) {
    return new ConfigBinder(YamlTree.parse("", "{}"), Overrides.none(), new SettingOrigins(""))
        .bind(type);
  }

  /** The file's text. Parsing it returns the same configuration. */
  public static String write(ClusterConfig config) {
    return HEADER
        + (config.bootstrap() ? BOOTSTRAP : "")
        + MAPPER.writeValueAsString(ClusterDocument.of(config));
  }

  /** In the file, a duration has a unit and a {@code long} is a size. */
  private static SimpleModule units() {
    SimpleModule module = new SimpleModule();
    module.addSerializer(Duration.class, new AsText<>(Duration.class, Units::formatDuration));
    module.addSerializer(Long.TYPE, new AsText<>(Long.class, Units::formatBytes));
    module.addSerializer(HostPort.class, new AsText<>(HostPort.class, HostPort::toString));
    module.addSerializer(GroupKind.class, new AsText<>(GroupKind.class, GroupKind::text));
    module.addDeserializer(
        GroupKind.class,
        new FromText<>(
            GroupKind.class,
            text ->
                Arrays.stream(GroupKind.values())
                    .filter(kind -> kind.text().equals(text))
                    .findFirst()));
    module.addDeserializer(HostPort.class, new FromText<>(HostPort.class, HostPort::parse));
    module.addDeserializer(
        Duration.class,
        new FromText<>(
            Duration.class, text -> Units.parseDuration(text).filter(Duration::isPositive)));
    module.addDeserializer(Long.TYPE, new FromText<>(Long.class, Units::parseBytes));
    return module;
  }

  private static final class AsText<T> extends StdSerializer<T> {
    private final Function<T, String> format;

    AsText(Class<T> type, Function<T, String> format) {
      super(type);
      this.format = format;
    }

    @Override
    public void serialize(T value, JsonGenerator out, SerializationContext context) {
      out.writeString(format.apply(value));
    }
  }

  private static final class FromText<T> extends StdDeserializer<T> {
    private final Function<String, Optional<T>> parse;

    FromText(Class<T> type, Function<String, Optional<T>> parse) {
      super(type);
      this.parse = parse;
    }

    @Override
    public T deserialize(JsonParser parser, DeserializationContext context) {
      String text = String.valueOf(parser.getValueAsString());
      return parse
          .apply(text)
          .orElseThrow(() -> context.weirdStringException(text, handledType(), "no such unit"));
    }
  }
}
