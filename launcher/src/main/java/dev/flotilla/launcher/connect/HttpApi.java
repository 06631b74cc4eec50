package dev.flotilla.launcher.connect;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.exc.UnexpectedEndOfInputException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A client for the HTTP API of a balancer or a node. Writes are never retried: the user is shown
 * the outcome and decides whether a retry is safe.
 *
 * <p>Commands for single keys, scans and batches use this class instead of {@link
 * dev.flotilla.client.FlotillaClient}, which takes longer to start.
 *
 * <p>The class uses {@link HttpURLConnection}, because most commands send one request, and {@link
 * java.net.http.HttpClient} takes longer to start than the rest of such a command.
 */
public final class HttpApi {
  /** A limit above any balancer response, against endless output from a wrong server. */
  private static final int MAX_BODY_BYTES = 32 << 20;

  /** The advice to print after an HTTP 401 response. */
  public static final String LOGIN_ADVICE =
      "Put your token into FLOTILLA_TOKEN, or name its file with --token-file.";

  public static final byte[] EMPTY_BODY = {};
  private static final Map<String, String> JSON_HEADERS =
      Map.of("Content-Type", "application/json");

  /** The header that names the serving Raft group, and identifies a response as a balancer's. */
  private static final String GROUP_HEADER = "X-Flotilla-Group";

  private volatile URI server;
  private volatile boolean hasResponded;
  private @Nullable Supplier<URI> failover;
  private final Duration timeout;
  private final @Nullable SSLContext tls;
  private final @Nullable String token;

  public HttpApi(URI server, Duration timeout) {
    this(server, timeout, null, null);
  }

  public HttpApi(URI server, Duration timeout, @Nullable SSLContext tls) {
    this(server, timeout, tls, null);
  }

  /** A null {@code tls} trusts the system's CAs, and a null {@code token} sends none. */
  public HttpApi(URI server, Duration timeout, @Nullable SSLContext tls, @Nullable String token) {
    this.token = token;
    this.server = server;
    this.timeout = timeout;
    this.tls = tls;
  }

  /** Returns a client for the same server whose timeout is at most {@code limit}. */
  public HttpApi withMaxTimeout(Duration limit) {
    return new HttpApi(server, limit.compareTo(timeout) < 0 ? limit : timeout, tls, token);
  }

  /**
   * A response with any status. The strings are empty if their header is absent.
   *
   * @param revision the key's revision after the call
   * @param expiresIn the key's remaining TTL
   * @param changeRevision for a read, a revision that also covers changes of the key's TTL
   */
  public record Response(
      int status,
      byte[] body,
      String revision,
      String group,
      String expiresIn,
      String changeRevision) {
    /** Returns the body as a JSON object, or an empty object if the body is not one. */
    public ObjectNode document() {
      return Json.parseObject(body).orElseGet(Json.MAPPER::createObjectNode);
    }

    public String detail() {
      return document().path("detail").asString("the answer was HTTP " + status);
    }

    /** Returns whether this is a balancer's "key not found", and not some other 404. */
    public boolean isAbsent() {
      return status == 404
          && isApiError()
          && document().path("code").asString("").equals("NOT_FOUND");
    }

    /** Returns whether a read found a Redis collection, with its revision and expiry. */
    public boolean isCollection() {
      return document().path("code").asString("").equals("WRONG_TYPE") && !revision.isEmpty();
    }

    /** Returns whether this is an error response that a balancer produced. */
    boolean isApiError() {
      return status >= 400 && (!group.isEmpty() || document().has("outcome"));
    }

    /** Returns this response, or throws {@link CommandFailure} with the key, which may be empty. */
    public Response orFail(String key) {
      if (status / 100 != 2) {
        throw failure(key, this);
      }
      return this;
    }
  }

  /** Enables failover to another balancer. Only reads and unsent requests are retried. */
  HttpApi withFailover(Supplier<URI> findLiveBalancer) {
    failover = findLiveBalancer;
    return this;
  }

  /**
   * Searches for a live balancer, and returns whether the server changed. Does nothing before the
   * first response, because the current balancer has only just been selected.
   */
  private boolean failOver() {
    URI failed = server;
    server = failover == null || !hasResponded ? failed : failover.get();
    return !server.equals(failed);
  }

