package dev.flotilla.balancer.etcd.server;

import com.google.protobuf.Message;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.http.ChunkedBody;
import dev.flotilla.balancer.http.EventStream;
import dev.flotilla.balancer.http.WebResponse;
import io.grpc.Status;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;

/**
 * Converts a gRPC call's response messages to an HTTP response, for etcd's JSON gateway. Methods
 * must not be called concurrently.
 */
abstract sealed class JsonResponseWriter {
  final CompletableFuture<WebResponse> response = new CompletableFuture<>();

  abstract void writeMessage(Message message);

  abstract void end(Status status);

  /** Whether the send buffer accepts more data. */
  boolean isReady() {
    return true;
  }

  /** Sets the callback to run when {@link #isReady} becomes true again. */
  void onReady(Runnable action) {}

  /** Ends the response when the client disconnects, so that the request is no longer in flight. */
  void abandon() {
    response.complete(new WebResponse(408));
  }

  /** The response of a unary method. */
  static final class Unary extends JsonResponseWriter {
    /** Larger messages are encoded on another thread, to avoid blocking the event loop. */
    private static final int MAX_LOOP_BYTES = 256 << 10;

    @Override
    void writeMessage(Message message) {
      if (message.getSerializedSize() <= MAX_LOOP_BYTES) {
        response.complete(json(message));
      } else {
        response.completeAsync(() -> json(message), Thread::startVirtualThread);
      }
    }

    private static WebResponse json(Message message) {
      return WebResponse.json(200, ByteBuffer.wrap(JsonMessages.write(message)));
    }

    @Override
    void end(Status status) {
      if (!status.isOk()) {
        response.complete(JsonErrors.response(status));
      }
    }
  }

  /** A streamed response with one line per message. The first result sets the HTTP status. */
  static final class Streaming extends JsonResponseWriter {
    private static final byte[] NOTHING = {};

    private final EventStream events;
    private final ChunkedBody body;
    private boolean started;

    Streaming(Permit permit) {
      events = new EventStream(permit);
      body = events.body;
    }

    @Override
    void onReady(Runnable action) {
      events.onReady(action);
    }

    @Override
    void writeMessage(Message message) {
      if (!started) {
        started = true;
        response.complete(new WebResponse(200).chunks(WebResponse.JSON, body));
      }
      events.write("etcd", message, () -> JsonMessages.writeResult(message), _ -> NOTHING, NOTHING);
    }

    @Override
    void end(Status status) {
      if (!started) {
        response.complete(
            status.isOk()
                ? WebResponse.json(200, ByteBuffer.allocate(0))
                : JsonErrors.streamResponse(status));
        return;
      }
      if (!status.isOk()) {
        body.write((JsonErrors.streamError(status) + "\n").getBytes(StandardCharsets.UTF_8));
      }
      body.end();
    }

    @Override
    void abandon() {
      super.abandon();
      body.end();
    }

    @Override
    boolean isReady() {
      return !started || events.isReady(); // only an open body is told when memory is free again
    }
  }
}
