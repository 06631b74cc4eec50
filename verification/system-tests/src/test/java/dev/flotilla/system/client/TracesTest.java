package dev.flotilla.system.client;

import static dev.flotilla.system.client.OtlpReceiver.hex;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.client.opentelemetry.OpenTelemetryTracer;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.spring.FlotillaAutoConfiguration;
import dev.flotilla.system.cluster.SmallCluster;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.context.Scope;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.autoconfigure.AutoConfiguredOpenTelemetrySdk;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;

/** A balancer and the Java client send spans to a receiver of OTLP. */
@Tag("slow")
@Timeout(180)
final class TracesTest {
  private static final String CALLER = "00f067aa0ba902b7";
  private static final String ENDPOINT = "otel.exporter.otlp.endpoint";
  private static final String SECRET = "secret";

  @TempDir private Path directory;
  private OtlpReceiver receiver;
  private SmallCluster cluster;
  private HttpApi http;

  @BeforeEach
  void listen() throws IOException {
    receiver = new OtlpReceiver();
  }

  @AfterEach
  void stop() {
    if (cluster != null) {
      cluster.close();
    }
    receiver.close();
  }

  /**
   * Starts the cluster. The OpenTelemetry SDK accepts system properties in place of environment
   * variables.
   */
  private void start(Map<String, String> settings) throws IOException {
    Map<String, String> all = new HashMap<>(settings);
    all.put("otel.bsp.schedule.delay", "10");
    all.put("otel.traces.exporter", "otlp"); // Selenium sets it to none for its JVM
    all.forEach(System::setProperty);
    try {
      cluster = new SmallCluster(directory);
    } finally {
      all.keySet().forEach(System::clearProperty);
    }
    http = new HttpApi(URI.create(cluster.balancer), GuardedCluster.TIMEOUT);
    // Waits until the balancer has its access rules. Before that, it rejects requests without
    // tracing them.
    try (FlotillaClient client =
        GuardedCluster.patient(cluster.balancer).throughBalancers().connect()) {
      client.put("ready", "");
      client.keyspace().put("ready", "");
    }
  }

  private static String trace(int number) {
    return "%032x".formatted(number);
  }

  private static String sampled(int trace) {
    return "00-" + trace(trace) + "-" + CALLER + "-01";
  }

  private int put(String traceparent) {
    Map<String, String> headers = Map.of("traceparent", traceparent, "tracestate", "shop=7");
    return http.send("PUT", "/v1/kv/" + SECRET, headers, SECRET.getBytes(StandardCharsets.UTF_8))
        .status();
  }

  private static Map<String, AnyValue> attributes(List<KeyValue> list) {
    return list.stream().collect(Collectors.toMap(KeyValue::getKey, KeyValue::getValue));
  }

  private static String text(Span span, String attribute) {
    return attributes(span.getAttributesList())
        .getOrDefault(attribute, AnyValue.getDefaultInstance())
        .getStringValue();
  }

  private static double partsMillis(Span span) {
    return span.getAttributesList().stream()
        .filter(attribute -> attribute.getKey().endsWith("_ms"))
        .mapToDouble(attribute -> attribute.getValue().getDoubleValue())
        .sum();
  }

  @Test
  void sampledRequestsOfHttpAndGrpcBecomeSpansOfTheirCallers() throws IOException {
    start(Map.of(ENDPOINT, receiver.httpUrl()));
    assertThat(put("00-" + trace(9) + "-" + CALLER + "-00")).isEqualTo(201);
    assertThat(List.of("nonsense", "00-" + trace(0) + "-" + CALLER + "-01", "x".repeat(2_000)))
        .allMatch(wrong -> put(wrong) == 200);
    http.write(SECRET, new byte[0]);

    put(sampled(1));
    http.send(
        "POST",
        "/v1/kv/" + SECRET + "?add=1",
        Map.of("traceparent", sampled(2)),
        HttpApi.EMPTY_BODY);
    putThroughGrpc(sampled(3), 1);
    putThroughGrpc(sampled(4), 100_000); // too large for the gRPC fast path

    Span put = receiver.await(trace(1), 1).getFirst();
    assertThat(put.getName()).isEqualTo("put");
    assertThat(put.getKind()).isEqualTo(Span.SpanKind.SPAN_KIND_SERVER);
    assertThat(put.getTraceState()).isEqualTo("shop=7");
    assertThat(attributes(put.getAttributesList()))
        .containsKey("flotilla.committing_ms")
        .doesNotContainKey("error.type");
    assertThat(partsMillis(put))
        .isCloseTo((put.getEndTimeUnixNano() - put.getStartTimeUnixNano()) / 1e6, within(0.001));
    assertThat(text(receiver.await(trace(2), 1).getFirst(), "error.type"))
        .isEqualTo("NOT_A_NUMBER");
    assertThat(text(receiver.await(trace(3), 1).getFirst(), "flotilla.protocol")).isEqualTo("etcd");
    assertThat(text(receiver.await(trace(4), 1).getFirst(), "flotilla.protocol")).isEqualTo("etcd");
    assertThat(receiver.spans())
        .hasSize(4)
        .allMatch(span -> hex(span.getParentSpanId()).equals(CALLER));
    assertThat(
            attributes(receiver.received.getFirst().getResource().getAttributesList())
                .get("service.name")
                .getStringValue())
        .isEqualTo("flotilla");
    assertThat(receiver.received.toString()).doesNotContain(SECRET);
  }