  /** Returns the URL path of a key, with parameters as in {@link #query}. */
  public static String keyPath(String key, @Nullable Object... parameters) {
    if (key.isEmpty()) {
      throw CommandFailure.usage("The key is empty.", "");
    }
    // A path segment of dots alone would be removed when the path is normalised.
    return "/v1/kv/" + encode(key).replace("+", "%20").replace(".", "%2E") + query(parameters);
  }

  /** Builds a query string from alternating names and values, omitting null or empty values. */
  public static String query(@Nullable Object... parameters) {
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    for (int i = 0; i < parameters.length; i += 2) {
      String value = Objects.toString(parameters[i + 1], "");
      if (!value.isEmpty()) {
        query.add(parameters[i] + "=" + encode(value));
      }
    }
    return query.toString();
  }

  /** Reads a key, or throws a {@link CommandFailure} with exit code 3 if it is absent. */
  public Response read(String key) {
    return send("GET", keyPath(key)).orFail(key);
  }

  public Response write(String key, byte[] value) {
    return send("PUT", keyPath(key), Map.of(), value).orFail(key);
  }

  /** Fetches the JSON document at a path such as {@code /api/status}. */
  public JsonNode get(String path) {
    return Json.parseObject(send("GET", path).orFail("").body())
        .orElseThrow(() ->
            CommandFailure.failed(
                server + " sent an unexpected response.", "Is it a balancer? See --cluster."));
  }

  /**
   * Fetches a response in JSON Lines format. Passes on each line that has the field {@code
   * progress}, and returns the first line without it.
   */
  public JsonNode getWithProgress(String path, Consumer<JsonNode> progress) {
    try {
      HttpURLConnection connection = request("GET", path, Map.of(), EMPTY_BODY);
      int status = connection.getResponseCode();
      if (status != 200 || connection.getHeaderField(GROUP_HEADER) == null) {
        throw status < 400 ? notABalancer(status) : failure("", response(connection));
      }
      try (JsonParser lines = Json.MAPPER.createParser(connection.getInputStream())) {
        while (lines.nextToken() == JsonToken.START_OBJECT) {
          ObjectNode line = lines.readValueAsTree();
          if (line.get("error") instanceof ObjectNode error) {
            byte[] problem = utf8(error.toString());
            throw failure(
                "", new Response(error.path("status").asInt(500), problem, "", "", "", ""));
          }
          if (!line.has("progress")) {
            return line;
          }
          progress.accept(line);
        }
      } catch (JacksonException e) {
        throw e.getCause() instanceof IOException io ? io : new IOException("it is not JSON", e);
      }
      throw new IOException("the answer was cut off");
    } catch (IOException e) {
      throw ioFailure(/* isRead= */ true, e);
    }
  }

  public Response post(String path, Map<String, ? extends @Nullable Object> body) {
    return send("POST", path, JSON_HEADERS, utf8(Json.text(body)));
  }

  public Response put(String path, Map<String, ? extends @Nullable Object> body) {
    return send("PUT", path, JSON_HEADERS, utf8(Json.text(body)));
  }

  public Response send(String method, String path) {
    return send(method, path, Map.of(), EMPTY_BODY);
  }

  /**
   * Sends a request, and throws a {@link CommandFailure} if there is no response, or if a result
   * did not come from a balancer.
   */
  public Response send(String method, String path, Map<String, String> headers, byte[] body) {
    Response response = exchange(method, path, headers, body);
    int status = response.status();
    // 404 and 412 become the exit codes "not found" and "compare failed". Verify that they, like a
    // success, come from a balancer and not from some other server.
    if (status == 404 && !response.isApiError()) {
      throw failure("", response);
    }
    if (status == 412 ? !response.isApiError() : status < 400 && response.group().isEmpty()) {
      throw notABalancer(status);
    }
    return response;
  }

  /** Posts to a node, skipping the check that the response comes from a balancer. */
  public Response postToNode(String path) {
    return exchange("POST", path, JSON_HEADERS, utf8("{}"));
  }

  private CommandFailure notABalancer(int status) {
    return CommandFailure.failed(
        "%s is not a Flotilla balancer: its answer (HTTP %d) is not one that a balancer gives."
            .formatted(server, status),
        "Check the URL of --cluster. A proxy must pass on the header " + GROUP_HEADER + ".");
  }

