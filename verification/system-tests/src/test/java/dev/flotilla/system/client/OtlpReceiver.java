package dev.flotilla.system.client;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceResponse;
import io.opentelemetry.proto.collector.trace.v1.TraceServiceGrpc;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;

/** Receives OTLP over HTTP and over gRPC, with the protocol's own classes. */
final class OtlpReceiver implements AutoCloseable {
  final List<ResourceSpans> received = new CopyOnWriteArrayList<>();

  /** Whether HTTP exports are recorded but never get a response. */
  volatile boolean hangs;

  private final HttpServer http;
  private final Server grpc;

  OtlpReceiver() throws IOException {
    InetSocketAddress free = new InetSocketAddress("127.0.0.1", 0);
    http = HttpServer.create(free, 0, "/v1/traces", this::receive);
    http.start();
    grpc = NettyServerBuilder.forAddress(free).addService(new Service()).build().start();
  }

  String httpUrl() {
    return "http://127.0.0.1:" + http.getAddress().getPort();
  }

  String grpcUrl() {
    return "http://127.0.0.1:" + grpc.getPort();
  }

  private void receive(HttpExchange exchange) throws IOException {
    received.addAll(
        ExportTraceServiceRequest.parseFrom(exchange.getRequestBody()).getResourceSpansList());
    if (!hangs) {
      exchange.sendResponseHeaders(200, -1);
      exchange.close();
    }
  }

  private final class Service extends TraceServiceGrpc.TraceServiceImplBase {
    @Override
    public void export(
        ExportTraceServiceRequest request, StreamObserver<ExportTraceServiceResponse> answer) {
      received.addAll(request.getResourceSpansList());
      answer.onNext(ExportTraceServiceResponse.getDefaultInstance());
      answer.onCompleted();
    }
  }

  List<Span> spans() {
    return received.stream()
        .flatMap(resource -> resource.getScopeSpansList().stream())
        .flatMap(scope -> scope.getSpansList().stream())
        .toList();
  }

  /** Waits until a trace has this many spans, and returns them. */
  List<Span> await(String traceId, int count) {
    return Awaitility.await()
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofSeconds(30))
        .until(
            () -> spans().stream().filter(span -> hex(span.getTraceId()).equals(traceId)).toList(),
            spans -> spans.size() >= count);
  }

  static String hex(ByteString id) {
    return HexFormat.of().formatHex(id.toByteArray());
  }

  @Override
  public void close() {
    http.stop(0);
    grpc.shutdownNow();
  }
}
