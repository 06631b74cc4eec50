package dev.flotilla.launcher.data;

import dev.flotilla.launcher.CommandFailure;
import dev.flotilla.launcher.ExitCode;
import dev.flotilla.launcher.terminal.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * An HTTP client for a balancer or a node. It never repeats a write: the user learns the outcome
 * and decides whether that is safe.
 *
 * <p>It uses {@link HttpURLConnection}, because most commands send one request: {@link
 * java.net.http.HttpClient} takes longer to start than all the rest of such a command.
 */
public final class KvClient {
  private static final int MAX_ERROR_BYTES = 64 << 10;

  /** Larger than any balancer response. Guards against endless output from a wrong server. */
  private static final int MAX_ANSWER_BYTES = 16 << 20;

  /** Advice after an answer of 401. */
  public static final String LOG_IN =
      "Put your token into FLOTILLA_TOKEN, or name its file with --token-file.";

  private static final byte[] EMPTY_BODY = {};
  private static final Map<String, String> JSON = Map.of("Content-Type", "application/json");

  private final URI server;
  private final Duration timeout;
  private final @Nullable SSLContext tls;
  private final @Nullable String token;

  static final Map<String, String> IF_ABSENT = Map.of("If-None-Match", "*");

  /** The condition that a key has this revision; null = no condition. */
  static Map<String, String> ifRevision(@Nullable String revision) {
    return revision == null
        ? Map.of()
        : Map.of("If-Match", "\"" + revision.replace("\"", "") + "\"");
  }

  public KvClient(URI server, Duration timeout) {
    this(server, timeout, null, null);
  }

  /** A client without a token. */
  public KvClient(URI server, Duration timeout, @Nullable SSLContext tls) {
    this(server, timeout, tls, null);
  }

  /**
   * @param tls null = the system's certificate authorities are trusted
   * @param token to log in with; null = none
   */
  public KvClient(URI server, Duration timeout, @Nullable SSLContext tls, @Nullable String token) {
    this.token = token;
    this.server = server;
    this.timeout = timeout;
    this.tls = tls;
  }

  /**
   * A successful response.
   *
   * @param revision of the key after the call; empty when the response has none
   */
  public record Answer(int status, byte[] body, String revision, String group) {
    boolean created() {
      return status == 201;
    }
  }

  /**
   * @throws CommandFailure with exit code 3 when the key is absent
   */
  public Answer get(String key, String consistency) {
    return send(
        key, "GET", path(key) + parameter("?consistency", consistency), Map.of(), EMPTY_BODY);
  }

  /** The value and its revision; empty when the key is absent. */
  public Optional<Answer> find(String key) {
    return emptyOnExitCode(ExitCode.NOT_FOUND, () -> get(key, ""));
  }

  /**
   * @param ttl as in 30s; empty for none
   * @param conditions HTTP headers
   */
  public Answer put(String key, byte[] value, String ttl, Map<String, String> conditions) {
    return send(key, "PUT", path(key) + parameter("?ttl", ttl), conditions, value);
  }

  /** Like {@link #put}, but empty when the conditions do not hold. Then nothing was written. */
  public Optional<Answer> putIf(
      String key, byte[] value, String ttl, Map<String, String> conditions) {
    return emptyOnExitCode(ExitCode.COMPARE_FAILED, () -> put(key, value, ttl, conditions));
  }

