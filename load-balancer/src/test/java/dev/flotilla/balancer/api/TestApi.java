package dev.flotilla.balancer.api;

import dev.flotilla.balancer.RequestMetrics;
import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.balancer.http.HttpOptions;
import dev.flotilla.balancer.http.WebServer;
import dev.flotilla.balancer.operator.OperatorServices;
import dev.flotilla.balancer.watch.FixedLayout;
import dev.flotilla.balancer.watch.KeyFeeds;
import dev.flotilla.balancer.web.BalancerWeb;
import dev.flotilla.balancer.web.WebServices;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.net.Network;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** The real HTTP API on a free port, backed by a fake database. */
final class TestApi implements AutoCloseable {
  static final AdmissionLimits LIMITS =
      new AdmissionLimits(4_096, 1 << 20, MemoryPlan.forHeap(256 << 20), Duration.ofSeconds(5));

  private static final Duration DRAIN = Duration.ofSeconds(2);
  private static final Network NETWORK = new Network(1);

  final FakeKv kv;
  final AdmissionControl gate;
  final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  final BalancerWeb web;
  final WebServer server;
  final FakeOperator operator;
  final List<String> audit = new CopyOnWriteArrayList<>();
  private final HttpClient client = HttpClient.newHttpClient();

  TestApi(FakeKv kv, AdmissionLimits limits) {
    this(kv, limits, true);
  }

  /** Creates an API with fault injection disabled. */
  static TestApi withoutChaos(FakeKv kv) {
    return new TestApi(kv, LIMITS, false);
  }

  /** Creates an API that requires authentication. */
  static TestApi guarded(FakeKv kv, AccessSource access) {
    return guarded(kv, new AccessControl(access, null));
  }

  static TestApi guarded(FakeKv kv, AccessControl access) {
    return new TestApi(kv, LIMITS, true, access, DRAIN);
  }

  /** Creates an API that waits this long for in-flight requests when it closes. */
  static TestApi draining(FakeKv kv, Duration drain) {
    return new TestApi(kv, LIMITS, true, open(), drain);
  }

  private TestApi(FakeKv kv, AdmissionLimits limits, boolean chaos) {
    this(kv, limits, chaos, open(), DRAIN);
  }

  private TestApi(
      FakeKv kv, AdmissionLimits limits, boolean chaos, AccessControl access, Duration drain) {
    this.kv = kv;
    this.operator = new FakeOperator(kv);
    new RequestMetrics(registry, Map.of(1, "g1", 2, "g2", 3, "g3"));
    gate =
        new AdmissionControl(
            kv,
            limits,
            TestGates.queue(),
            access,
            new AuditTrail(AuditTrail.Options.DEFAULT, audit::add, registry),
            registry);
    gate.recorder().addListener(operator.lone.load);
    OperatorServices services = chaos ? operator.services() : operator.servicesWithoutChaos();
    web =
        new BalancerWeb(
            new WebServices(kv, gate, feeds(kv), services, registry), Thread::startVirtualThread);
    HttpOptions options = HttpOptions.of("127.0.0.1", 0, drain);
    try {
      server = WebServer.start(options, web.routes(), web, gate, NETWORK, registry);
    } catch (IOException e) {
      throw new AssertionError("no free port", e);
    }
  }

  private static AccessControl open() {
    return new AccessControl(AccessSource.OPEN, null);
  }

  /** Waits until Spring serves all that is not a direct route. */
  TestApi started() {
    web.start().join();
    return this;
  }

  /** Feeds of groups that never answer. */
  static KeyFeeds feeds(FakeKv kv) {
    return new KeyFeeds(
        (request, options) -> new CompletableFuture<>(),
        new FixedLayout(kv.layout()),
        new RouterEnvironment(System::nanoTime, (delay, task) -> () -> {}, new Random(1)),
        NETWORK.nextLoop(),
        new MemoryPool(MemoryPlan.SMALLEST));
  }

  HttpResponse<String> form(String key, String request) {
    return formBody(
        "key="
            + URLEncoder.encode(key, StandardCharsets.UTF_8)
            + "&request="
            + URLEncoder.encode(request, StandardCharsets.UTF_8));
  }

  HttpResponse<String> formBody(String body, String... headers) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri("/request"))
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(BodyPublishers.ofString(body));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return send(request);
  }

  HttpResponse<String> call(String method, String path, String body, String... headers) {
    return send(request(method, path, body.getBytes(StandardCharsets.UTF_8), headers));
  }

  HttpResponse<byte[]> callBytes(String method, String path, byte[] body, String... headers) {
    try {
      return client.send(request(method, path, body, headers).build(), BodyHandlers.ofByteArray());
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private HttpRequest.Builder request(String method, String path, byte[] body, String... headers) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri(path))
            .method(
                method,
                body.length == 0 && !method.equals("PUT") && !method.equals("POST")
                    ? BodyPublishers.noBody()
                    : BodyPublishers.ofByteArray(body));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return request;
  }

  private HttpResponse<String> send(HttpRequest.Builder request) {
    try {
      return client.send(request.timeout(Duration.ofMinutes(2)).build(), BodyHandlers.ofString());
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Sends these very bytes and reads to the end of the connection. */
  String raw(String bytes) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      socket.setSoTimeout(10_000);
      socket.getOutputStream().write(bytes.getBytes(StandardCharsets.ISO_8859_1));
      InputStream in = socket.getInputStream();
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  URI uri(String path) {
    return URI.create("http://127.0.0.1:" + server.port() + path);
  }

  @Override
  public void close() {
    client.close();
    operator.close();
    server.close();
    web.close();
  }
}
