package dev.flotilla.launcher.data;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A fake balancer backed by an in-memory map. Tests can script other responses. */
public final class FakeBalancer implements AutoCloseable {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  /** Keys and values are text; the revision counts all writes. */
  record Value(String text, long revision, String expiresIn) {}

  /** A response that replaces the normal handling of one request. */
  private record Scripted(String method, int status, String body) {}

  final Map<String, Value> values = new TreeMap<>();

  /** Method, path and query of each request. */
  public final List<String> requests = new ArrayList<>();

  /** The client id and sequence number of each request, or {@code null null} if it had neither. */
  final List<String> identities = new ArrayList<>();

  /** The bodies of the batches. */
  final List<String> batches = new ArrayList<>();

  String lastBody = "";

  /** Actions that simulate concurrent clients. One runs before each PUT. */
  final Deque<Runnable> beforePut = new ArrayDeque<>();

  /** The maximum number of keys per page, even if a request asks for more. */
  int pageKeys = 1_000;

  /** A longer value causes its whole batch to be rejected. */
  int mostValueChars = 100;

  public boolean ready = true;

  /** The token that requests need, or empty if they need none. */
  public String token = "";

  private final Deque<Scripted> scripted = new ArrayDeque<>();
  private final HttpServer server;
  private long revision;

  public FakeBalancer() {
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    server.createContext("/", this::handle);
    server.start();
  }

  public String address() {
    return "127.0.0.1:" + server.getAddress().getPort();
  }

  public String url() {
    return "http://" + address();
  }

  void put(String key, String text) {
    put(key, text, "");
  }

  void put(String key, String text, String expiresIn) {
    revision++;
    values.put(key, new Value(text, revision, expiresIn));
  }

  String text(String key) {
    return values.get(key).text();
  }

  /** Makes the next request with this method return the given response and have no effect. */
  public void answerNext(String method, int status, String body) {
    scripted.add(new Scripted(method, status, body));
  }

  @Override
  public void close() {
    server.stop(0);
  }

  private synchronized void handle(HttpExchange exchange) throws IOException {
    String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    lastBody = body;
    String method = exchange.getRequestMethod();
    String path = exchange.getRequestURI().getRawPath();
    requests.add(method + " " + exchange.getRequestURI());
    identities.add(
        exchange.getRequestHeaders().getFirst("X-Client-Id")
            + " "
            + exchange.getRequestHeaders().getFirst("X-Request-Seq"));
    Scripted next = scripted.peek();
    String login = exchange.getRequestHeaders().getFirst("Authorization");
    if (!token.isEmpty() && !("Bearer " + token).equals(login)) {
      answer(exchange, 401, "{\"code\":\"UNAUTHENTICATED\",\"outcome\":\"not_applied\"}");
    } else if (next != null && next.method().equals(method)) {
      scripted.remove();
      answer(exchange, next.status(), next.body());
    } else if (path.equals("/readyz")) {
      answer(exchange, ready ? 200 : 503, "");
    } else if (path.equals("/v1/kv")) {
      answer(exchange, 200, list(exchange));
    } else if (path.equals("/v1/kv:batch")) {
      batch(exchange, body);
    } else {
      String key = decode(path.substring("/v1/kv/".length()));
      if (method.equals("PUT")) {
        putKey(exchange, key, body);
      } else if (method.equals("POST")) {
        addTo(exchange, key);
      } else {
        getKey(exchange, key);
      }
    }
  }

  private void getKey(HttpExchange exchange, String key) throws IOException {
    Value value = values.get(key);
    if (value == null) {
      answer(exchange, 404, "{\"code\":\"NOT_FOUND\",\"outcome\":\"applied\"}");
      return;
    }
    tag(exchange, value);
    if (!value.expiresIn().isEmpty()) {
      exchange.getResponseHeaders().set("X-Flotilla-Expires-In", value.expiresIn());
    }
    answer(exchange, 200, value.text());
  }

  private void putKey(HttpExchange exchange, String key, String body) throws IOException {
    Runnable before = beforePut.poll();
    if (before != null) {
      before.run();
    }
    Value value = values.get(key);
    String match = exchange.getRequestHeaders().getFirst("If-Match");
    boolean absent = "*".equals(exchange.getRequestHeaders().getFirst("If-None-Match"));
    boolean matches =
        match == null || (value != null && match.equals("\"" + value.revision() + "\""));
    if (!matches || (absent && value != null)) {
      answer(exchange, 412, "{\"code\":\"PRECONDITION_FAILED\",\"outcome\":\"not_applied\"}");
      return;
    }
    put(key, body);
    tag(exchange, values.get(key));
    answer(exchange, value == null ? 201 : 200, "");
  }

