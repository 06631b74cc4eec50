package dev.flotilla.balancer.etcd.server;

import com.google.protobuf.Message;
import dev.flotilla.balancer.etcd.AdmissionInterceptor;
import dev.flotilla.balancer.etcd.FastPathCall;
import dev.flotilla.balancer.etcd.MethodPrivileges;
import dev.flotilla.balancer.http.Handler;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.MaintenanceGrpc;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** etcd's JSON gateway, which translates HTTP requests into in-process gRPC calls. */
final class JsonGateway {
  /** Allows for base64 expansion (4/3), field names and small fields. */
  private static final int MAX_BODY_BYTES = EtcdServer.MAX_MESSAGE_BYTES / 3 * 4 + (64 << 10);

  private JsonGateway() {}

  /** Returns a data route for each gateway path whose method the services implement. */
  static List<Route> routes(List<ServerServiceDefinition> services) {
    Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
    services.stream()
        .flatMap(service -> service.getMethods().stream())
        .forEach(method -> methods.put(method.getMethodDescriptor().getFullMethodName(), method));
    List<Route> routes = new ArrayList<>();
    for (Map.Entry<String, MethodDescriptor<?, ?>> path : JsonPaths.METHODS.entrySet()) {
      @SuppressWarnings("unchecked") // all services use protobuf messages
      var method =
          (ServerMethodDefinition<Message, Message>)
              methods.get(path.getValue().getFullMethodName());
      if (method != null) {
        Message empty = method.getMethodDescriptor().parseRequest(InputStream.nullInputStream());
        Handler.Async handler = request -> handle(method, empty, request);
        for (String prefix : JsonPaths.PREFIXES) {
          routes.add(
              Route.data("POST", prefix + path.getKey(), MAX_BODY_BYTES, handler)
                  .withPrivilege(MethodPrivileges.of(path.getValue()))
                  .withDestination(_ -> AdmissionInterceptor.DESTINATION)
                  .withMemoryTimeout(JsonGateway::timeoutNanos)
                  .withErrors(JsonErrors::of));
        }
      }
    }
    return routes;
  }

  private static CompletableFuture<WebResponse> handle(
      ServerMethodDefinition<Message, Message> definition, Message empty, WebRequest request) {
    boolean clientStreaming = !definition.getMethodDescriptor().getType().clientSendsOneMessage();
    List<Message> messages;
    try {
      messages = JsonMessages.read(request.body(), empty, clientStreaming ? Integer.MAX_VALUE : 1);
    } catch (JsonMessages.MalformedException e) {
      return refuse(clientStreaming ? Status.UNKNOWN : Status.INVALID_ARGUMENT, e.getMessage());
    }
    if (messages.isEmpty() && !clientStreaming) {
      messages = List.of(empty);
    }
    for (Message message : messages) {
      if (message.getSerializedSize() > EtcdServer.MAX_MESSAGE_BYTES) {
        return refuse(
            Status.RESOURCE_EXHAUSTED,
            "the message has more than " + EtcdServer.MAX_MESSAGE_BYTES + " bytes");
      }
    }
    return execute(definition, messages, request);
  }

  private static CompletableFuture<WebResponse> refuse(Status status, @Nullable String text) {
    return CompletableFuture.completedFuture(JsonErrors.response(status.withDescription(text)));
  }

  private static CompletableFuture<WebResponse> execute(
      ServerMethodDefinition<Message, Message> definition,
      List<Message> messages,
      WebRequest request) {
    MethodDescriptor<Message, Message> method = definition.getMethodDescriptor();
    // Over HTTP a keep-alive call is short-lived: it ends after its last response.
    boolean longLived =
        AdmissionInterceptor.isLongLived(method)
            && !method.equals(LeaseGrpc.getLeaseKeepAliveMethod());
    if (longLived && !request.permit().tryStartWaiting(AdmissionInterceptor.STREAM_BYTES)) {
      return CompletableFuture.completedFuture(
          JsonErrors.response(AdmissionInterceptor.TOO_MANY_REQUESTS));
    }
    JsonResponseWriter writer =
        method.getType().serverSendsOneMessage()
            ? new JsonResponseWriter.Unary()
            : new JsonResponseWriter.Streaming(request.permit());
    Context context =
        AdmissionInterceptor.context(
            Context.ROOT.withValue(AdmissionInterceptor.IN_JSON, true),
            request.permit(),
            request.header("Grpc-Metadata-hasleader"));
    LocalCall call = new LocalCall(method, messages, context.withCancellation(), writer);
    if (longLived || method.equals(MaintenanceGrpc.getSnapshotMethod())) {
      request.onDisconnect(() -> {
        call.cancel();
        writer.abandon();
      });
    }
    call.start(definition.getServerCallHandler());
    long timeoutNanos = timeoutNanos(request);
    if (timeoutNanos >= 0 && method.getType().serverSendsOneMessage()) {
      // Use the same status as for a gRPC call that times out.
      WebResponse timeoutResponse = JsonErrors.response(FastPathCall.DEADLINE_EXCEEDED);
      return writer
          .response
          .completeOnTimeout(timeoutResponse, timeoutNanos, TimeUnit.NANOSECONDS)
          .thenApply(response -> {
            if (response.equals(timeoutResponse)) {
              call.cancel();
            }
            return response;
          });
    }
    return writer.response;
  }

  /** Returns what the wait for memory has left of {@code Grpc-Timeout}, or -1 without one. */
  private static long timeoutNanos(WebRequest request) {
    long nanos = CallTimeouts.parseNanos(request.header("Grpc-Timeout"));
    return nanos < 0 ? nanos : Math.max(1, nanos - request.permit().clientWait().memoryNanos());
  }
}