  private void putThroughGrpc(String traceparent, int bytes) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER), traceparent);
    ManagedChannel channel =
        ManagedChannelBuilder.forAddress("127.0.0.1", URI.create(cluster.etcd).getPort())
            .usePlaintext()
            .build();
    try {
      PutRequest.Builder put =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8(SECRET))
              .setValue(ByteString.copyFrom(new byte[bytes]));
      var _ =
          KVGrpc.newBlockingStub(channel)
              .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
              .put(put.build());
    } finally {
      channel.shutdownNow();
    }
  }

  private OpenTelemetrySdk application() {
    Map<String, String> settings =
        Map.of(
            ENDPOINT,
            receiver.httpUrl(),
            "otel.exporter.otlp.protocol",
            "http/protobuf",
            "otel.bsp.schedule.delay",
            "10",
            "otel.metrics.exporter",
            "none",
            "otel.logs.exporter",
            "none");
    return AutoConfiguredOpenTelemetrySdk.builder()
        .disableShutdownHook()
        .addPropertiesSupplier(() -> settings)
        .build()
        .getOpenTelemetrySdk();
  }

  /**
   * Runs the action in a new trace, and returns each child span as a path of names from the root.
   */
  private List<String> traced(OpenTelemetry application, int spans, Runnable action) {
    var root = application.getTracer("shop").spanBuilder("order").startSpan();
    try (Scope _ = root.makeCurrent()) {
      action.run();
    }
    root.end();
    Map<ByteString, Span> byId =
        receiver.await(root.getSpanContext().getTraceId(), spans + 1).stream()
            .collect(Collectors.toMap(Span::getSpanId, span -> span));
    return byId.values().stream()
        .filter(span -> !span.getParentSpanId().isEmpty())
        .map(span -> path(span, byId))
        .toList();
  }

  private static String path(Span span, Map<ByteString, Span> byId) {
    String own = span.getName() + (partsMillis(span) > 0 ? " with parts" : "");
    return span.getParentSpanId().isEmpty()
        ? own
        : path(byId.get(span.getParentSpanId()), byId) + " > " + own;
  }

  @ImportAutoConfiguration(FlotillaAutoConfiguration.class)
  static class Shop {}

  @Test
  void theJavaClientsSpansLieBetweenTheApplicationsAndTheBalancers() throws IOException {
    start(Map.of(ENDPOINT, receiver.grpcUrl(), "otel.exporter.otlp.protocol", "grpc"));
    try (OpenTelemetrySdk application = application();
        FlotillaClient client =
            GuardedCluster.patient(cluster.balancer)
                .throughBalancers()
                .tracer(OpenTelemetryTracer.of(application))
                .connect();
        var spring = new AnnotationConfigApplicationContext()) {
      Map<String, Object> properties =
          Map.of("flotilla.addresses", cluster.node, "flotilla.timeout", "1m");
      spring
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource("test", properties));
      spring.getBeanFactory().registerSingleton("openTelemetry", application);
      spring.register(Shop.class);
      spring.refresh();
      FlotillaClient direct = spring.getBean(FlotillaClient.class);
      client.put("outside any trace", "");

      assertThat(traced(application, 2, () -> client.get(SECRET)))
          .containsExactlyInAnyOrder("order > get", "order > get > get with parts");
      assertThat(
              traced(
                  application,
                  3,
                  () -> client.executeAll(List.of(Request.put("a", "1"), Request.put("b", "2")))))
          .containsExactlyInAnyOrder(
              "order > batch", "order > batch > put with parts", "order > batch > put with parts");
      assertThat(traced(application, 1, () -> direct.keyspace().put(SECRET, "1")))
          .containsExactly("order > keyspace_write with parts");
      assertThat(
              traced(
                  application,
                  1,
                  () ->
                      direct
                          .transactAsync(txn -> {
                            txn.put(SECRET, "1");
                            return 0;
                          })
                          .join()))
          .containsExactly("order > txn with parts");
      assertThat(receiver.spans()).hasSize(11);
      assertThat(receiver.received.toString()).doesNotContain(SECRET);
    }
  }

  /** A request that waited for the receiver, or for room in the queue, would never end. */
  @Test
  void requestsGoOnWhileTheReceiverHangs() throws IOException {
    receiver.hangs = true;
    start(
        Map.of(
            ENDPOINT,
            receiver.httpUrl(),
            "otel.exporter.otlp.timeout",
            "1h",
            "otel.bsp.export.timeout",
            "1h",
            "otel.bsp.max.queue.size",
            "16",
            "otel.bsp.max.export.batch.size",
            "16"));
    assertThat(put(sampled(1))).isEqualTo(201);
    receiver.await(trace(1), 1);

    assertThat(IntStream.range(2, 300).map(trace -> put(sampled(trace)))).containsOnly(200);

    assertThat(receiver.spans()).hasSize(1);
  }

  @Test
  void aWrongSettingLeavesTheBalancerServing() throws IOException {
    start(Map.of(ENDPOINT, "no url"));

    assertThat(put(sampled(1))).isEqualTo(201);
  }

  @Test
  void aChosenSamplerAlsoDecidesOnRequestsThatNoCallerHasSampled() throws IOException {
    start(Map.of(ENDPOINT, receiver.httpUrl(), "otel.traces.sampler", "always_on"));

    put("00-" + trace(1) + "-" + CALLER + "-00");
    http.send("DELETE", "/v1/kv/" + SECRET);

    assertThat(hex(receiver.await(trace(1), 1).getFirst().getParentSpanId())).isEqualTo(CALLER);
    Awaitility.await("a root span")
        .atMost(GuardedCluster.TIMEOUT)
        .until(() ->
            receiver.spans().stream()
                .anyMatch(
                    span -> span.getName().equals("delete") && span.getParentSpanId().isEmpty()));
  }
}