  private static Optional<Answer> emptyOnExitCode(int exitCode, Supplier<Answer> call) {
    try {
      return Optional.of(call.get());
    } catch (CommandFailure e) {
      if (e.exitCode() == exitCode) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /**
   * Adds to a counter; the body of the response is the sum.
   *
   * @param min minimum sum allowed; null = any
   * @param max maximum sum allowed; null = any
   * @param ttl of a counter that this creates, as in 30s; empty for none
   */
  public Answer add(String key, long by, @Nullable Long min, @Nullable Long max, String ttl) {
    String bounds = (min == null ? "" : "&min=" + min) + (max == null ? "" : "&max=" + max);
    String query = "?add=" + by + bounds + parameter("&ttl", ttl);
    return send(key, "POST", path(key) + query, Map.of(), EMPTY_BODY);
  }

  public Answer delete(String key, Map<String, String> conditions) {
    return send(key, "DELETE", path(key), conditions, EMPTY_BODY);
  }

  /**
   * A page of keys, as {@code GET /v1/kv} returns it. It may contain fewer keys than the limit.
   *
   * @param range query parameters that select the keys and fields
   * @param limit 1 to 1,000
   * @param cursor of the previous page; empty = first page
   */
  JsonNode scan(Map<String, String> range, int limit, String cursor) {
    StringBuilder query = new StringBuilder("?limit=" + limit + parameter("&cursor", cursor));
    range.forEach((name, value) -> query.append(parameter("&" + name, value)));
    return get("/v1/kv" + query);
  }

  /** The document at a path such as {@code /api/status}. */
  public JsonNode get(String path) {
    return Json.parseObject(send("", "GET", path, Map.of(), EMPTY_BODY).body())
        .orElseThrow(() ->
            CommandFailure.failed(
                server + " sent an unexpected response.", "Is it a balancer? See --cluster."));
  }

  /**
   * The response to an operator's request, with any status.
   *
   * @param document empty when the response is not JSON
   */
  public record Reply(int status, JsonNode document) {
    public String detail() {
      return document.path("detail").asString("the answer was HTTP " + status);
    }
  }

  public Reply post(String path, Map<String, ? extends @Nullable Object> body) {
    Response response = exchange("POST", path, JSON, utf8(Json.text(body)));
    JsonNode document = Json.parseObject(response.bytes()).orElseGet(Json.MAPPER::createObjectNode);
    return new Reply(response.status, document);
  }

  /**
   * Sends a batch and passes on its results as they arrive, so that only one is in memory at a
   * time.
   *
   * @param document the body of {@code POST /v1/kv:batch}
   * @param results called once for each operation, in order
   * @return why the balancer refused the whole batch, without any effect; empty when it was
   *     executed
   */
  Optional<ObjectNode> batch(String document, Consumer<ObjectNode> results) {
    Response response = exchange("POST", "/v1/kv:batch", JSON, utf8(document));
    int status = response.status;
    try (InputStream body = response.body()) {
      if (status == 200) {
        readResults(body, results);
        return Optional.empty();
      }
      byte[] problem = body.readNBytes(MAX_ERROR_BYTES);
      if (status != 400 && status != 413) {
        throw failure("", status, problem);
      }
      ObjectNode refusal = Json.MAPPER.createObjectNode().put("status", status);
      refusal.put("outcome", "not_applied").put("code", "").put("detail", "HTTP " + status);
      Json.parseObject(problem).ifPresent(refusal::setAll);
      return Optional.of(refusal.put("status", status));
    } catch (IOException e) {
      throw ioFailure(false, e);
    }
  }

  /** Reads {@code {"results":[...]}}. */
  private static void readResults(InputStream body, Consumer<ObjectNode> results)
      throws IOException {
    try (JsonParser parser = Json.MAPPER.createParser(body)) {
      while (parser.nextToken() != JsonToken.START_ARRAY) {
        if (parser.currentToken() == null) {
          throw new IOException("the response is not a batch result");
        }
      }
      while (parser.nextToken() == JsonToken.START_OBJECT) {
        results.accept(parser.readValueAsTree());
      }
    } catch (JacksonException e) {
      throw e.getCause() instanceof IOException io ? io : new IOException("it is not JSON", e);
    }
  }

  private static String path(String key) {
    if (key.isEmpty()) {
      throw CommandFailure.usage("The key is empty.", "");
    }
    // A path segment of dots alone would be removed when the path is normalised.
    return "/v1/kv/" + encode(key).replace("+", "%20").replace(".", "%2E");
  }

  private static String parameter(String name, String value) {
    return value.isEmpty() ? "" : name + "=" + encode(value);
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** Whether the balancer answers a GET with 401. False when it does not answer. */
  boolean needsLogIn(String path) {
    try {
      Response response = exchange("GET", path, Map.of(), EMPTY_BODY);
      response.connection.disconnect();
      return response.status == 401;
    } catch (CommandFailure noAnswer) {
      return false;
    }
  }

  private Answer send(
      String key, String method, String path, Map<String, String> headers, byte[] body) {
    Response response = exchange(method, path, headers, body);
    byte[] bytes = response.bytes();
    if (response.status / 100 != 2) {
      throw failure(key, response.status, bytes);
    }
    return new Answer(
        response.status,
        bytes,
        response.header("ETag").replace("\"", ""),
        response.header("X-Flotilla-Group"));
  }

  /** A response whose headers have arrived. */
  private final class Response {
    private final HttpURLConnection connection;
    private final int status;

    Response(HttpURLConnection connection) throws IOException {
      this.connection = connection;
      this.status = connection.getResponseCode();
    }

    String header(String name) {
      String value = connection.getHeaderField(name);
      return value == null ? "" : value;
    }

    InputStream body() throws IOException {
      InputStream body = status < 400 ? connection.getInputStream() : connection.getErrorStream();
      return body == null ? InputStream.nullInputStream() : body;
    }

    byte[] bytes() {
      try (InputStream body = body()) {
        byte[] bytes = body.readNBytes(MAX_ANSWER_BYTES + 1);
        if (bytes.length > MAX_ANSWER_BYTES) {
          throw new IOException("the answer is longer than any of a balancer");
        }
        return bytes;
      } catch (IOException e) {
        throw ioFailure(connection.getRequestMethod().equals("GET"), e);
      }
    }
  }

  private Response exchange(String method, String path, Map<String, String> headers, byte[] body) {
    boolean reads = method.equals("GET");
    try {
      HttpURLConnection connection =
          (HttpURLConnection) URI.create(server + path).toURL().openConnection();
      connection.setRequestMethod(method);
      connection.setInstanceFollowRedirects(false);
      connection.setRequestProperty("Content-Type", "application/octet-stream");
      headers.forEach(connection::setRequestProperty);
      if (token != null) {
        connection.setRequestProperty("Authorization", "Bearer " + token);
      }
      if (!reads) {
        // Without a fixed length the JDK would repeat a request when the connection breaks.
        connection.setDoOutput(true);
        connection.setFixedLengthStreamingMode(body.length);
      }
      connect(connection);
      if (!reads) {
        try (OutputStream out = connection.getOutputStream()) {
          out.write(body);
        }
      }
      return new Response(connection);
    } catch (IOException e) {
      throw ioFailure(reads, e);
    }
  }

  /**
   * @throws CommandFailure when there is no connection, so that nothing was sent
   */
  private void connect(HttpURLConnection connection) {
    int millis = Math.toIntExact(Math.max(1, timeout.toMillis()));
    connection.setConnectTimeout(millis);
    connection.setReadTimeout(millis);
    if (tls != null && connection instanceof HttpsURLConnection https) {
      https.setSSLSocketFactory(tls.getSocketFactory());
    }
    try {
      connection.connect();
    } catch (ConnectException | UnknownHostException e) {
      throw CommandFailure.failed(
          "Nothing listens at " + server + ".",
          "Start a cluster with: flotilla up (or say which cluster with --cluster).",
          e);
    } catch (SSLHandshakeException e) {
      throw CommandFailure.failed(
          "There is no encrypted connection to " + server + ": " + e.getMessage(),
          "Nothing was sent. To trust another authority: --ca FILE",
          e);
    } catch (IOException e) {
      throw CommandFailure.failed(
          "There is no connection to %s: %s".formatted(server, e.getMessage()),
          "Nothing was sent.",
          e);
    }
  }

  /**
   * @param reads whether the request only reads, so that its effect cannot be unknown
   */
  private CommandFailure ioFailure(boolean reads, IOException e) {
    if (e instanceof SocketTimeoutException) {
      return new CommandFailure(
          ExitCode.NO_QUORUM,
          "No answer within %d ms%s"
              .formatted(timeout.toMillis(), reads ? "." : "; whether it took effect is unknown."),
          "See flotilla status; a longer --timeout may help.",
          e);
    }
    return CommandFailure.failed(
        "The connection to %s broke%s: %s"
            .formatted(server, reads ? "" : "; whether it took effect is unknown", e.getMessage()),
        reads ? "Try again." : "Read the key to find out, then try again.",
        e);
  }

  /** Converts a problem document to a message and an exit code. */
  private static CommandFailure failure(String key, int status, byte[] body) {
    JsonNode problem = Json.parseObject(body).orElseGet(Json.MAPPER::createObjectNode);
    String code = problem.path("code").asString("");
    if (status == 404 && (key.isEmpty() || !code.equals("NOT_FOUND"))) {
      return CommandFailure.failed(
          "The server does not know this request (HTTP 404).",
          "Is it a balancer of this version? See --cluster.");
    }
    String text = problemText(problem, status);
    return switch (status) {
      case 404 -> CommandFailure.notFound("There is no key " + key + ".", "");
      case 412 ->
          new CommandFailure(
              ExitCode.COMPARE_FAILED,
              code.equals("OUT_OF_BOUNDS")
                  ? text
                  : "The condition does not hold; " + key + " was left as it is.",
              "Read it again for its current revision: flotilla get -o json " + key);
      case 503, 504 ->
          CommandFailure.noQuorum(
              text, "See flotilla status: the key's group may have too few nodes running.");
      case 401 -> CommandFailure.failed(text, LOG_IN);
      case 429 -> CommandFailure.failed(text, "The cluster is overloaded; try again in a moment.");
      default -> CommandFailure.failed(text, "");
    };
  }

  /**
   * The error's detail, its code unless that is a common one, and whether the request took effect.
   */
  static String problemText(JsonNode problem, int status) {
    String detail = OneLine.printable(problem.path("detail").asString(""));
    String code = problem.path("code").asString("");
    boolean isCommon = status == 412 || status == 429 || status == 503 || status == 504;
    return (detail.isBlank() ? "the server answered HTTP " + status : detail)
        + (detail.endsWith(".") ? "" : ".")
        + (code.isEmpty() || isCommon ? "" : " (" + code + ")")
        + switch (problem.path("outcome").asString("")) {
          case "unknown" -> " Whether it took effect is unknown.";
          case "not_applied" -> " It had no effect.";
          default -> "";
        };
  }
}
