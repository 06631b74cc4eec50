package dev.flotilla.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A mock S3 bucket and STS endpoint on loopback that reproduces the differences between real
 * providers. Signatures are not verified; the tests with SeaweedFS cover them.
 */
@NullMarked
public final class MockS3 implements AutoCloseable {
  public static final String BUCKET = "acme";
  public static final String ROLE_KEY = "ASIAROLE";

  /** An error response. */
  public record Answer(int status, String code, String message) {
    /** The connection is closed without an answer. */
    public static final Answer RESET = new Answer(0, "", "");

    /** The connection is closed after a put has taken effect, or within the body of a get. */
    public static final Answer CUT_OFF = new Answer(1, "", "");

    public static final Answer DENIED = new Answer(403, "AccessDenied", "Access Denied");
    public static final Answer INTERNAL = new Answer(500, "InternalError", "Please try again.");
    public static final Answer NO_SUCH_KEY = new Answer(404, "NoSuchKey", "No such key.");
  }

  /** How a service throttles, refuses to change a protected object, and deletes an absent one. */
  public enum Service {
    AMAZON(new Answer(503, "SlowDown", "Please reduce your request rate."), Answer.DENIED, 204),
    R2(
        new Answer(429, "TooManyRequests", "Reduce your rate for the same object."),
        new Answer(409, "ObjectLockedByBucketPolicy", "The object is locked by the policy."),
        204),
    GCS(
        new Answer(429, "SlowDown", "The object exceeded the rate limit for mutations."),
        new Answer(403, "RetentionPolicyNotMet", "The object is subject to a retention policy."),
        404),
    B2(new Answer(503, "ServiceUnavailable", "no tomes available"), Answer.DENIED, 204),
    MINIO(
        new Answer(503, "XMinioServerNotInitialized", "Server not initialized."),
        new Answer(400, "InvalidRequest", "Object is WORM protected and cannot be overwritten"),
        204);

    public final Answer busy;
    public final Answer locked;
    private final int absentDelete;

    Service(Answer busy, Answer locked, int absentDelete) {
      this.busy = busy;
      this.locked = locked;
      this.absentDelete = absentDelete;
    }
  }

  public enum Mode {
    /** No object can be replaced or deleted. */
    WRITE_ONCE,
    /** Amazon's policy against overwriting: a put needs {@code If-None-Match}. */
    CONDITIONAL_PUTS,
    /** A put needs a checksum. */
    OBJECT_LOCK,
    /** The right to list is limited to a prefix, so an absent object is answered with 403. */
    HIDES_ABSENCE
  }

  /**
   * A received request. The {@code action} is PUT, GET, HEAD, DELETE, LIST or STS, and the {@code
   * key} is the object's key, the prefix of a listing, or the web identity token.
   */
  public record Request(String action, String key, Headers headers) {}

  /** Intercepts each request before it is served, and may block. */
  public interface Fault {
    /** Returns the error to inject, or null to serve the request. */
    @Nullable Answer answer(Request request) throws IOException, InterruptedException;
  }

  public final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();

  /** The storage class of each object that is not STANDARD. A put resets the class. */
  public final Map<String, String> classes = new ConcurrentHashMap<>();

  /** The archived objects that have been temporarily restored and can be read. */
  public final Set<String> thawed = ConcurrentHashMap.newKeySet();

  public final Set<Mode> modes = ConcurrentHashMap.newKeySet();
  public final List<Request> requests = new CopyOnWriteArrayList<>();
  public volatile Service service = Service.AMAZON;
  public volatile Fault fault = request -> null;
  public volatile int pageSize = 1_000;
  public volatile Duration roleLifetime = Duration.ofHours(1);

  private final HttpServer server;
  private final ExecutorService threads = Executors.newCachedThreadPool();

  public MockS3() throws IOException {
    this(HttpServer.create());
  }

  private MockS3(HttpServer server) throws IOException {
    this.server = server;
    server.bind(new InetSocketAddress("127.0.0.1", 0), 0);
    server.setExecutor(threads);
    server.createContext("/", this::handle);
    server.start();
  }

