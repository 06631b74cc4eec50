package dev.flotilla.server.config;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.text.Booleans;
import dev.flotilla.common.text.Durations;
import dev.flotilla.common.text.Sizes;
import dev.flotilla.common.text.TextFile;
import dev.flotilla.common.text.Urls;
import java.io.IOException;
import java.net.URI;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.dataformat.yaml.YAMLMapper;
import tools.jackson.dataformat.yaml.YAMLWriteFeature;

/** Reads and writes the cluster file, which {@code docs/reference/configuration.md} describes. */
public final class ClusterYaml {
  private static final String HEADER =
      """
      # A Flotilla cluster. flotilla up wrote this file and reads it again at the next start;
      # timings, limits, reads and the balancer's keys, except its addresses, may be changed while the cluster is down.
      """;
  private static final String BOOTSTRAP_COMMENT =
      "# bootstrap: the groups are new, and nodes without data initialise them. Removed once they"
          + " have.\n";

  private static final Duration MIN_DURATION = Duration.ofNanos(1_000);

  /** The longest duration that fits into a timer's {@code long} of nanoseconds. */
  private static final Duration MAX_DURATION =
      Duration.ofNanos(Long.MAX_VALUE).truncatedTo(ChronoUnit.HOURS);

  /** The Jackson attribute that holds the directory against which relative paths are resolved. */
  static final String BASE = "base";