  private Response exchange(String method, String path, Map<String, String> headers, byte[] body) {
    boolean isRead = method.equals("GET");
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        Response response = response(request(method, path, headers, body));
        hasResponded = true;
        return response;
      } catch (IOException e) {
        if (!(isFirst && isRead && failOver())) {
          throw ioFailure(isRead, e);
        }
      }
    }
  }

  /**
   * Sends a batch and passes on its results in order as they arrive, so that only one is in memory.
   *
   * @param document the body of {@code POST /v1/kv:batch}
   * @return why the balancer refused the whole batch, without any effect; empty when it was
   *     executed
   */
  public Optional<ObjectNode> batch(String document, Consumer<ObjectNode> results) {
    try {
      HttpURLConnection connection = request("POST", "/v1/kv:batch", JSON_HEADERS, utf8(document));
      int status = connection.getResponseCode();
      if (status == 200) {
        hasResponded = true;
        readResults(connection.getInputStream(), results);
        return Optional.empty();
      }
      Response response = response(connection);
      if (status < 400 || ((status == 400 || status == 412) && !response.isApiError())) {
        throw notABalancer(status);
      }
      if (status != 400 && status != 413) {
        throw failure("", response);
      }
      ObjectNode refusal = Json.MAPPER.createObjectNode().put("status", status);
      refusal.put("outcome", "not_applied").put("code", "").put("detail", "HTTP " + status);
      refusal.setAll(response.document());
      return Optional.of(refusal.put("status", status));
    } catch (IOException e) {
      throw ioFailure(/* isRead= */ false, e);
    }
  }

  /**
   * Sends a transaction, given as the body of {@code POST /v1/kv:txn}.
   *
   * @param id the idempotency key that makes resending safe, or null if there is none
   * @throws CommandFailure if the request cannot be sent, or its outcome is unknown
   */
  public Response transaction(String document, @Nullable String id) {
    Map<String, String> headers = new HashMap<>(JSON_HEADERS);
    if (id != null) {
      headers.putAll(Map.of("X-Client-Id", id, "X-Request-Seq", "1"));
    }
    CommandFailure unknownOutcome;
    try {
      Response response = send("POST", "/v1/kv:txn", headers, utf8(document));
      if (response.status() < 500
          || response.document().path("outcome").asString("").equals("not_applied")) {
        return response;
      }
      unknownOutcome = failure("", response);
    } catch (NoResponse e) {
      unknownOutcome = e;
    }
    throw new CommandFailure(
        unknownOutcome.exitCode(),
        unknownOutcome.text(),
        id == null
            ? "Its writes may still arrive, so a repeat may apply them twice. A transaction that"
                + " has an --id from the start is safe to repeat."
            : "Repeat it unchanged, with the same --id: it takes effect once.",
        unknownOutcome);
  }

  /** Signals that the request may have been sent, but no response was received. */
  private static final class NoResponse extends CommandFailure {
    private static final long serialVersionUID = 1;

    NoResponse(int exitCode, String message, String advice, IOException cause) {
      super(exitCode, message, advice, cause);
    }
  }

  /** Reads {@code {"results":[...]}} and closes the stream. */
  private void readResults(InputStream body, Consumer<ObjectNode> results) throws IOException {
    try (JsonParser parser = Json.MAPPER.createParser(body)) {
      if (!beginsResults(parser)) {
        throw notABalancer(200);
      }
      while (parser.nextToken() == JsonToken.START_OBJECT) {
        ObjectNode result = parser.readValueAsTree();
        if (!result.has("outcome")) {
          throw notABalancer(200);
        }
        results.accept(result);
      }
    } catch (JacksonException e) {
      throw e.getCause() instanceof IOException io ? io : new IOException("it is not JSON", e);
    }
  }

  private static boolean beginsResults(JsonParser parser) {
    try {
      return parser.nextToken() == JsonToken.START_OBJECT
          && "results".equals(parser.nextName())
          && parser.nextToken() == JsonToken.START_ARRAY;
    } catch (StreamReadException e) {
      if (e instanceof UnexpectedEndOfInputException) {
        throw e;
      }
      return false;
    }
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private HttpURLConnection request(
      String method, String path, Map<String, String> headers, byte[] body) throws IOException {
    try {
      return requestOnce(method, path, headers, body);
    } catch (CommandFailure unsent) {
      if (!failOver()) {
        throw unsent;
      }
      return requestOnce(method, path, headers, body);
    }
  }

  private HttpURLConnection requestOnce(
      String method, String path, Map<String, String> headers, byte[] body) throws IOException {
    boolean isRead = method.equals("GET");
    HttpURLConnection connection =
        (HttpURLConnection) URI.create(server + path).toURL().openConnection();
    connection.setRequestMethod(method);
    connection.setInstanceFollowRedirects(false);
    connection.setRequestProperty("Content-Type", "application/octet-stream");
    headers.forEach(connection::setRequestProperty);
    if (token != null) {
      connection.setRequestProperty("Authorization", "Bearer " + token);
    }
    if (!isRead) {
      // Without a fixed length the JDK would repeat a request when the connection breaks.
      connection.setDoOutput(true);
      connection.setFixedLengthStreamingMode(body.length);
    }
    connect(connection);
    if (!isRead) {
      try (OutputStream out = connection.getOutputStream()) {
        out.write(body);
      }
    }
    return connection;
  }

  private static Response response(HttpURLConnection connection) throws IOException {
    int status = connection.getResponseCode();
    try (InputStream in =
        status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
      byte[] body = in == null ? EMPTY_BODY : in.readNBytes(MAX_BODY_BYTES + 1);
      if (body.length > MAX_BODY_BYTES) {
        throw new IOException("the answer is longer than any of a balancer");
      }
      if (in != null && body.length < connection.getContentLengthLong()) {
        throw new IOException("the answer was cut off");
      }
      return new Response(
          status,
          body,
          Objects.toString(connection.getHeaderField("ETag"), "").replace("\"", ""),
          Objects.toString(connection.getHeaderField(GROUP_HEADER), ""),
          Objects.toString(connection.getHeaderField("X-Flotilla-Expires-In"), ""),
          Objects.toString(connection.getHeaderField("X-Flotilla-Change-Revision"), ""));
    }
  }

  /** Opens the connection. A {@link CommandFailure} here means that nothing was sent. */
  private void connect(HttpURLConnection connection) {
    int millis = Math.toIntExact(Math.max(1, timeout.toMillis()));
    connection.setConnectTimeout(millis);
    connection.setReadTimeout(millis);
    if (tls != null && connection instanceof HttpsURLConnection https) {
      https.setSSLSocketFactory(tls.getSocketFactory());
    }
    try {
      connection.connect();
    } catch (IOException e) {
      throw ConnectErrors.of(server, e);
    }
  }

  /** Converts an I/O error. Unless the request is a read, its outcome is unknown. */
  private CommandFailure ioFailure(boolean isRead, IOException e) {
    if (e instanceof SocketTimeoutException) {
      return new NoResponse(
          ExitCode.NO_QUORUM,
          "No answer within %d ms%s"
              .formatted(timeout.toMillis(), isRead ? "." : "; whether it took effect is unknown."),
          "See flotilla status; a longer --timeout may help.",
          e);
    }
    return new NoResponse(
        ExitCode.FAILED,
        "The connection to %s broke%s: %s"
            .formatted(server, isRead ? "" : "; whether it took effect is unknown", e.getMessage()),
        isRead ? "Try again." : "Read the key to find out, then try again.",
        e);
  }

  /** Converts an error response to a message and an exit code. */
  private static CommandFailure failure(String key, Response response) {
    int status = response.status();
    if (status == 404 && (key.isEmpty() || !response.isAbsent())) {
      return CommandFailure.failed(
          "The server does not know this request (HTTP 404).",
          "Is it a balancer of this version? See --cluster.");
    }
    JsonNode problem = response.document();
    String text = problemText(problem, status);
    return switch (status) {
      case 404 -> CommandFailure.notFound("There is no key " + OneLine.printable(key) + ".", "");
      case 412 ->
          new CommandFailure(
              ExitCode.COMPARE_FAILED,
              problem.path("code").asString("").equals("OUT_OF_BOUNDS")
                  ? text
                  : "The condition does not hold; "
                      + OneLine.printable(key)
                      + " was left as it is.",
              "Read it again for its current revision: flotilla get -o json "
                  + ShellWords.operand(key));
      case 503, 504 ->
          CommandFailure.noQuorum(
              text, "See flotilla status: the key's group may have too few nodes running.");
      case 401 -> CommandFailure.failed(text, LOGIN_ADVICE);
      case 429 -> CommandFailure.failed(text, "The cluster is overloaded; try again in a moment.");
      case 507 -> CommandFailure.failed(text, "See flotilla quota.");
      default -> CommandFailure.failed(text, "");
    };
  }

  /** Formats an error's detail, its code unless common, and whether the request took effect. */
  public static String problemText(JsonNode problem, int status) {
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