  /** Starts an HTTPS mock with the certificate in a PKCS 12 file whose password is {@code test}. */
  public static MockS3 withTls(Path keyStore) throws IOException, GeneralSecurityException {
    char[] password = "test".toCharArray();
    KeyStore store = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(keyStore)) {
      store.load(in, password);
    }
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(store, password);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    HttpsServer server = HttpsServer.create();
    server.setHttpsConfigurator(new HttpsConfigurator(context));
    return new MockS3(server);
  }

  public URI endpoint() {
    String scheme = server instanceof HttpsServer ? "https" : "http";
    return URI.create(scheme + "://127.0.0.1:" + server.getAddress().getPort());
  }

  /** The keys of the requests of one kind, in their order. */
  public List<String> keysOf(String action) {
    return requests.stream().filter(it -> it.action().equals(action)).map(Request::key).toList();
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      boolean sts = exchange.getRequestMethod().equals("POST");
      Map<String, String> query =
          fields(sts ? new String(body, UTF_8) : exchange.getRequestURI().getRawQuery());
      String[] path = exchange.getRequestURI().getPath().split("/", 3);
      Headers headers = exchange.getRequestHeaders();
      Request request;
      if (sts) {
        request = new Request("STS", query.getOrDefault("WebIdentityToken", ""), headers);
      } else if (path.length < 3 || path[2].isEmpty()) {
        request = new Request("LIST", query.getOrDefault("prefix", ""), headers);
      } else {
        request = new Request(exchange.getRequestMethod(), path[2], headers);
      }
      requests.add(request);
      Answer error = fault.answer(request);
      if (error == null && !sts && !path[1].equals(BUCKET)) {
        error = new Answer(404, "NoSuchBucket", "The specified bucket does not exist");
      }
      if (error == null) {
        error = serve(exchange, request, query, body);
      }
      if (error != null) {
        fail(exchange, request, error, body);
      }
    } catch (InterruptedException e) {
      // The mock is being closed.
    }
  }

  private static Map<String, String> fields(@Nullable String text) {
    Map<String, String> fields = new TreeMap<>();
    for (String field : text == null ? new String[0] : text.split("&", -1)) {
      String[] pair = field.split("=", 2);
      fields.put(pair[0], pair.length < 2 ? "" : URLDecoder.decode(pair[1], UTF_8));
    }
    return fields;
  }

  private void fail(HttpExchange exchange, Request request, Answer error, byte[] body)
      throws IOException {
    if (error.equals(Answer.CUT_OFF) && request.action().equals("PUT")) {
      objects.put(request.key(), body);
    } else if (error.equals(Answer.CUT_OFF)) {
      exchange.sendResponseHeaders(200, 100);
      exchange.getResponseBody().write(0);
      exchange.getResponseBody().flush();
    } else if (error.code().isEmpty() && !error.equals(Answer.RESET)) {
      exchange.getResponseHeaders().set("Content-Type", "text/html");
      send(exchange, error.status(), error.message().getBytes(UTF_8));
    } else if (!error.equals(Answer.RESET)) {
      String xml = tag("Error", tag("Code", error.code()) + tag("Message", error.message()));
      String whole = request.action().equals("STS") ? tag("ErrorResponse", xml) : xml;
      send(exchange, error.status(), whole.getBytes(UTF_8));
    }
  }

  private @Nullable Answer serve(
      HttpExchange exchange, Request request, Map<String, String> query, byte[] body)
      throws IOException {
    String key = request.key();
    byte[] stored = objects.get(key);
    boolean locked = stored != null && modes.contains(Mode.WRITE_ONCE);
    switch (request.action()) {
      case "STS" -> send(exchange, 200, role().getBytes(UTF_8));
      case "LIST" -> send(exchange, 200, list(request, query).getBytes(UTF_8));
      case "PUT" -> {
        Answer refusal = checkPut(request.headers(), body, stored != null);
        if (refusal != null || locked) {
          return refusal == null ? service.locked : refusal;
        }
        objects.put(key, body);
        classes.remove(key);
        send(exchange, 200, new byte[0]);
      }
      case "DELETE" -> {
        if (locked || (stored == null && service.absentDelete == 404)) {
          return locked ? service.locked : Answer.NO_SUCH_KEY;
        }
        objects.remove(key);
        send(exchange, 204, new byte[0]);
      }
      default -> {
        if (stored == null) {
          return modes.contains(Mode.HIDES_ABSENCE) ? Answer.DENIED : Answer.NO_SUCH_KEY;
        }
        String storageClass = classes.getOrDefault(key, "STANDARD");
        boolean archived = storageClass.matches("GLACIER|DEEP_ARCHIVE|INTELLIGENT_TIERING");
        if (archived && !thawed.contains(key) && request.action().equals("GET")) {
          return new Answer(403, "InvalidObjectState", "Not valid for the object's storage class");
        }
        exchange.getResponseHeaders().set("x-amz-storage-class", storageClass);
        if (storageClass.equals("INTELLIGENT_TIERING")) {
          exchange.getResponseHeaders().set("x-amz-archive-status", "ARCHIVE_ACCESS");
        }
        send(exchange, 200, stored);
      }
    }
    return null;
  }

  private @Nullable Answer checkPut(Headers headers, byte[] body, boolean exists) {
    String md5 = headers.getFirst("Content-MD5");
    if (md5 == null && modes.contains(Mode.OBJECT_LOCK)) {
      return new Answer(400, "InvalidRequest", "Content-MD5 OR x-amz-checksum- is required");
    }
    if (md5 != null && !md5.equals(md5(body))) {
      return new Answer(400, "BadDigest", "The Content-MD5 did not match what we received.");
    }
    if (headers.containsKey("If-None-Match")) {
      return exists ? new Answer(412, "PreconditionFailed", "A condition did not hold") : null;
    }
    return modes.contains(Mode.CONDITIONAL_PUTS) ? Answer.DENIED : null;
  }

  private static String md5(byte[] body) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(body));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private String list(Request request, Map<String, String> query) {
    String prefix = request.key();
    String after = query.getOrDefault("continuation-token", "");
    int room = Math.min(pageSize, Integer.parseInt(query.getOrDefault("max-keys", "1000")));
    boolean tellsThawed = request.headers().containsKey("x-amz-optional-object-attributes");
    StringBuilder xml = new StringBuilder(tag("Name", BUCKET));
    for (Map.Entry<String, byte[]> object : objects.tailMap(prefix).entrySet()) {
      String key = object.getKey();
      int slash = query.containsKey("delimiter") ? key.indexOf('/', prefix.length()) : -1;
      String name = slash < 0 ? key : key.substring(0, slash + 1);
      if (!key.startsWith(prefix) || name.compareTo(after) <= 0) {
        continue;
      }
      if (room-- == 0) {
        xml.append(tag("IsTruncated", "true")).append(tag("NextContinuationToken", after));
        break;
      }
      after = name;
      String details =
          tag("Key", key)
              + tag("Size", object.getValue().length)
              + tag("LastModified", "2020-01-01T00:00:00.000Z")
              + tag("StorageClass", classes.getOrDefault(key, "STANDARD"))
              + (tellsThawed && thawed.contains(key)
                  ? tag("RestoreStatus", tag("IsRestoreInProgress", false))
                  : "");
      xml.append(slash < 0 ? tag("Contents", details) : tag("CommonPrefixes", tag("Prefix", name)));
    }
    return tag("ListBucketResult", xml);
  }

  private String role() {
    String credentials =
        tag("AccessKeyId", ROLE_KEY)
            + tag("SecretAccessKey", "secret")
            + tag("SessionToken", "session")
            + tag("Expiration", Instant.now().plus(roleLifetime));
    return tag(
        "AssumeRoleWithWebIdentityResponse",
        tag("AssumeRoleWithWebIdentityResult", tag("Credentials", credentials)));
  }

  private static String tag(String name, Object content) {
    return "<" + name + ">" + content + "</" + name + ">";
  }

  private static void send(HttpExchange exchange, int status, byte[] body) throws IOException {
    boolean empty = body.length == 0 || exchange.getRequestMethod().equals("HEAD");
    // On a connection that stays open, the body would wait for a delayed acknowledgement.
    exchange.getResponseHeaders().set("Connection", "close");
    exchange.sendResponseHeaders(status, empty ? -1 : body.length);
    if (!empty) {
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
    server.stop(0);
  }
}
