package dev.flotilla.balancer.etcd.server;

import com.google.protobuf.MessageLite;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.etcd.AdmissionInterceptor;
import dev.flotilla.balancer.etcd.FastPathCall;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.tls.TlsDetector;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A fast path that serves the small unary etcd calls of one connection directly from their HTTP/2
 * frames, bypassing grpc-java. A call qualifies only if its headers and its whole request arrive in
 * one socket read. All other frames go through {@link LargeRequests} to grpc-java, which also
 * remains responsible for the connection's limits, flow control and shutdown. Runs on the
 * connection's event loop.
 */
final class GrpcFastPath extends Http2FrameListenerDecorator {
  /** The most calls in one socket read whose headers have arrived but whose request has not. */
  private static final int MAX_PENDING_CALLS = 128;

  private record PendingCall(
      ChannelHandlerContext context,
      Http2Stream stream,
      Http2Headers headers,
      FastPathHeaders parsed) {}

  private final Http2ConnectionHandler grpc;
  private final Http2Connection connection;
  private final Channel channel;
  private final String address;
  private final FastPathHeaders.Reader headerReader;
  private final AdmissionInterceptor admission;
  private final GrpcFrames frames;
  private final CallTimeouts timeouts;

  private final Http2Connection.PropertyKey permitKey;

  private final List<PendingCall> pendingCalls = new ArrayList<>();

  private GrpcFastPath(
      Http2ConnectionHandler grpc,
      Channel channel,
      FastPathHeaders.Reader headerReader,
      AdmissionInterceptor admission,
      GrpcFrames frames,
      CallTimeouts timeouts) {
    super(new LargeRequests(grpc, timeouts));
    this.grpc = grpc;
    this.connection = grpc.connection();
    this.channel = channel;
    this.address = AdmissionInterceptor.address(channel.remoteAddress());
    this.headerReader = headerReader;
    this.admission = admission;
    this.frames = frames;
    this.timeouts = timeouts;
    this.permitKey = connection.newKey();
  }

  /** Installs the fast path. The returned handler must precede grpc-java's in the pipeline. */
  static ChannelHandler install(
      Http2ConnectionHandler grpc,
      Channel channel,
      FastPathHeaders.Reader headerReader,
      AdmissionInterceptor admission) {
    GrpcFrames frames = new GrpcFrames(grpc.encoder(), channel);
    CallTimeouts timeouts = new CallTimeouts(grpc, grpc.decoder().frameListener(), frames);
    GrpcFastPath calls = new GrpcFastPath(grpc, channel, headerReader, admission, frames, timeouts);
    grpc.decoder().frameListener(calls);
    grpc.connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                calls.cancel(stream);
              }
            });
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void channelRead(ChannelHandlerContext context, Object bytes) {
        context.fireChannelRead(bytes);
        calls.forwardAllToGrpc();
      }
    };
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
    PendingCall earlier = removePending(id);
    if (earlier != null) {
      forwardToGrpc(earlier);
    }
    Http2Stream stream = connection.stream(id);
    FastPathHeaders parsed =
        endOfStream || pendingCalls.size() == MAX_PENDING_CALLS ? null : headerReader.read(headers);
    if (parsed == null) {
      super.onHeadersRead(
          context, id, headers, dependency, weight, exclusive, padding, endOfStream);
    } else {
      pendingCalls.add(new PendingCall(context, stream, headers, parsed));
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    PendingCall call = removePending(id);
    if (call != null) {
      int bytes = data.readableBytes();
      FastPathCall request =
          endOfStream && bytes <= AdmissionControl.SMALL_BYTES && GrpcFrames.isOneMessage(data)
              ? call.parsed.method().parse(GrpcFrames.message(data))
              : null;
      if (request != null) {
        execute(call, request);
        return bytes + padding;
      }
      forwardToGrpc(call);
    }
    return super.onDataRead(context, id, data, padding, endOfStream);
  }

  private @Nullable PendingCall removePending(int id) {
    for (int i = 0; i < pendingCalls.size(); i++) {
      if (pendingCalls.get(i).stream.id() == id) {
        return pendingCalls.remove(i);
      }
    }
    return null;
  }

  private void forwardAllToGrpc() {
    while (!pendingCalls.isEmpty()) {
      PendingCall call = pendingCalls.removeFirst();
      try {
        forwardToGrpc(call);
      } catch (Http2Exception e) {
        grpc.onError(call.context, false, e);
      }
    }
  }

  private void forwardToGrpc(PendingCall call) throws Http2Exception {
    if (call.stream.state() != Http2Stream.State.CLOSED && !call.stream.isResetSent()) {
      short weight = Http2CodecUtil.DEFAULT_PRIORITY_WEIGHT;
      super.onHeadersRead(call.context, call.stream.id(), call.headers, 0, weight, false, 0, false);
    }
  }

  private void execute(PendingCall call, FastPathCall request) {
    FastPathHeaders parsed = call.parsed;
    ChannelHandlerContext context = call.context;
    Http2Stream stream = call.stream;
    Permit permit;
    try {
      permit =
          admission.admit(
              parsed.method().descriptor(), TlsDetector.session(channel), address, parsed.token());
    } catch (StatusRuntimeException refusal) {
      var _ = frames.write(context, stream.id(), null, refusal.getStatus());
      return;
    }
    permit.setContext(parsed.trace());
    stream.setProperty(permitKey, permit);
    request.execute(
        permit,
        parsed.deadline(),
        parsed.needsLeader(),
        (answer, status) ->
            Network.execute(channel.eventLoop(), () -> respond(context, stream, answer, status)));
  }

  private void respond(
      ChannelHandlerContext context,
      Http2Stream stream,
      @Nullable MessageLite answer,
      Status status) {
    Permit permit = stream.isResetSent() ? null : stream.removeProperty(permitKey);
    if (permit != null) {
      // The call counts against the client's limits until its response is in the socket.
      frames
          .write(context, stream.id(), answer, status)
          .addListener(_ -> admission.release(permit));
    }
  }

  private void cancel(Http2Stream stream) {
    timeouts.onStreamClosed(stream);
    Permit permit = stream.removeProperty(permitKey);
    if (permit != null) {
      admission.release(permit);
    }
  }
}