  /** Adds without validation. Tests script any rejections. */
  private void addTo(HttpExchange exchange, String key) throws IOException {
    String query = exchange.getRequestURI().getQuery();
    long by = Long.parseLong(query.substring("add=".length()).split("&")[0]);
    Value before = values.get(key);
    put(key, Long.toString(by + (before == null ? 0 : Long.parseLong(before.text()))));
    tag(exchange, values.get(key));
    answer(exchange, before == null ? 201 : 200, text(key));
  }

  private static void tag(HttpExchange exchange, Value value) {
    exchange.getResponseHeaders().set("ETag", "\"" + value.revision() + "\"");
    exchange.getResponseHeaders().set("X-Flotilla-Group", "g1");
  }

  /** The cursor is the last key of the page before. */
  private String list(HttpExchange exchange) {
    Map<String, String> query = new HashMap<>();
    for (String pair : exchange.getRequestURI().getRawQuery().split("&")) {
      int equals = pair.indexOf('=');
      query.put(pair.substring(0, equals), decode(pair.substring(equals + 1)));
    }
    int limit = Math.min(pageKeys, Integer.parseInt(query.get("limit")));
    String from = query.getOrDefault("cursor", "");
    List<String> keys =
        values.keySet().stream()
            .filter(key -> key.startsWith(query.getOrDefault("prefix", "")))
            .filter(key -> from.isEmpty() || key.compareTo(from) > 0)
            .toList();
    List<Map<String, Object>> page = new ArrayList<>();
    for (String key : keys.subList(0, Math.min(limit, keys.size()))) {
      Value value = values.get(key);
      Map<String, Object> entry = new HashMap<>();
      entry.put("key", key);
      entry.put("revision", value.revision());
      entry.put("size", value.text().length());
      if (!value.expiresIn().isEmpty()) {
        entry.put("expires_at_millis", 1_000L);
      }
      page.add(entry);
    }
    Map<String, Object> document = new HashMap<>();
    document.put("keys", page);
    document.put("cursor", page.size() == keys.size() ? null : page.getLast().get("key"));
    return JSON.writeValueAsString(document);
  }

  private void batch(HttpExchange exchange, String body) throws IOException {
    batches.add(body);
    JsonNode operations = JSON.readTree(body).path("ops");
    for (JsonNode operation : operations) {
      if (operation.path("value").asString("").length() > mostValueChars) {
        answer(exchange, 413, "{\"code\":\"TOO_LARGE\",\"detail\":\"The value is too large\"}");
        return;
      }
    }
    List<Map<String, Object>> results = new ArrayList<>();
    for (JsonNode operation : operations) {
      results.add(result(operation));
    }
    answer(exchange, 200, JSON.writeValueAsString(Map.of("results", results)));
  }

  private Map<String, Object> result(JsonNode operation) {
    String key = operation.path("key").asString("");
    Value value = values.get(key);
    Map<String, Object> result = new HashMap<>(Map.of("outcome", "applied", "group", "g1"));
    switch (operation.path("op").asString("")) {
      case "put" -> {
        if (operation.path("if_absent").asBoolean(false) && value != null) {
          result.put("status", 412);
          result.put("outcome", "not_applied");
          result.put("code", "PRECONDITION_FAILED");
          result.put("detail", "The key's revision is " + value.revision());
        } else {
          put(key, operation.path("value").asString(""));
          result.put("status", value == null ? 201 : 200);
          result.put("revision", values.get(key).revision());
        }
      }
      case "get" -> {
        result.put("status", value == null ? 404 : 200);
        if (value != null) {
          result.put("revision", value.revision());
          result.put("value", value.text());
        }
      }
      default -> result.put("status", values.remove(key) == null ? 404 : 204);
    }
    return result;
  }

  private static String decode(String text) {
    return URLDecoder.decode(text, StandardCharsets.UTF_8);
  }

  private static void answer(HttpExchange exchange, int status, String body) throws IOException {
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    exchange.getResponseHeaders().putIfAbsent("X-Flotilla-Group", List.of("none"));
    exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
    if (bytes.length > 0) {
      exchange.getResponseBody().write(bytes);
    }
    exchange.close();
  }
}
