package dev.flotilla.launcher.connect;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.json.Json;
import dev.flotilla.text.OneLine;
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
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.exc.UnexpectedEndOfInputException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Sends requests to the HTTP API of a balancer or a node. It never repeats a write: the user learns
 * the outcome and decides whether that is safe.
 *
 * <p>Commands for single keys, scans and batches use it instead of {@link
 * dev.flotilla.client.FlotillaClient}, which takes longer to start.
 *
 * <p>It uses {@link HttpURLConnection}, because most commands send one request: {@link
 * java.net.http.HttpClient} takes longer to start than all the rest of such a command.
 */
public final class HttpApi {
  /** Larger than any balancer response. Guards against endless output from a wrong server. */
  private static final int MAX_ANSWER_BYTES = 32 << 20;

  /** Advice after an answer of 401. */
  public static final String LOG_IN =
      "Put your token into FLOTILLA_TOKEN, or name its file with --token-file.";

  public static final byte[] EMPTY_BODY = {};
  private static final Map<String, String> JSON = Map.of("Content-Type", "application/json");

  /** Every answer of a balancer has this header. */
  private static final String GROUP = "X-Flotilla-Group";

  private static final String KEYS = "/v1/kv";

  private volatile URI server;
  private volatile boolean hasAnswered;
  private @Nullable Supplier<URI> failover;
  private final Duration timeout;
  private final @Nullable SSLContext tls;
  private final @Nullable String token;

  public HttpApi(URI server, Duration timeout) {
    this(server, timeout, null, null);
  }

  /** A client without a token. */
  public HttpApi(URI server, Duration timeout, @Nullable SSLContext tls) {
    this(server, timeout, tls, null);
  }

  /**
   * @param tls null = the system's certificate authorities are trusted
   * @param token to log in with; null = none
   */
  public HttpApi(URI server, Duration timeout, @Nullable SSLContext tls, @Nullable String token) {
    this.token = token;
    this.server = server;
    this.timeout = timeout;
    this.tls = tls;
  }

  /** The same client, which waits no longer than this. */
  public HttpApi within(Duration limit) {
    return new HttpApi(server, limit.compareTo(timeout) < 0 ? limit : timeout, tls, token);
  }

  /**
   * A response with any status.
   *
   * @param revision of the key after the call; empty when the response has none
   * @param expiresIn the time that the key has left; empty when the response has none
   * @param changeRevision of a key that was read; otherwise empty
   */
  public record Response(
      int status,
      byte[] body,
      String revision,
      String group,
      String expiresIn,
      String changeRevision) {
    /** The body as JSON; an empty object when it is something else. */
    public ObjectNode document() {
      return Json.parseObject(body).orElseGet(Json.MAPPER::createObjectNode);
    }

    public String detail() {
      return document().path("detail").asString("the answer was HTTP " + status);
    }

    /** Whether a balancer says that the key is absent. Other servers answer 404 too. */
    public boolean isAbsent() {
      return status == 404
          && isProblem()
          && document().path("code").asString("").equals("NOT_FOUND");
    }

    /** Whether a read has found a Redis collection, and tells its revision and expiry. */
    public boolean isCollection() {
      return document().path("code").asString("").equals("WRONG_TYPE") && !revision.isEmpty();
    }

    /** Whether it is an error that a balancer has written. */
    boolean isProblem() {
      return status >= 400 && (!group.isEmpty() || document().has("outcome"));
    }

    /**
     * @param key named in messages; empty when the request has none
     * @throws CommandFailure unless the request succeeded
     */
    public Response orFail(String key) {
      if (status / 100 != 2) {
        throw failure(key, this);
      }
      return this;
    }
  }

  /**
   * Lets a long command go on at another balancer. Only reads and unsent requests are repeated
   * there.
   */
  HttpApi withFailover(Supplier<URI> findLiveBalancer) {
    failover = findLiveBalancer;
    return this;
  }

  /**
   * The first request follows a search for a live balancer, so its failure starts no second one.
   */
  private boolean failOver() {
    URI failed = server;
    server = failover == null || !hasAnswered ? failed : failover.get();
    return !server.equals(failed);
  }

