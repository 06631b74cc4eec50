package dev.flotilla.balancer.etcd.server;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.LargeBody;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.etcd.AdmissionInterceptor;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Makes the large requests of one gRPC connection wait for memory, by HTTP/2 flow control. A stream
 * starts with a small window, which opens once the length in the message's prefix is reserved. The
 * connection's window stays open, so that small calls and lease renewals pass.
 *
 * <p>grpc-java gets such a message only when it is complete, because it would keep the parts in
 * network buffers. Runs on the connection's event loop.
 */
final class LargeRequests extends Http2FrameListenerDecorator {
  /**
   * What a waiting request holds. A larger request takes one more round trip. This is the smallest
   * safe window: before the client acknowledges the SETTINGS, 32,767 bytes can be consumed without
   * a WINDOW_UPDATE, which would leave a smaller window closed.
   */
  static final int STREAM_WINDOW_BYTES = 32 << 10;

  private static final int CONNECTION_WINDOW_BYTES = 4 << 20;

  // A connection whose requests hold memory must send them at the least rate of HTTP/1.1.
  private static final int CHECK_SECONDS = 10;
  private static final int MIN_BYTES_PER_CHECK = CHECK_SECONDS * (16 << 10);

  private static final Status TOO_SLOW =
      Status.UNAVAILABLE.withDescription("the request arrived too slowly");

  private final Http2ConnectionHandler grpc;
  private final CallTimeouts timeouts;
  private final Http2Connection.PropertyKey requestKey;
  private long receivedBytes;

  LargeRequests(Http2ConnectionHandler grpc, CallTimeouts timeouts) {
    super(grpc.decoder().frameListener());
    this.grpc = grpc;
    this.timeouts = timeouts;
    this.requestKey = grpc.connection().newKey();
  }

  /** Widens the connection's window, which grpc-java makes as small as a stream's. */
  @Override
  public void onSettingsRead(ChannelHandlerContext context, Http2Settings settings)
      throws Http2Exception {
    Http2LocalFlowController flow = grpc.decoder().flowController();
    Http2Stream all = grpc.connection().connectionStream();
    flow.incrementWindowSize(all, CONNECTION_WINDOW_BYTES - flow.initialWindowSize(all));
    super.onSettingsRead(context, settings);
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int id,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean endOfStream)
      throws Http2Exception {
    Http2Stream stream = grpc.connection().stream(id);
    long timeoutNanos = CallTimeouts.parseNanos(headers.get(CallTimeouts.HEADER));
    timeouts.start(context, stream, headers);
    Consumer<Permit> track =
        permit ->
            stream.setProperty(requestKey, new Request(context, stream, permit, timeoutNanos));
    ScopedValue.where(AdmissionInterceptor.ON_ADMITTED, track)
        .call(() -> {
          super.onHeadersRead(
              context, id, headers, dependency, weight, exclusive, padding, endOfStream);
          return stream;
        });
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    Request request = grpc.connection().stream(id).getProperty(requestKey);
    if (request == null) {
      return super.onDataRead(context, id, data, padding, endOfStream);
    }
    receivedBytes += data.readableBytes();
    request.add(data, endOfStream);
    return padding;
  }

  /** The message of an admitted call, until grpc-java gets it. */
  private final class Request {
    private final ChannelHandlerContext context;
    private final Http2Stream stream;
    private final Permit permit;
    private final long timeoutNanos;
    private ByteBuf received = Unpooled.buffer(0);
    private boolean hasEnded;

    /** The size of a large message with its prefix, or 0 while it is unknown. */
    private int totalBytes;

    private boolean isWaiting;

    /** What the permit holds for the start of a request that has had to wait. */
    private int heldBytes;

    Request(ChannelHandlerContext context, Http2Stream stream, Permit permit, long timeoutNanos) {
      this.context = context;
      this.stream = stream;
      this.permit = permit;
      this.timeoutNanos = timeoutNanos;
    }

    void add(ByteBuf data, boolean endOfStream) throws Http2Exception {
      received.writeBytes(data, data.readerIndex(), data.readableBytes());
      hasEnded = endOfStream;
      if (totalBytes == 0 && received.readableBytes() >= GrpcFrames.PREFIX_BYTES) {
        int length = received.getInt(1);
        if (length > AdmissionControl.SMALL_BYTES && length <= EtcdServer.MAX_MESSAGE_BYTES) {
          reserve(length);
        }
      }
      if (!isWaiting) {
        forwardIfComplete();
      } else if (!tryHoldReceived()) {
        fail(AdmissionInterceptor.TOO_MANY_REQUESTS);
      }
    }

    private boolean tryHoldReceived() {
      int more = received.capacity() - heldBytes;
      heldBytes += more;
      return more == 0 || permit.tryHoldWaiting(more);
    }

    private void reserve(int length) throws Http2Exception {
      totalBytes = GrpcFrames.PREFIX_BYTES + length;
      CompletableFuture<Boolean> granted =
          new LargeBody(permit, AdmissionInterceptor.DESTINATION, length)
              .reserve(length, timeoutNanos, context.executor());
      if (granted.getNow(false)) {
        openWindow();
      } else {
        growTo(Math.min(totalBytes, STREAM_WINDOW_BYTES));
        isWaiting = true;
        var _ = granted.thenAcceptAsync(this::resume, context.executor());
      }
    }

    private void resume(boolean isGranted) {
      isWaiting = false;
      if (!isGranted || !isPending()) {
        fail(AdmissionInterceptor.TOO_MANY_REQUESTS);
        return;
      }
      try {
        openWindow();
        forwardIfComplete();
      } catch (Http2Exception e) {
        grpc.onError(context, false, e);
      }
      context.channel().flush();
    }

    private void growTo(int bytes) {
      received.capacity(Math.max(bytes, received.readableBytes()));
    }

    private void openWindow() throws Http2Exception {
      growTo(totalBytes);
      if (!hasEnded) {
        // Netty announces a window only if it is at least twice what the client has left.
        grpc.decoder().flowController().incrementWindowSize(stream, EtcdServer.MAX_MESSAGE_BYTES);
        scheduleRateCheck();
      }
    }

    private void scheduleRateCheck() {
      long dueBytes = receivedBytes + MIN_BYTES_PER_CHECK;
      Future<?> check =
          context.executor().schedule(() -> checkRate(dueBytes), CHECK_SECONDS, TimeUnit.SECONDS);
      permit.holdings().onClose(() -> check.cancel(false));
    }

    private void checkRate(long dueBytes) {
      if (receivedBytes < dueBytes) {
        fail(TOO_SLOW);
      } else if (isPending()) {
        scheduleRateCheck();
      }
    }

    private void forwardIfComplete() throws Http2Exception {
      if (hasEnded || received.readableBytes() >= Math.max(totalBytes, GrpcFrames.PREFIX_BYTES)) {
        ByteBuf message = take();
        try {
          listener.onDataRead(context, stream.id(), message, 0, hasEnded);
        } finally {
          message.release();
        }
      }
    }

    private boolean isPending() {
      return stream.getProperty(requestKey) != null
          && stream.state().localSideOpen()
          && !stream.isResetSent();
    }

    private void fail(Status status) {
      if (isPending()) {
        take().release();
        timeouts.fail(context, stream, status);
      }
    }

    private ByteBuf take() {
      ByteBuf message = received;
      received = Unpooled.EMPTY_BUFFER;
      stream.removeProperty(requestKey);
      return message;
    }
  }
}