  static final YAMLMapper MAPPER =
      YAMLMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.KEBAB_CASE)
          .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
          .disable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
          .changeDefaultPropertyInclusion(
              included -> included.withValueInclusion(JsonInclude.Include.NON_EMPTY))
          .disable(YAMLWriteFeature.WRITE_DOC_START_MARKER, YAMLWriteFeature.SPLIT_LINES)
          .enable(YAMLWriteFeature.MINIMIZE_QUOTES)
          .addModule(scalarModule())
          .build();

  private ClusterYaml() {}

  /**
   * Reads the cluster file and applies the overrides. If the file is unreadable or invalid, throws
   * a {@link ConfigException} that names the line, the key and the expected value.
   */
  public static ClusterConfig read(Path file, Overrides overrides) {
    Path absolute = file.toAbsolutePath().normalize();
    Path parent = absolute.getParent();
    try {
      String text = TextFile.read(file);
      return parse(file.toString(), text, parent == null ? absolute : parent, overrides);
    } catch (NoSuchFileException e) {
      throw new ConfigException(file.toString(), "there is no such file", e);
    } catch (IOException e) {
      throw new ConfigException(
          file.toString(), "cannot be read: " + TextFile.describeFailure(e), e);
    }
  }

  /** Parses a cluster file's text with overrides. Relative paths start from {@code base}. */
  public static ClusterConfig parse(String name, String text, Path base, Overrides overrides) {
    YamlTree file = new YamlTree(name, text);
    checkFormat(file);
    expandTlsSection(file.root());
    ConfigBinder binder = new ConfigBinder(file, base, overrides);
    // A file with "peers" uses the simplified schema, which describes a single group.
    return file.root().has("peers")
        ? binder.bind(PeersDocument.class, peers -> peers.toCluster().toConfig(base))
        : binder.bind(ClusterDocument.class, cluster -> cluster.toConfig(base));
  }

  /**
   * Removes the {@code format} key, and checks that this release supports its value. The key exists
   * only so that a release too old to read the cluster's data does not start.
   */
  private static void checkFormat(YamlTree file) {
    JsonNode format = file.root().remove("format");
    if (format != null
        && IntStream.rangeClosed(Levels.FIRST + 1, Levels.NEWEST)
            .noneMatch(known -> format.asString("").equals(Integer.toString(known)))) {
      throw new ConfigException(
          file.originOf(format, file.name()),
          "format: this version has format %d; start the version that wrote this file"
              .formatted(Levels.NEWEST));
    }
  }

  /**
   * Expands the short forms {@code tls: DIRECTORY} and {@code tls: {}}. An empty section enables
   * TLS, unlike a missing one.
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

  /** Returns an instance of the record type in which every key has its default value. */
  static <T> T defaults(Class<T> type) {
    return new ConfigBinder(new YamlTree("", "{}"), Path.of(""), Overrides.none())
        .bind(type, Function.identity());
  }

  /**
   * Returns the file's text with a {@code format} key, which keeps releases that predate the given
   * data format from opening the cluster's data.
   */
  public static String writeWithFormat(ClusterConfig config, int format) {
    return write(config)
        + "# Keep this line: the data beside this file needs Flotilla %s or newer.\nformat: %s\n"
            .formatted(Levels.release(format), format);
  }

  /** Returns the file's text, which parses back to an equal configuration. */
  public static String write(ClusterConfig config) {
    return HEADER
        + (config.bootstrap() ? BOOTSTRAP_COMMENT : "")
        + MAPPER
            .writer()
            .withAttribute(BASE, config.directory())
            .writeValueAsString(ClusterDocument.of(config));
  }

  /**
   * Returns the Jackson module that converts scalar values to and from text. A duration has a unit,
   * and a {@code long} is a size in bytes.
   */
  private static SimpleModule scalarModule() {
    SimpleModule module = new SimpleModule();
    add(
        module,
        Duration.class,
        (text, _) -> Optional.of(Durations.parse(text, MIN_DURATION, MAX_DURATION)),
        (duration, _) -> Durations.format(duration));
    add(module, long.class, (text, _) -> Optional.of(Sizes.parse(text)), (n, _) -> Sizes.format(n));
    add(module, Long.class, (text, _) -> Optional.of(Sizes.parse(text)), (n, _) -> Sizes.format(n));
    add(module, boolean.class, (text, _) -> Optional.of(Booleans.parse(text)));
    add(
        module,
        HostPort.class,
        (text, _) -> HostPort.parse(text),
        (address, _) -> address.toString());
    add(
        module,
        GroupKind.class,
        (text, _) ->
            Stream.of(GroupKind.values()).filter(k -> k.text().equalsIgnoreCase(text)).findFirst(),
        (kind, _) -> kind.text());
    add(
        module,
        Path.class,
        (text, base) -> Optional.of(base.resolve(text).normalize()),
        ClusterYaml::relative);
    add(
        module,
        URI.class,
        ClusterYaml::fileOrHttps,
        (uri, base) ->
            "file".equals(uri.getScheme()) ? relative(Path.of(uri), base) : uri.toString());
    return module;
  }

  /** Formats a path, relative if it is inside the base directory, so that this can be moved. */
  static String relative(Path path, Path base) {
    String text = (path.startsWith(base) ? base.relativize(path) : path).toString();
    return text.isEmpty() ? "." : text;
  }

  /**
   * Parses a file path or an HTTPS URL. Plain HTTP is rejected, because an attacker on the network
   * could substitute the content. So is a password, which would not be sent, but logged.
   */
  private static Optional<URI> fileOrHttps(String text, Path base) {
    return text.contains("://")
        ? Optional.of(text)
            .filter(url -> url.startsWith("https://") && !Urls.hasUserInfo(url))
            .map(URI::create)
        : Optional.of(base.resolve(text).normalize().toUri());
  }

  /** Registers a type's parser and formatter, which also receive the {@link #BASE} directory. */
  private static <T> void add(
      SimpleModule module,
      Class<T> type,
      BiFunction<String, Path, Optional<T>> parse,
      BiFunction<T, Path, String> format) {
    module.addSerializer(
        type,
        new ValueSerializer<T>() {
          @Override
          public void serialize(T value, JsonGenerator out, SerializationContext context) {
            out.writeString(format.apply(value, (Path) context.getAttribute(BASE)));
          }
        });
    add(module, type, parse);
  }

  private static <T> void add(
      SimpleModule module, Class<T> type, BiFunction<String, Path, Optional<T>> parse) {
    module.addDeserializer(
        type,
        new ValueDeserializer<T>() {
          @Override
          public T deserialize(JsonParser parser, DeserializationContext context) {
            return Optional.ofNullable(parser.getValueAsString())
                .flatMap(text -> parse.apply(text, (Path) context.getAttribute(BASE)))
                .orElseThrow(() -> MismatchedInputException.from(parser, type, "invalid value"));
          }
        });
  }
}
