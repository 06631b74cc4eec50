package dev.flotilla.system.docs;

import static dev.flotilla.system.docs.MarkdownPage.ROOT;
import static dev.flotilla.system.docs.MarkdownPage.anchor;
import static dev.flotilla.system.docs.MarkdownPage.row;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Checks that docs/reference/routes.md matches the OpenAPI description, which {@code OpenApiTest}
 * compares with a running balancer. The dashboard shows the same page.
 */
final class ApiPageTest {
  private static final Path OPEN_API =
      ROOT.resolve("load-balancer/src/main/resources/dev/flotilla/balancer/http/openapi.yaml");
  private static final Path NODE_ROUTES =
      ROOT.resolve("server/src/main/java/dev/flotilla/server/node/NodeHttp.java");
  private static final String SHARED = "Shared parameters";

  private final JsonNode api;
  private final List<String> blocks = new ArrayList<>();

  ApiPageTest() throws IOException {
    LoaderOptions options = new LoaderOptions();
    options.setMaxAliasesForCollections(1_000);
    Object document = new Yaml(options).load(Files.readString(OPEN_API));
    api = JsonMapper.shared().valueToTree(document);
  }

  @Test
  void theGuideHasEveryRouteOfANode() throws IOException {
    String guide = Files.readString(ROOT.resolve("docs/develop/http.md"));
    String section = guide.substring(guide.indexOf("## A node's routes"));

    assertThat(
            Pattern.compile("\"(/[a-z][a-z/-]+)\"")
                .matcher(Files.readString(NODE_ROUTES))
                .results())
        .hasSizeGreaterThan(5)
        .allSatisfy(path -> assertThat(section).containsPattern(" " + path.group(1) + "[`?]"));
  }

  @Test
  void theReferenceHasEveryRouteOfABalancer() throws IOException {
    List<String> index = new ArrayList<>();
    api.path("paths")
        .forEachEntry((path, item) ->
            item.forEachEntry((method, operation) -> {
              if (!method.equals("parameters")) {
                String route = method.toUpperCase(Locale.ROOT) + " " + path;
                index.add(
                    row(link("`" + route + "`", route), operation.path("summary").asString()));
                route(route, item, operation);
              }
            }));
    blocks.add("## " + SHARED);
    parameters(api.at("/components/parameters").valueStream().toList());
    api.at("/components/schemas")
        .forEachEntry((name, schema) -> {
          if (schema.has("properties")) {
            blocks.add("## " + name);
            fields("field", schema);
          }
        });
    String head =
        """
        # Routes of a balancer

        This reference lists every route, and is generated from `/openapi.yaml`. [The HTTP API](../develop/http.md) has examples and the
        routes of a node.

        %s
        | route | what it does |
        | --- | --- |
        %s
        """
            .formatted(api.at("/info/description").asString(), String.join("\n", index));
    MarkdownPage.assertGenerated(
        "reference/routes.md", head + "\n" + String.join("\n\n", blocks) + "\n");
  }

  private void route(String route, JsonNode item, JsonNode operation) {
    blocks.add("## `" + route + "`");
    blocks.add(
        (operation.path("summary").asString() + ". " + operation.path("description").asString(""))
            .strip());
    List<JsonNode> all = new ArrayList<>();
    item.path("parameters").forEach(all::add);
    operation.path("parameters").forEach(all::add);
    parameters(all.stream().filter(parameter -> !parameter.has("$ref")).toList());
    String shared =
        all.stream()
            .filter(parameter -> parameter.has("$ref"))
            .map(parameter -> "`" + resolved(parameter).path("name").asString() + "`")
            .collect(Collectors.joining(", "));
    if (!shared.isEmpty()) {
      blocks.add("It takes the " + link("shared parameters", SHARED) + " " + shared + ".");
    }
    operation
        .at("/requestBody/content")
        .forEachEntry((type, body) -> {
          blocks.add("The body is `" + type + "`.");
          fields("field of the body", body.path("schema"));
        });
    responses(operation.path("responses"));
  }

  private void parameters(List<JsonNode> parameters) {
    table(
        row("parameter", "in", "type", "meaning"),
        parameters.stream()
            .map(parameter ->
                row(
                    "`" + parameter.path("name").asString() + "`",
                    parameter.path("in").asString(),
                    type(parameter.path("schema")),
                    meaning(parameter, parameter.path("schema"), parameter.has("required"))))
            .toList());
  }

  private void responses(JsonNode responses) {
    List<String> rows = new ArrayList<>();
    responses.forEachEntry((status, given) -> {
      JsonNode response = resolved(given);
      String body =
          response
              .path("content")
              .propertyStream()
              .map(content ->
                  content.getValue().at("/schema/$ref").isString()
                      ? type(content.getValue().path("schema"))
                      : "`" + content.getKey() + "`")
              .collect(Collectors.joining(" or "));
      rows.add(
          row(status.replace("default", "other"), body, response.path("description").asString()));
    });
    table(row("status", "body", "meaning"), rows);
    JsonNode done = resolved(responses.path("200"));
    String headers =
        done.path("headers").propertyNames().stream()
            .map(name -> "`" + name + "`")
            .collect(Collectors.joining(", "));
    if (!headers.isEmpty()) {
      blocks.add("The answer's headers are " + headers + ".");
    }
    done.path("content").forEach(content -> fields("field of the answer", content.path("schema")));
  }

  private void fields(String title, JsonNode schema) {
    List<String> rows = new ArrayList<>();
    addFields("", schema, rows);
    table(row(title, "type", "meaning"), rows);
  }

  private void addFields(String prefix, JsonNode schema, List<String> rows) {
    for (Map.Entry<String, JsonNode> field : schema.path("properties").properties()) {
      String name = prefix + field.getKey();
      JsonNode value = field.getValue();
      boolean required =
          schema.path("required").valueStream().anyMatch(n -> n.asString().equals(field.getKey()));
      rows.add(row("`" + name + "`", type(value), meaning(value, value, required)));
      addFields(name + ".", value, rows);
      addFields(name + "[].", value.path("items"), rows);
    }
  }

  private String type(JsonNode schema) {
    if (schema.has("$ref") && resolved(schema).has("properties")) {
      String name = schema.path("$ref").asString().replaceFirst(".*/", "");
      return link(name, name);
    }
    JsonNode plain = resolved(schema);
    String type =
        plain.has("items")
            ? "list of " + type(plain.path("items"))
            : plain.path("type").asString("");
    return type + (plain.has("nullable") ? " or null" : "");
  }

  private String meaning(JsonNode described, JsonNode given, boolean required) {
    JsonNode schema = resolved(given);
    String values =
        schema
            .path("enum")
            .valueStream()
            .map(value -> "`" + value.asString() + "`")
            .collect(Collectors.joining(", "));
    return (required ? "Required. " : "")
        + described.path("description").asString("")
        + (values.isEmpty() ? "" : " Values: " + values + ".")
        + (schema.has("maximum") ? " At most " + schema.path("maximum").asString() + "." : "")
        + (schema.has("default") ? " Default: `" + schema.path("default").asString() + "`." : "");
  }

  private JsonNode resolved(JsonNode node) {
    return node.has("$ref") ? api.at(node.path("$ref").asString().substring(1)) : node;
  }

  private void table(String titles, List<String> rows) {
    if (!rows.isEmpty()) {
      blocks.add(
          String.join("\n", titles, titles.replaceAll("[^|]+", " --- "), String.join("\n", rows)));
    }
  }

  private static String link(String label, String heading) {
    return "[" + label + "](#" + anchor(heading) + ")";
  }
}