  /** The path of a key, with parameters as in {@link #query}. */
  public static String keyPath(String key, @Nullable Object... parameters) {
    if (key.isEmpty()) {
      throw CommandFailure.usage("The key is empty.", "");
    }
    // A path segment of dots alone would be removed when the path is normalised.
    return "/v1/kv/" + encode(key).replace("+", "%20").replace(".", "%2E") + query(parameters);
  }

  /**
   * @param parameters alternating names and values; those with a null or empty value are left out
   */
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

  /**
   * @throws CommandFailure with exit code 3 when the key is absent
   */
  public Response read(String key) {
    return send("GET", keyPath(key)).orFail(key);
  }

  public Response write(String key, byte[] value) {
    return send("PUT", keyPath(key), Map.of(), value).orFail(key);
  }

  /** The document at a path such as {@code /api/status}. */
  public JsonNode get(String path) {
    return Json.parseObject(send("GET", path).orFail("").body())
        .orElseThrow(() ->
            CommandFailure.failed(
                server + " sent an unexpected response.", "Is it a balancer? See --cluster."));
  }

  /**
   * Reads a response of one document a line.
   *
   * @param progress gets each line that has the field {@code progress}
   * @return the first other line
   */
  public JsonNode getWithProgress(String path, Consumer<JsonNode> progress) {
    try {
      HttpURLConnection connection = request("GET", path, Map.of(), EMPTY_BODY);
      int status = connection.getResponseCode();
      if (status != 200 || connection.getHeaderField(GROUP) == null) {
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
      throw ioFailure(true, e);
    }
  }

  public Response post(String path, Map<String, ? extends @Nullable Object> body) {
    return send("POST", path, JSON, utf8(Json.text(body)));
  }

  public Response put(String path, Map<String, ? extends @Nullable Object> body) {
    return send("PUT", path, JSON, utf8(Json.text(body)));
  }

  public Response send(String method, String path) {
    return send(method, path, Map.of(), EMPTY_BODY);
  }

  /**
   * @throws CommandFailure when there is no response, or a result that is not a balancer's
   */
  public Response send(String method, String path, Map<String, String> headers, byte[] body) {
    Response response = exchange(method, path, headers, body);
    int status = response.status();
    // 404 and 412 are results too: they have exit codes of their own.
    if (status == 404 && !response.isProblem()) {
      throw failure("", response);
    }
    if (status == 412 ? !response.isProblem() : status < 400 && !isFromBalancer(path, response)) {
      throw notABalancer(status);
    }
    return response;
  }

  /** Posts to a node, whose answers do not have the header of a balancer's. */
  public Response postToNode(String path) {
    return exchange("POST", path, JSON, utf8("{}"));
  }

  /** Balancers of version 0.1 send their header only for single keys and with errors. */
  private boolean isFromBalancer(String path, Response response) {
    if (!response.group().isEmpty()) {
      return true;
    }
    if (path.startsWith(KEYS)) {
      return path.startsWith(KEYS + "?") && response.document().path("keys").isArray();
    }
    return !exchange("GET", "/v1/identify", Map.of(), EMPTY_BODY).group().isEmpty();
  }

  private CommandFailure notABalancer(int status) {
    return CommandFailure.failed(
        "%s is not a Flotilla balancer: its answer (HTTP %d) is not one that a balancer gives."
            .formatted(server, status),
        "Check the URL of --cluster. A proxy must pass on the header " + GROUP + ".");
  }

  private Response exchange(String method, String path, Map<String, String> headers, byte[] body) {
    boolean reads = method.equals("GET");
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        Response response = response(request(method, path, headers, body));
        hasAnswered = true;
        return response;
      } catch (IOException e) {
        if (!(isFirst && reads && failOver())) {
          throw ioFailure(reads, e);
        }
      }
    }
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
  public Optional<ObjectNode> batch(String document, Consumer<ObjectNode> results) {
    try {
      HttpURLConnection connection = request("POST", "/v1/kv:batch", JSON, utf8(document));
      int status = connection.getResponseCode();
      if (status == 200) {
        hasAnswered = true;
        readResults(connection.getInputStream(), results);
        return Optional.empty();
      }
      Response response = response(connection);
      if (status < 400 || ((status == 400 || status == 412) && !response.isProblem())) {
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
      throw ioFailure(false, e);
    }
  }

  /**
   * @param document the body of {@code POST /v1/kv:txn}
   * @param id under which it takes effect once, however often it is sent; null = none
   * @throws CommandFailure also for a response that leaves the outcome open
   */
  public Response transaction(String document, @Nullable String id) {
    Map<String, String> headers = new HashMap<>(JSON);
    if (id != null) {
      headers.putAll(Map.of("X-Client-Id", id, "X-Request-Seq", "1"));
    }
    CommandFailure open;
    try {
      Response response = send("POST", "/v1/kv:txn", headers, utf8(document));
      if (response.status() < 500
          || response.document().path("outcome").asString("").equals("not_applied")) {
        return response;
      }
      open = failure("", response);
    } catch (NoAnswer e) {
      open = e;
    }
    throw new CommandFailure(
        open.exitCode(),
        open.text(),
        id == null
            ? "Its writes may still arrive, so a repeat may apply them twice. A transaction that"
                + " has an --id from the start is safe to repeat."
            : "Repeat it unchanged, with the same --id: it takes effect once.",
        open);
  }

  /** The request may have been sent, and its response is missing. */
  private static final class NoAnswer extends CommandFailure {
    private static final long serialVersionUID = 1;

    NoAnswer(int exitCode, String message, String advice, IOException cause) {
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
    boolean reads = method.equals("GET");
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
    return connection;
  }

  private static Response response(HttpURLConnection connection) throws IOException {
    int status = connection.getResponseCode();
    try (InputStream in =
        status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
      byte[] body = in == null ? EMPTY_BODY : in.readNBytes(MAX_ANSWER_BYTES + 1);
      if (body.length > MAX_ANSWER_BYTES) {
        throw new IOException("the answer is longer than any of a balancer");
      }
      if (in != null && body.length < connection.getContentLengthLong()) {
        throw new IOException("the answer was cut off");
      }
      return new Response(
          status,
          body,
          Objects.toString(connection.getHeaderField("ETag"), "").replace("\"", ""),
          Objects.toString(connection.getHeaderField(GROUP), ""),
          Objects.toString(connection.getHeaderField("X-Flotilla-Expires-In"), ""),
          Objects.toString(connection.getHeaderField("X-Flotilla-Change-Revision"), ""));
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
      return new NoAnswer(
          ExitCode.NO_QUORUM,
          "No answer within %d ms%s"
              .formatted(timeout.toMillis(), reads ? "." : "; whether it took effect is unknown."),
          "See flotilla status; a longer --timeout may help.",
          e);
    }
    return new NoAnswer(
        ExitCode.FAILED,
        "The connection to %s broke%s: %s"
            .formatted(server, reads ? "" : "; whether it took effect is unknown", e.getMessage()),
        reads ? "Try again." : "Read the key to find out, then try again.",
        e);
  }

  /** Converts a problem document to a message and an exit code. */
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
      case 404 -> CommandFailure.notFound("There is no key " + key + ".", "");
      case 412 ->
          new CommandFailure(
              ExitCode.COMPARE_FAILED,
              problem.path("code").asString("").equals("OUT_OF_BOUNDS")
                  ? text
                  : "The condition does not hold; " + key + " was left as it is.",
              "Read it again for its current revision: flotilla get -o json " + key);
      case 503, 504 ->
          CommandFailure.noQuorum(
              text, "See flotilla status: the key's group may have too few nodes running.");
      case 401 -> CommandFailure.failed(text, LOG_IN);
      case 429 -> CommandFailure.failed(text, "The cluster is overloaded; try again in a moment.");
      case 507 -> CommandFailure.failed(text, "See flotilla quota.");
      default -> CommandFailure.failed(text, "");
    };
  }

  /**
   * The error's detail, its code unless that is a common one, and whether the request took effect.
   */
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
