package dev.flotilla.system.surface;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.server.config.ClusterDocument;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.PeersDocument;
import dev.flotilla.server.json.Json;
import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * Commands and flags, settings, the chart's values, routes and metrics. The last two come from
 * documents that other tests compare with a running server.
 */
final class OperatorSurface {
  private static final Path OPEN_API =
      Checkout.ROOT.resolve(
          "load-balancer/src/main/resources/dev/flotilla/balancer/http/openapi.yaml");
  private static final Pattern METRIC = Pattern.compile("`(flotilla_[a-z0-9_]+)`");

  private final SortedSet<String> lines = new TreeSet<>();

  static SortedSet<String> lines() throws IOException {
    OperatorSurface surface = new OperatorSurface();
    surface.command("flotilla", CommandTree.of(new CommandRun().terminal));
    surface.settings("", ClusterDocument.class);
    surface.settings("", PeersDocument.class);
    JsonNode chart =
        Json.MAPPER.readTree(Checkout.ROOT.resolve("deploy/helm/flotilla/values.schema.json"));
    surface.values("", chart, chart);
    surface.routes(new YAMLMapper().readTree(OPEN_API));
    METRIC
        .matcher(Files.readString(Checkout.ROOT.resolve("docs/reference/metrics.md")))
        .results()
        .forEach(metric -> surface.lines.add("metric " + metric.group(1)));
    return surface.lines;
  }

  private void command(String path, CommandLine command) {
    lines.add("command " + path);
    for (CommandLine.Model.OptionSpec option : command.getCommandSpec().options()) {
      for (String name : option.hidden() ? new String[0] : option.names()) {
        lines.add("flag " + path + " " + name);
      }
    }
    command.getSubcommands().forEach((name, below) -> command(path + " " + name, below));
  }

  private void settings(String prefix, Class<?> section) {
    for (RecordComponent key : section.getRecordComponents()) {
      String path = prefix + key.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
      Class<?> type =
          key.getGenericType() instanceof ParameterizedType list
              ? (Class<?>) list.getActualTypeArguments()[0]
              : key.getType();
      lines.add("setting " + path);
      if (type.isRecord() && type != HostPort.class) {
        settings(path + ".", type);
      }
    }
  }

  private void values(String prefix, JsonNode schema, JsonNode root) {
    if (schema.has("$ref")) {
      values(prefix, root.at(schema.get("$ref").asString().substring(1)), root);
    }
    for (Map.Entry<String, JsonNode> key : schema.path("properties").properties()) {
      lines.add("helm " + prefix + key.getKey());
      values(prefix + key.getKey() + ".", key.getValue(), root);
    }
    if (schema.has("items")) {
      values(prefix, schema.get("items"), root);
    }
  }

  private void routes(JsonNode api) {
    for (Map.Entry<String, JsonNode> path : api.path("paths").properties()) {
      for (String method : path.getValue().propertyNames()) {
        if (method.matches("get|head|put|post|delete")) {
          lines.add(
              "route "
                  + method.toUpperCase(Locale.ROOT)
                  + " "
                  + path.getKey().replaceAll("\\{\\w+}", "{}"));
        }
      }
    }
  }
}
